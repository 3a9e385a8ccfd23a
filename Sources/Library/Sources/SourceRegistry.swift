public import Buckets
import Dispatch
public import Edge
import Foundation
public import Operations
public import Primitives
import Routing
public import Storage
import Synchronization

/// The sources of a node, as its settings name them. See Sources/Design/Sources.md#origins.
public final class SourceRegistry: Sendable {
    /// The most posted files of all sources. Beyond this, and after `idleLimit`, those that were read longest ago end.
    private static let fileLimit = 10_000
    private static let idleLimit = Duration.seconds(30 * 86_400)

    private struct State {
        var host: (any OriginHost)?
        /// Nil until the records have been read.
        var outlet: LibraryOutlet?
        var pieces: [String: SourcePieces] = [:]
        var paths: [String: SourcePaths] = [:]
        /// A source stays behind its site when it gets another place.
        var sites: [String: SourceSite] = [:]
        /// They have claims to end.
        var retired: [SourcePaths] = []
        var maintained: Set<String> = []
        var counts: [String: SourceCounts] = [:]
    }

    let clock: SourceClock
    let limits = QuestionLimits()
    let texts = CompressedTexts()
    let digests = SourceDigests()
    /// The requests of running checks by their marks, with what has become of those that a site has handed over.
    let checks = Mutex<[UInt64: (outcome: SiteOutcome, request: SiteRequest)?]>([:])
    private let state = Mutex(State())
    private let configuring = DispatchQueue(label: "potluck.sources")
    /// The caches in the same folder that belong to no source.
    private let otherCaches = Mutex<[String]>([])
    private let secretTerms: SourceSecrets.Lookup

    init(clock: SourceClock, secretTerms: @escaping SourceSecrets.Lookup) {
        (self.clock, self.secretTerms) = (clock, secretTerms)
    }

    /// Call this before any posted file is read. Waits for the disk.
    public func open(_ host: any OriginHost, besideCaches names: [String]) {
        otherCaches.withLock { $0 = names }
        state.withLock { $0.host = host }
        apply()
    }

    public var settings: [String: Source] { state.withLock(\.host)?.sources ?? [:] }
    public var buckets: [String: Bucket] { state.withLock(\.pieces).compactMapValues(\.bucket) }
    public var caches: [PieceCache] { state.withLock { $0.pieces.values.map(\.cache) } }
    public var wrongBytes: String? {
        state.withLock(\.pieces).sorted { $0.key < $1.key }.lazy.compactMap(\.value.wrongBytes).first
    }

    /// As they were at the last turn of maintenance; nil without sources.
    public var counts: [String: SourceCounts]? { state.withLock { $0.counts.isEmpty ? nil : $0.counts } }

    var host: any SourceHost {
        get async throws(HTTPError) {
            await awaitRecords()
            guard let host = state.withLock({ $0.outlet?.host }) else { throw .starting }
            return host
        }
    }

    var folder: PieceFolder? { state.withLock(\.host)?.folder }

    func folderOrigin(of name: String) -> FolderOrigin? { pieces(of: name)?.origin as? FolderOrigin }

    func isSiteSecret(_ text: String) -> Bool {
        state.withLock(\.host).map { Secret.isEqual(text, $0.siteSecret) } == true
    }

    func remember(_ site: SourceSite?, of name: String) { state.withLock { $0.sites[name] = site } }

    func siblings(of name: String) -> [String] { state.withLock(\.host)?.siblings(of: name) ?? [] }

    // MARK: Following the settings

    public func followSettings() async {
        if state.withLock(\.pieces).mapValues(\.source) != settings { await configuring.perform { self.apply() } }
    }

    private func apply() {
        guard let host = state.withLock(\.host) else { return }
        var all = state.withLock(\.pieces)
        let wanted = host.sources
        all = all.filter { wanted[$0.key] != nil }
        for (name, source) in wanted {
            all[name] =
                all[name] ?? SourcePieces(source, called: name, host: host, clock: clock, secretTerms: secretTerms)
            all[name]?.apply(source)
        }
        state.withLock { state in
            state.pieces = all
            guard let outlet = state.outlet else { return }
            for (name, paths) in state.paths where wanted[name]?.place != paths.place {
                state.retired.append(paths)
                state.paths[name] = nil
            }
            for (name, pieces) in all where state.paths[name] == nil {
                state.paths[name] = SourcePaths(
                    pieces, records: [:], site: state.sites[name], outlet: outlet, clock: clock)
            }
        }
        host.folder.removeCaches(except: all.keys + otherCaches.withLock(\.self))
    }

    /// Reads what was posted before. Does nothing if that has succeeded already.
    func attach(_ outlet: LibraryOutlet) async throws {
        guard state.withLock({ $0.outlet == nil }) else { return }
        let (library, places) = (outlet.library, settings.mapValues(\.place))
        var (records, ended) = ([String: [String: SourceRecord]](), [(key: String, file: FileID)]())
        for (key, details) in try await library.database.perform({ try $0.sourceFiles() }) {
            guard let record = try? JSONDecoder().decode(SourceRecord.self, from: Data(details.utf8)) else { continue }
            if places[record.source] == record.place {
                records[record.source, default: [:]][key] = record
            } else {
                ended.append((key, record.file))
            }
        }
        if !ended.isEmpty { try await library.update(sourceFiles: [], ending: ended) }
        let sites = try await library.database.perform { try $0.sourceSites() }
        await followSettings()
        let all = state.withLock { [records] state in
            (state.outlet, state.sites) = (outlet, sites)
            state.paths = state.pieces.mapValues {
                SourcePaths($0, records: records[$0.name] ?? [:], site: sites[$0.name], outlet: outlet, clock: clock)
            }
            return state.paths
        }
        for paths in all.values { await paths.endMissing() }
    }

    /// Saves what is only in memory, and lets go of the node.
    func detach() async {
        let all = state.withLock { state in
            state.outlet = nil
            return exchange(&state.paths, with: [:])
        }
        for paths in all.values { await paths.save() }
    }

    /// Readers and commands that have waited for a restart come before the records are read.
    private func awaitRecords() async {
        let end = ContinuousClock.now + .seconds(5)
        while state.withLock({ $0.outlet == nil }), .now < end, !Task.isCancelled {
            try? await Task.sleep(for: .milliseconds(20))
        }
    }

    func paths(of name: String) async throws(HTTPError) -> SourcePaths {
        await awaitRecords()
        if state.withLock({ $0.pieces[name]?.source }) != settings[name] { await followSettings() }
        let (paths, isAttached) = state.withLock { ($0.paths[name], $0.outlet != nil) }
        guard let paths else { throw isAttached ? .notFound : .starting }
        return paths
    }

    var all: [SourcePaths] { state.withLock { $0.paths.sorted { $0.key < $1.key }.map(\.value) } }

    // MARK: Maintenance

    /// Begins a turn for each source. The caller does not wait for these, since an origin may hang.
    func maintain() async {
        await texts.trim(at: clock.now())
        await followSettings()
        for paths in state.withLock({ exchange(&$0.retired, with: []) }) {
            await paths.retire()
            if await !paths.changes.isEmpty { state.withLock { $0.retired.append(paths) } }
        }
        var times: [WallTime] = []
        for paths in all { times += await paths.records.values.map(\.readAt) }
        let beyondLimit = times.count > Self.fileLimit ? times.sorted(by: >)[Self.fileLimit - 1] : nil
        let oldest = max(beyondLimit ?? WallTime(milliseconds: 0), clock.wallTime() + (.zero - Self.idleLimit))
        for paths in all where state.withLock({ $0.maintained.insert(paths.name).inserted }) {
            Task {
                await paths.maintain(endingUnreadSince: oldest)
                state.withLock { _ = $0.maintained.remove(paths.name) }
                await report()
            }
        }
        await report()
    }

    private func report() async {
        guard let outlet = state.withLock(\.outlet) else { return }
        var (sentences, counts) = ([String](), [String: SourceCounts]())
        for paths in all {
            if let problem = await outlet.library.problem(of: paths) { sentences.append(problem) }
            counts[paths.name] = await paths.health.counts
        }
        state.withLock { $0.counts = counts }
        outlet.host.report(sentences.isEmpty ? nil : sentences.joined(separator: " "))
    }

    // MARK: Bytes

    /// The bytes of a posted file; nil if its source is gone. Called on the event loop.
    public func file(_ id: FileID, in object: SourceObject) -> CachedFile? {
        pieces(of: object.source)?.file(OriginReading(object.object, isVerified: true), postedAs: id)
    }

    /// For a member that has the same source, and checks the bytes itself. Called on the event loop.
    public func file(forSibling object: SourceObject, mayFetch: Bool, from own: NodeID) -> PathFile? {
        guard let pieces = pieces(of: object.source), let host = state.withLock(\.host) else { return nil }
        var file = PathFile(
            .unposted(RoutingFile(unposted: object.object, called: "copy", publisher: own)), modified: 0)
        file.body = pieces.file(
            OriginReading(object.object), postedAs: host.postedFile(withVersion: object.object.version),
            mayFetch: mayFetch)
        return file
    }

    public func forget(_ version: FileID, of source: String) { pieces(of: source)?.cache.remove(version) }

    private func pieces(of name: String) -> SourcePieces? { state.withLock { $0.pieces[name] } }
}

/// Limits the questions to origins that one household can cause, since each costs allowance.
final class QuestionLimits: Sendable {
    /// A whole campus may read from one address.
    private static let rate = TokenRate(burst: 2000, every: .milliseconds(20))
    /// Beyond that rate, questions wait for their turn, for up to 20 seconds.
    private static let queue = TokenRate(burst: rate.burst + 1000, every: rate.every)
    /// Beyond this many households, all are forgotten.
    private static let limit = 50_000

    private let buckets = Mutex<[AddressRange: TokenBucket]>([:])

    /// - Returns: how long the question has to wait.
    func admit(_ household: AddressRange, at now: Instant) throws(HTTPError) -> Duration {
        let pause = buckets.withLock { buckets -> Duration? in
            if buckets.count >= Self.limit { buckets = [:] }
            let pause = buckets[household]?.untilNext(of: Self.rate, at: now) ?? .zero
            return buckets[household, default: TokenBucket()].spend(Self.queue, at: now) ? pause : nil
        }
        if let pause { return pause }
        throw HTTPError(.tooManyRequests, "You have opened too many links; try again in a second.", pause: .seconds(1))
    }
}
