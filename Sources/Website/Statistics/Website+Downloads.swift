public import Edge
import Library
import Operations
public import Primitives
public import Routing
public import Serving
import Storage
import Synchronization

extension Website: DownloadObserver {
    /// A file's bytes count against the allowance of the account whose link the reader has opened. If that is nearly
    /// used up, this node only redirects the readers. The last twentieth is for the account's feeds and pages.
    public func begin(_ download: ReaderDownload) throws(Obstacle) -> @Sendable (Int64, BitRate?) -> Void {
        let size = ByteCount(download.bytes.count)
        let permit = library.permit(for: download.file, linkedAs: download.name, by: download.account)
        let refund = try charge(download, to: download.path.map(\.account) ?? permit.payer, by: AccountAllowances.take)
        var download = download
        if download.file.publisher == settings.node, download.path == nil { download.account = permit.ownerInLinks }
        download.path?.note(.began(size: size.bytes))
        return { [download] sent, speed in
            refund(size - ByteCount(sent))
            download.path?.note(.ended(sent: sent, of: size.bytes))
            self.count(download, sent: sent, speed: speed)
        }
    }

    public func obstacle(to download: ReaderDownload) -> Obstacle? {
        let payer = library.permit(for: download.file, linkedAs: download.name, by: download.account).payer
        do { _ = try charge(download, to: payer, by: AccountAllowances.admits) } catch { return error }
        return nil
    }

    /// Returns a closure that gives bytes back.
    private func charge(
        _ download: ReaderDownload, to payer: String?,
        by take: (AccountAllowances) -> (ByteCount, ByteCount, String, ByteCount?, AddressRange) -> Bool
    ) throws(Obstacle) -> @Sendable (ByteCount) -> Void {
        guard let account = payer.flatMap({ name in library.read { $0.accounts[name] } }) else { return { _ in } }
        // A reader who combines parts loses some, for example in a reload.
        let length = download.file.length.percent(download.extent == .unknown ? 100 : 150)
        let (allowances, name, household) = (library.allowances, account.name, download.household)
        let (size, limit) = (ByteCount(download.bytes.count), account.limits.allowance?.percent(95))
        guard take(allowances)(size, length, name, limit, household) else {
            throw allowances.sent(by: name) + size <= limit ?? .max ? .partOfAccount : .account
        }
        return { allowances.giveBack($0, to: name, by: household) }
    }

    public func count(_ download: ReaderDownload, sent: Int64, byMirror mirror: NodeID) {
        var download = download
        download.mirror = mirror
        if download.path == nil {
            download.account =
                library.permit(for: download.file, linkedAs: download.name, by: download.account).ownerInLinks
        }
        count(download, sent: sent, speed: nil)
    }

    private func count(_ download: ReaderDownload, sent: Int64, speed: BitRate?) {
        if let whenPosted = download.path?.whenPosted {
            var later = download
            later.path = nil
            return whenPosted { [later, source = download.path?.source] file in
                var posted = later
                posted.file = file
                posted.account = source.flatMap { self.library.ownerInLinks(to: file.id, of: $0) }
                self.count(posted, sent: sent, speed: speed)
            }
        }
        let (country, day) = (Self.known(settings.country(download.client)), now().day)
        counter.withLock { $0.add(download, sent: sent, speed: speed, from: country, on: day) }
    }

    public func beginCopy(of file: FileID, size: ByteCount) -> (@Sendable (Int64) -> Void)? {
        library.payForCopy(of: file, size: size)
    }

    public func access(to file: RoutingFile, name: [UInt8], account: String?) -> LinkAccess {
        library.permit(for: file, linkedAs: name, by: account).access
    }

    /// Ignores counts for files that are not posted here, and for days that cannot be right.
    public func accept(counts body: [UInt8], from member: NodeID) async throws(HTTPError) {
        guard let report = try? DownloadReport(wireBytes: body) else {
            throw HTTPError(.badRequest, "The counts cannot be read; update the older of the two nodes.")
        }
        try limits.admitCounts(report.counts.count, from: member)
        let (snapshot, today) = (try await node.recent(), now().day)
        let possible = report.counts.filter {
            (today - DownloadReport.days...today + 1).contains($0.day) && $0.country == Self.known($0.country)
        }
        let known = Set(possible.map(\.file)).filter { id in
            snapshot.posting(here: id) != nil || library.file(countedAs: id) != id
                || snapshot.facts.withdrawnNames[id] != nil || id == FileID(segmentsOf: settings.node)
                || library.read { $0.index.statisticsIDs.contains(id) || $0.index.everByFile[id] != nil }
        }
        do {
            try await library.database.perform { database in
                let counts = try possible.filter {
                    try known.contains($0.file) || database.file(countedAtPathAs: $0.file, mustBeOwn: true) != nil
                }
                try database.replace(downloads: counts, servedBy: member)
            }
            exchanged.withLock { $0.isStale = true }
        } catch {
            throw HTTPError(.unavailable, "This node cannot save the counts now.")
        }
    }

    /// The downloads of these files together, ordered by day and country.
    func downloads(of files: [FileID]) async throws -> [DownloadCount] {
        var days: [Int: [String: DownloadCount]] = [:]
        for part in Self.parts(of: files) {
            for var count in try await library.database.perform({ try part.flatMap($0.downloads) }) {
                count.totals = count.totals + (days[count.day]?[count.country]?.totals ?? .zero)
                days[count.day, default: [:]][count.country] = count
            }
        }
        return days.values.flatMap(\.values).sorted { ($0.day, $0.country) < ($1.day, $1.country) }
    }

    /// The median speed of the recent downloads of these files, at all nodes.
    func readerSpeed(of files: [FileID]) async throws -> BitRate? {
        let day = now().day - FileStatistics.plottedDays + 1
        var speeds = ReaderSpeeds()
        for part in Self.parts(of: files) {
            speeds.merge(try await library.database.perform { try $0.readerSpeeds(of: part, since: day) })
        }
        return speeds.median
    }

    func downloadTotals(of files: [FileID]) async throws -> [FileID: DownloadTotals] {
        var totals: [FileID: DownloadTotals] = [:]
        for part in Self.parts(of: files) {
            totals.merge(try await library.database.perform { try $0.downloadTotals(of: part) }) { $1 }
        }
        return totals
    }

    /// By the IDs of the publications, with their earlier files.
    func downloadTotals(of publications: [Publication]) async throws -> [String: DownloadTotals] {
        let totals = try await downloadTotals(of: publications.flatMap(\.statisticsIDs))
        return publications.reduce(into: [:]) {
            $0[$1.id] = $1.statisticsIDs.compactMap { totals[$0] }.reduce(.zero, +)
        }
    }

    /// Each file once, in parts between which the database can do other work.
    private static func parts(of files: [FileID]) -> [[FileID]] {
        let (all, size) = (Array(Set(files)), 25)
        return stride(from: 0, to: all.count, by: size).map { Array(all.dropFirst($0).prefix(size)) }
    }

    /// The code of a country in capitals; empty for anything else.
    private static func known(_ country: String?) -> String {
        country.flatMap { CountryPlaces.place(of: $0) == nil ? nil : $0.uppercased() } ?? ""
    }

    private static let unsavedLimit = 50_000

    /// Writes the downloads since the last call to the database. If the disk refuses them, the next call tries
    /// again, with at most `unsavedLimit` counts.
    func saveDownloads() async throws {
        let downloads =
            unsavedDownloads.withLock { Swift.exchange(&$0, with: []) }
            + counter.withLock { $0.take() }.map { count, publisher in
                (count: count, publisher: publisher == settings.node ? nil : publisher)
            }
        guard !downloads.isEmpty else { return }
        do {
            try await library.database.perform { try $0.add(downloads: downloads) }
        } catch {
            unsavedDownloads.withLock { $0 += downloads.prefix(Self.unsavedLimit) }
            throw error
        }
        exchanged.withLock { $0.isStale = true }
    }
}
