import Primitives
import Simulation

extension Replay {
    /// Similar files that the simulation takes for one.
    private struct Bundle {
        var downloads: [Downloads.Download] = []
        var bytes = 0.0
        /// The sum of the files' lengths.
        var length = 0.0
        var kind = 0
    }

    /// About the most files and downloads that are simulated.
    private static let limits = (files: 300.0, reads: 4000.0)

    /// Makes a month of a site's downloads. Bundles keep what the result depends on: the bytes, their times, and how often a copy
    /// is used. A shorter log is repeated with new files, since it does not show which files will be wanted again.
    /// - Parameter start: the month's first second, in the covered time.
    init(_ downloads: Downloads, in time: CoveredTime, from start: Int64) {
        let length = min(time.seconds, LogTime.month)
        let rounds = Double(LogTime.month) / Double(length)
        let single = Self.files(of: downloads) { (start...start + length).contains(time.seconds(before: $0)) }
        let total = single.reduce(0) { $0 + $1.bytes } * rounds
        var bundles: [Bundle] = []
        for file in single {
            if case let last = bundles.count - 1, last >= 0, bundles[last].kind == file.kind,
                bundles[last].bytes + file.bytes <= total / Self.limits.files
            {
                bundles[last].downloads += file.downloads
                bundles[last].bytes += file.bytes
                bundles[last].length += file.length
            } else {
                bundles.append(file)
            }
        }
        self.init(
            bundles.flatMap { bundle in
                let affordable = max(Self.limits.reads * bundle.bytes / total, 12)
                let count = max(1, Int(min(bundle.bytes / bundle.length, affordable).rounded()))
                let picked = Self.pick(count, of: bundle.downloads.sorted { $0.second < $1.second })
                let readers =
                    bundle.downloads.reduce(0) { $0 + $1.readers } * downloads.weight
                let people = picked.count { $0.visitor != .crawler }
                return stride(from: 0, to: LogTime.month, by: Int(length)).map { offset in
                    let reads = picked.map {
                        Read(
                            at: .seconds(offset + time.seconds(before: $0.second) - start),
                            isCrawler: $0.visitor == .crawler && (people > 0 || readers == 0))
                    }
                    return File(
                        length: bundle.bytes / Double(count),
                        readersOfEach: readers / Double(people > 0 ? people : count),
                        reads: reads.filter { $0.at <= .month })
                }
            })
    }

    /// Those with about as many downloads follow each other, the shortest first.
    private static func files(of downloads: Downloads, where isIncluded: (_ second: Int64) -> Bool) -> [Bundle] {
        let totals = downloads.hasAllFiles ? downloads.bytesByPath : [:]
        return Dictionary(grouping: downloads.sampled, by: \.path).sorted { $0.key < $1.key }.compactMap {
            path, all -> Bundle? in
            let included = all.filter { isIncluded($0.second) }
            guard !included.isEmpty, let length = all.map({ $0.bytes / $0.count }).max() else { return nil }
            let (bytes, sampled) = (included.reduce(0) { $0 + $1.bytes }, all.reduce(0) { $0 + $1.bytes })
            let reads = max(1, (totals[path] ?? sampled) * (bytes / sampled) / length)
            // It also stands for the files like it that the sample has missed.
            let weighted = bytes * downloads.weight
            return Bundle(
                downloads: included, bytes: weighted, length: weighted / reads, kind: min(5, (reads + 1).exponent))
        }.sorted { ($0.kind, $0.length) < ($1.kind, $1.length) }
    }

    /// Evenly by their bytes.
    private static func pick(_ count: Int, of all: [Downloads.Download]) -> [Downloads.Download] {
        let step = all.reduce(0) { $0 + $1.bytes } / Double(count)
        var (picked, passed) = ([Downloads.Download](), 0.0)
        for download in all {
            passed += download.bytes
            while (Double(picked.count) + 0.5) * step < passed { picked.append(download) }
        }
        return picked
    }
}
