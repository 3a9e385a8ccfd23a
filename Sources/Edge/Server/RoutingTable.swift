internal import Allowance
public import Primitives
public import Routing
import Serving
internal import Synchronization

/// The public server's view of nodes and files, updated by the driver. Its lock is held for only one look-up or one
/// change at a time, so the event loops hardly wait for it.
public final class RoutingTable: Sendable {
    private let dispatcher: Mutex<Dispatcher>
    private let refusalForHTTPS = Mutex<(holders: [NodeID], at: Instant)?>(nil)
    /// At most one for each running download.
    private let watchers = Mutex<(count: Int, byFile: [FileID: [Int: AsyncStream<Void>.Continuation]])>((0, [:]))
    /// Counts the bytes sent to readers. The count determines how many copies a file needs.
    public let traffic = FileDemandCounter()
    public let failingFiles = FailingFiles()

    public init(_ router: sending Router) {
        dispatcher = Mutex(Dispatcher(router))
    }

    /// - Parameter body: runs under the lock, so it must not use this table.
    public func withRouter<Value: Sendable>(_ body: (inout Router) -> Value) -> Value {
        dispatcher.withLock { body(&$0.router) }
    }

    public func apply(_ change: RoutingChange) {
        dispatcher.withLock { $0.router.apply(change) }
        switch change {
        case .file(let file): wakeWatchers(of: file.id)
        case .fileEnded(let id, _), .fileGone(let id): wakeWatchers(of: id)
        default: break
        }
    }

    /// Has an element at once, and one after each change of the file's entry.
    func changes(of file: FileID) -> AsyncStream<Void> {
        let (stream, watcher) = AsyncStream.makeStream(of: Void.self, bufferingPolicy: .bufferingNewest(1))
        let number = watchers.withLock { watchers in
            watchers.count += 1
            watchers.byFile[file, default: [:]][watchers.count] = watcher
            return watchers.count
        }
        watcher.onTermination = { _ in
            self.watchers.withLock {
                $0.byFile[file]?[number] = nil
                if $0.byFile[file]?.isEmpty == true { $0.byFile[file] = nil }
            }
        }
        watcher.yield()
        return stream
    }

    /// For a file that has changed, and has no entry.
    public func wakeWatchers(of file: FileID) {
        for watcher in watchers.withLock({ $0.byFile[file].map { Array($0.values) } }) ?? [] { watcher.yield() }
    }

    public func file(_ id: FileID) -> RoutingFile? {
        dispatcher.withLock { $0.router[id] }
    }

    /// Where readers reach a member; nil if it is unknown.
    public func url(of node: NodeID, isSecure: Bool) -> String? {
        dispatcher.withLock { $0.router.url(of: node, isSecure: isSecure) }
    }

    /// Why a file is no longer offered.
    public func absence(of id: FileID) -> GoneReason? {
        dispatcher.withLock { $0.router.absence(of: id) }
    }

    func recall(_ request: inout ReaderRequest, at now: Instant) {
        dispatcher.withLock { $0.recall(&request, at: now) }
    }

    func resolve(_ request: inout ReaderRequest, at now: Instant) -> Verdict {
        dispatcher.withLock { $0.resolve(&request, at: now) }
    }

    func refusal(for obstacle: Obstacle, to request: ReaderRequest, _ diagnosis: Diagnosis, at now: Instant) -> Refusal
    {
        dispatcher.withLock { $0.refusal(for: obstacle, to: request, diagnosis, at: now) }
    }

    /// The allowance that a response with bytes of this file must leave.
    func withheld(from file: RoutingFile, isCopy: Bool) -> ByteCount {
        dispatcher.withLock { isCopy ? $0.router.withheld(fromCopiesOf: file) : $0.router.withheld(from: file) }
    }

    /// The holders that could have served the last refused reader if they had a certificate.
    public var lastRefusalForHTTPS: (holders: [NodeID], at: Instant)? { refusalForHTTPS.withLock(\.self) }

    /// Keeps what the owner has to hear of a refusal.
    func note(_ refusal: Refusal, to request: ReaderRequest, isOwn: Bool, at now: Instant) {
        if !refusal.holdersWithoutHTTPS.isEmpty { refusalForHTTPS.withLock { $0 = (refusal.holdersWithoutHTTPS, now) } }
        let lacksHolder = if case .holders = refusal.obstacle { true } else { refusal.obstacle.isScarcity }
        if isOwn, lacksHolder, request.isDownload, request.binding != .hereOnly, !request.query.isCrawler {
            failingFiles.note(request.file.id, at: now)
        }
    }

    /// The decision that `decide` would make, without counting any bytes.
    public func explain(_ query: RoutingQuery, at now: Instant) -> Decision {
        dispatcher.withLock { $0.router.explain(query, at: now) }
    }
}
