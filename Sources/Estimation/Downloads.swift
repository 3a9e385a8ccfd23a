import Primitives

/// The downloads of a site's large files: the bytes of each file, and a sample.
struct Downloads {
    /// One response with a whole file, or one reader's ranges of a file on one day.
    struct Download {
        /// With the host before it, if that is known.
        let path: String
        /// The digest of the reader's address; nil for a whole file.
        let joinedBy: UInt64?
        var second: Int64
        var visitor: SiteTraffic.Visitor
        var bytes = 0.0
        /// More than one if lines are alike.
        var count = 0.0

        /// Podcast apps ask for a few bytes to learn a file's length.
        var readers: Double { visitor == .person && bytes >= 100_000 ? count : 0 }
    }

    /// Of files, and of downloads in the sample.
    private static let limit = 60_000
    /// About the most that stand in front of one site.
    private static let proxies = 3
    /// Longer paths lose their end.
    private static let pathLimit = 300

    /// It has those whose key begins with `level` zero bits, so the order of the lines does not matter.
    private var sample: [UInt64: Download] = [:]
    private var level = 0
    /// Nil beyond the limit.
    private var files: [String: Double]? = [:]

    mutating func add(_ entry: LogEntry, at path: LogEntry.Text, by visitor: SiteTraffic.Visitor) {
        let (name, isRange) = (Self.name(of: path, in: entry), entry.status == 206)
        files?[name, default: 0] += Double(entry.bytes)
        if files?.count ?? 0 > Self.limit { files = nil }
        let time = UInt64(isRange ? entry.second / LogTime.day : entry.second)
        let key = SeededGenerator.mix(SeededGenerator.mix(entry.client.digest &+ time) ^ ArraySlice(name.utf8).digest)
        guard key.leadingZeroBitCount >= level else { return }
        var download =
            sample[key]
            ?? Download(
                path: name, joinedBy: isRange ? entry.client.digest : nil, second: entry.second, visitor: visitor)
        (download.second, download.visitor) = (min(download.second, entry.second), min(download.visitor, visitor))
        (download.bytes, download.count) = (download.bytes + Double(entry.bytes), isRange ? 1 : download.count + 1)
        sample[key] = download
        while sample.count > Self.limit {
            level += 1
            sample = sample.filter { $0.key.leadingZeroBitCount >= level }
        }
    }

    /// In the order of time.
    var sampled: [Download] { sample.sorted { ($0.value.second, $0.key) < ($1.value.second, $1.key) }.map(\.value) }
    /// For how many downloads each one in the sample stands.
    var weight: Double { Double(sign: .plus, exponent: level, significand: 1) }
    var hasAllFiles: Bool { files != nil }

    /// Ranges are joined into downloads by their addresses. If a few addresses ask for most, these are proxies.
    var tellsReadersApart: Bool {
        let joined = Dictionary(sample.values.map { ($0.joinedBy, $0.bytes) }, uniquingKeysWith: +)
        let heaviest = joined.filter { $0.key != nil }.values.sorted().suffix(Self.proxies)
        return heaviest.reduce(0, +) <= joined.values.reduce(0, +) / 2
    }

    var bytesByPath: [String: Double] {
        files ?? sampled.reduce(into: [:]) { $0[$1.path, default: 0] += $1.bytes * weight }
    }

    /// It has no reader's address, whatever stands in the place of the host.
    private static func name(of path: LogEntry.Text, in entry: LogEntry) -> String {
        let letters = UInt8(ascii: "a")...UInt8(ascii: "z")
        var name = entry.host.prefix { $0 != UInt8(ascii: ":") }.map { $0 | 0x20 }
        let isHost =
            name.count < 100 && name.last.map(letters.contains) == true && name.contains(UInt8(ascii: "."))
            && name.allSatisfy {
                letters.contains($0) || $0.isDigit || $0 == UInt8(ascii: ".") || $0 == UInt8(ascii: "-")
            }
        if !isHost { name = [] }
        let client = entry.client
        let hasClient =
            client.count >= 7 && path.indices.contains { path[$0] == client.first && path[$0...].starts(with: client) }
        name += (hasClient ? path.replacing(client, with: "…".utf8) : path).prefix(pathLimit)
        return String(decoding: name, as: UTF8.self)
    }
}
