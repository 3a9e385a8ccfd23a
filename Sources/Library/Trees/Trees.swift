import Dispatch
import Edge
import Operations
public import Primitives
public import Storage
public import Synchronization

/// The size of an account's tree. Its paths are only in the database.
public struct TreeSummary: StoredRecord {
    public static let kind = "tree"

    public var account: String
    public var paths = 0
    /// These two include the files that are replaced, deleted or only sent, as long as they are kept.
    public var records = 0
    public var stored = ByteCount.zero
    /// Lets cached pages end.
    public internal(set) var changes = 0
    /// The greatest lengths of files that were replaced or deleted, in ascending order.
    private var endedLengths: [ByteCount]?
    private static let endedLimit = 1000

    init(account: String) { self.account = account }

    public var key: String { account }

    mutating func note(ended lengths: [ByteCount]) {
        // Shorter files are always checked whole.
        guard case let new = Set(lengths.filter { $0 > .kibibytes(128) }), !new.isEmpty else { return }
        endedLengths = new.union(endedLengths ?? []).sorted().suffix(Self.endedLimit)
    }

    /// Whether a mirror may still have an earlier file in place of one with this length.
    func mayHaveEnded(_ length: ByteCount) -> Bool {
        endedLengths.map { $0.contains(length) || $0.count == Self.endedLimit && length < $0[0] } == true
    }

    /// Small files take little of a disk limit, but one account must not take all files that a node can offer.
    static func recordLimit(for account: Account) -> Int {
        account.limits.disk == nil ? 3 * TreeChange.fileLimit : 20_000
    }
}

/// Finds the files of all trees for readers. Paths that are in demand are answered from memory.
public final class Trees: Sendable {
    /// Beyond this many files, all are forgotten.
    private static let cacheLimit = 8192
    /// The most files of one path that readers with an old index can get.
    static let versionLimit = 100

    private struct State {
        var reader: TreeReader?
        var database: Database?
        var cache: [StableName: (files: [TreeFile], version: Int)] = [:]
        var cached = 0
        /// Odd while a tree changes.
        var epoch = 0
        var indexReaders = IndexReaders()
    }

    private let state = Mutex(State())
    private let disk = DispatchQueue(label: "potluck.trees")

    /// The bytes of all lists of files that are in memory.
    public let listed = Atomic(0)
    /// The bytes that each account is sending.
    public let arriving = Mutex<[String: ByteCount]>([:])

    func open(_ database: Database) throws {
        let reader = try TreeReader(database)
        state.withLock { ($0.reader, $0.database) = (reader, database) }
    }

    /// A connection for long work, for which readers must not wait.
    func spareReader() throws -> TreeReader {
        guard let database = state.withLock(\.database) else { throw HTTPError.starting }
        return try TreeReader(database)
    }

    /// All changes of paths happen in such a call, one at a time.
    func change<Value>(_ body: () throws -> Value) rethrows -> Value {
        state.withLock { ($0.cache, $0.cached, $0.epoch) = ([:], 0, $0.epoch + 1) }
        defer { state.withLock { $0.epoch += 1 } }
        return try body()
    }

    func file(for request: PathRequest, at now: WallTime) async throws -> TreeFile? {
        let found = try await files(
            at: StableName(account: request.segments[0], name: TreePath.composed(request.segments.dropFirst())))
        guard let latest = found.files.first, latest.keptUntil > now else { return nil }
        let version = version(for: request, current: found.version, at: now)
        return found.files.first { $0.versions.contains(version) && $0.keptUntil > now } ?? latest
    }

    /// The version of a tree that answers a request.
    func version(for request: PathRequest, current: Int, at now: WallTime) -> Int {
        state.withLock { $0.indexReaders.version(for: request, current: current, at: now) }
    }

    func files(at name: StableName) async throws -> (files: [TreeFile], version: Int) {
        let (known, epoch) = state.withLock { ($0.cache[name], $0.epoch) }
        if let known { return known }
        guard name.name.utf8.count <= TreePath.limit else { return ([], 0) }
        let found = try await read { try $0.files(from: name.name, of: name.account, limit: Self.versionLimit) }
        state.withLock { state in
            guard state.epoch == epoch, epoch.isMultiple(of: 2) else { return }
            if state.cached >= Self.cacheLimit { (state.cache, state.cached) = ([:], 0) }
            for (path, files) in found.paths {
                let old = state.cache.updateValue(
                    (files, found.version), forKey: StableName(account: name.account, name: path))
                if old == nil { state.cached += 1 + files.count }
            }
        }
        return (found.paths[name.name] ?? [], found.version)
    }

    public func read<Value: Sendable>(_ body: @escaping @Sendable (TreeReader) throws -> Value) async throws -> Value {
        guard let reader = state.withLock(\.reader) else { throw HTTPError.starting }
        return try await disk.perform { try body(reader) }
    }
}
