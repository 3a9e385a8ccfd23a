import Dispatch
import Foundation
import GRDB
import Glibc
public import Indexes
public import Primitives
import Synchronization

/// The indexes that a node has: its own, and those that it holds for members. All of them can be made or sent again, so
/// they have a database of their own, which no backup has, and which is replaced if it is damaged. Calls wait for the disk.
public final class IndexStore: Sendable {
    /// The most bytes of all indexes of other nodes, and of one.
    public typealias Room = (all: ByteCount, one: ByteCount)

    /// `pointer` has `KeptVersions`. `is_whole` says that all blocks below are here too.
    private static let schema = """
        CREATE TABLE IF NOT EXISTS indexes (
            number INTEGER PRIMARY KEY,
            publisher BLOB NOT NULL,
            kind INTEGER NOT NULL,
            pointer BLOB,
            size INTEGER NOT NULL DEFAULT 0,
            UNIQUE (publisher, kind)
        ) STRICT;
        CREATE TABLE IF NOT EXISTS blocks (
            owner INTEGER NOT NULL,
            id BLOB NOT NULL,
            level INTEGER NOT NULL,
            is_whole INTEGER NOT NULL,
            bytes BLOB NOT NULL,
            UNIQUE (owner, id)
        ) STRICT;
        """
    /// What a block takes on the disk besides its bytes.
    static let overhead = 120
    /// Readers wait while this many bytes of a new version are written.
    private static let batchSize = 1 << 20

    let path: String
    private let queue = Mutex<DatabaseQueue?>(nil)
    private let lossCount = Atomic(0)
    private let disk = DispatchQueue(label: "potluck.indexes")

    /// Creates the file when it is first needed.
    public init(at path: String) { self.path = path }

    /// How often it was found damaged, and has lost all indexes.
    public var losses: Int { lossCount.load(ordering: .relaxed) }
    public var exists: Bool { access(path, F_OK) == 0 }

    /// Runs calls without blocking the caller's thread.
    public func perform<Value: Sendable>(_ body: @escaping @Sendable (IndexStore) throws -> Value) async throws -> Value
    {
        try await disk.perform { try body(self) }
    }

    // MARK: Reading

    /// Those whose blocks are all here.
    public func allVersions() throws -> [KeptVersions] {
        exists ? try transaction { try $0.values("SELECT pointer FROM indexes WHERE pointer NOT NULL") } : []
    }

    public func versions(of key: IndexPointer.Key) throws -> KeptVersions? {
        exists ? try transaction { try $0.index(key)?.versions } : nil
    }

    public func pointer(of key: IndexPointer.Key) throws -> IndexPointer? { try versions(of: key)?.current }

    /// Lets `body` read one version of an index; nil if there is none.
    public func read<Value>(
        _ key: IndexPointer.Key, sealedWith seal: RecoveryKey? = nil, atMost limit: ByteCount,
        _ body: (IndexReader, IndexPointer) throws -> Value
    ) throws -> Value? {
        try transaction { database in
            guard let index = try database.index(key), let pointer = index.versions?.current else { return nil }
            return try body(
                database.reader(of: pointer.root, in: index.number, sealedWith: seal, atMost: limit), pointer)
        }
    }

    /// As many of these blocks as are here and fit into one message.
    public func blocks(_ ids: some Sequence<IndexBlock.ID>, of key: IndexPointer.Key) throws -> [[UInt8]] {
        try transaction { database in
            guard let index = try database.index(key) else { return [] }
            var (blocks, size) = ([[UInt8]](), 0)
            for id in ids.prefix(IndexOffer.blockLimit) {
                guard let bytes = try database.block(id, of: index.number) else { continue }
                size += bytes.count
                guard size <= IndexOffer.sizeLimit else { break }
                blocks.append(bytes)
            }
            return blocks
        }
    }

    /// All blocks of the current version.
    public func contents(of key: IndexPointer.Key) throws -> (pointer: IndexPointer, ids: Set<IndexBlock.ID>)? {
        try transaction { database in
            guard let index = try database.index(key), let pointer = index.versions?.current else { return nil }
            return (pointer, try database.reachable(from: [pointer.root], of: index.number))
        }
    }

    // MARK: Writing

    /// Writes the blocks of a version of this node's own index. `adopt` makes it the current one.
    /// - Returns: also the first of the blocks that are new, and the size of all of these.
    public func build(
        _ key: IndexPointer.Key, sealedWith seal: RecoveryKey? = nil, _ fill: (inout IndexBuilder) throws -> Void
    ) throws -> (root: IndexBlock.ID, size: ByteCount, new: [IndexBlock.ID], added: ByteCount) {
        let (number, known) = try transaction { database in
            let number = try database.madeIndex(key).number
            return (number, try database.ids(of: number))
        }
        var (batch, batchSize, new) = ([(id: IndexBlock.ID, level: Int, bytes: [UInt8])](), 0, [IndexBlock.ID]())
        var added = ByteCount.zero
        func flush() throws {
            added += ByteCount(batchSize)
            try transaction { database in
                for block in batch { try database.add(block.bytes, as: block.id, level: block.level, true, to: number) }
            }
            (batch, batchSize) = ([], 0)
        }
        var builder = IndexBuilder(sealedWith: seal) { id, level, bytes in
            guard !known.contains(id) else { return }
            batch.append((id, level, bytes))
            batchSize += bytes.count
            if new.count < IndexOffer.blockLimit { new.append(id) }
            if batchSize >= Self.batchSize { try flush() }
        }
        try fill(&builder)
        let (root, size) = try builder.finish()
        try flush()
        return (root, ByteCount(size), new, added)
    }

    /// Stores those of the blocks that belong to a member's version. Once all are here, it is kept as `KeptVersions` says.
    /// - Parameter pointer: its signature has been checked.
    /// - Throws: `WireError` if the blocks do not form a tree.
    public func take(
        _ pointer: IndexPointer, blocks: [[UInt8]] = [], room: Room = (.max, .max), beside own: NodeID? = nil,
        at now: WallTime
    ) throws -> IndexReceipt {
        guard pointer.size <= room.one else { return .noRoom }
        return try transaction { database in
            let (owner, before) = try database.madeIndex(pointer.key)
            if let before, before.adding(pointer, at: now) == nil { return before.receipt(for: pointer) }
            guard try blocks.isEmpty || database.makeRoom(room, for: pointer.root, in: owner, beside: own, at: now)
            else { return .noRoom }
            var walk = BlockWalk(database: database, owner: owner, offered: blocks)
            guard try walk.complete(pointer.root, level: nil) else { return .missing(walk.missing) }
            if pointer.key.kind == .names, let before,
                let held = try database.lineage(ofNames: before.current.root, in: owner)
            {
                let offered = try database.lineage(ofNames: pointer.root, in: owner)
                guard (offered?.lineage ?? Lineage()).descends(from: held.lineage) else {
                    try database.keep(before, in: owner)
                    return offered == nil ? .superseded(by: before.current) : .diverged(held)
                }
            }
            var after = try database.index(pointer.key)?.versions?.adding(pointer, at: now) ?? KeptVersions(pointer)
            repeat {
                try database.keep(after, in: owner)
            } while try after.dropEarlier(ifTaking: database.size(of: owner), at: now)
            return after.receipt(for: pointer)
        }
    }

    /// Like `take`, for this node's own index. The version replaces any other.
    /// - Returns: some of the blocks that are still missing.
    @discardableResult
    public func adopt(_ pointer: IndexPointer, blocks: [[UInt8]] = []) throws -> [IndexBlock.ID] {
        try transaction { database in
            let owner = try database.madeIndex(pointer.key).number
            var walk = BlockWalk(database: database, owner: owner, offered: blocks)
            if try walk.complete(pointer.root, level: nil) { try database.keep(KeptVersions(pointer), in: owner) }
            return walk.missing
        }
    }

    /// - Parameter isRemoved: gets nil for an index that has never been complete.
    public func removeAll(where isRemoved: (IndexPointer.Key, KeptVersions?) -> Bool) throws {
        guard exists else { return }
        try transaction { database in
            for row in try Row.fetchAll(database, sql: "SELECT number, publisher, kind, pointer FROM indexes") {
                guard let kind = IndexPointer.Kind(rawValue: row[2]),
                    isRemoved(IndexPointer.Key(kind, of: NodeID(try row.bytes32(at: 1))), try? row.value(at: 3))
                else { continue }
                try database.run("DELETE FROM blocks WHERE owner = ?", [row[0] as Int64])
                try database.run("DELETE FROM indexes WHERE number = ?", [row[0] as Int64])
            }
        }
    }

    // MARK: -

    /// A block is missing, or does not match its ID.
    struct Damage: Error {}

    private func transaction<Value>(_ body: (GRDB.Database) throws -> Value) throws -> Value {
        do {
            return try opened().write(body)
        } catch {
            let code = (error as? DatabaseError)?.resultCode
            if error is Damage || code == .SQLITE_CORRUPT || code == .SQLITE_NOTADB { discard() }
            throw error is Damage || code != nil ? StorageError(error, path: path) : error
        }
    }

    private func opened() throws -> DatabaseQueue {
        try queue.withLock { queue in
            if let queue { return queue }
            try Database.makeFile(path)
            var configuration = Database.configuration
            configuration.prepareDatabase {
                try $0.execute(
                    sql: """
                        PRAGMA auto_vacuum = FULL; PRAGMA journal_mode = WAL; PRAGMA synchronous = FULL;
                        PRAGMA cache_size = 128; PRAGMA journal_size_limit = 1000000; \(Self.schema)
                        """)
            }
            let opened = try DatabaseQueue(path: path, configuration: configuration)
            queue = opened
            return opened
        }
    }

    private func discard() {
        queue.withLock { queue in
            try? queue.take()?.close()
            for ending in ["", "-wal", "-shm"] { unlink(path + ending) }
            lossCount.add(1, ordering: .relaxed)
        }
    }
}

extension KeptVersions {
    fileprivate func receipt(for offered: IndexPointer) -> IndexReceipt {
        current.signedBytes == offered.signedBytes ? .complete(taken: []) : .superseded(by: current)
    }
}
