import Foundation
import GRDB
import Indexes
import Primitives

/// Goes down from the top of an index to the blocks that are missing, and stores the offered ones that it meets. So no
/// block is kept that the signed pointer does not lead to.
struct BlockWalk {
    let database: GRDB.Database
    let owner: Int64
    let offered: [IndexBlock.ID: [UInt8]]
    private(set) var missing: [IndexBlock.ID] = []
    private var incomplete: Set<IndexBlock.ID> = []

    init(database: GRDB.Database, owner: Int64, offered: [[UInt8]]) {
        (self.database, self.owner) = (database, owner)
        self.offered = Dictionary(offered.map { (IndexBlock.id(of: $0), $0) }) { first, _ in first }
    }

    /// Returns whether the block and all below it are here.
    mutating func complete(_ id: IndexBlock.ID, level: Int?) throws -> Bool {
        guard missing.count < IndexOffer.blockLimit, !incomplete.contains(id) else { return false }
        let query = try database.cachedStatement(sql: "SELECT level, is_whole FROM blocks WHERE owner = ? AND id = ?")
        let row = try Row.fetchOne(query, arguments: [owner, id.data])
        if let row, row[1], row[0] == level ?? row[0] { return true }
        guard let bytes = try row == nil ? offered[id] : database.block(id, of: owner) else {
            missing.append(id)
            incomplete.insert(id)
            return false
        }
        let block = try IndexBlock(wireBytes: bytes)
        guard block.level == level ?? block.level else { throw WireError.malformed("a block on the wrong level") }
        var isWhole = true
        for child in block.children where try !complete(child, level: block.level - 1) { isWhole = false }
        if row == nil || isWhole { try database.add(bytes, as: id, level: block.level, isWhole, to: owner) }
        if !isWhole { incomplete.insert(id) }
        return isWhole
    }
}

// The tables of an `IndexStore`.
extension GRDB.Database {
    func index(_ key: IndexPointer.Key) throws -> (number: Int64, versions: KeptVersions?)? {
        let query = try cachedStatement(sql: "SELECT number, pointer FROM indexes WHERE publisher = ? AND kind = ?")
        return try Row.fetchOne(query, arguments: [key.publisher.bytes.data, key.kind.rawValue]).map {
            ($0[0], try? $0.value(at: 1))
        }
    }

    func madeIndex(_ key: IndexPointer.Key) throws -> (number: Int64, versions: KeptVersions?) {
        if let known = try index(key) { return known }
        try run("INSERT INTO indexes (publisher, kind) VALUES (?, ?)", [key.publisher.bytes.data, key.kind.rawValue])
        return (lastInsertedRowID, nil)
    }

    func block(_ id: IndexBlock.ID, of owner: Int64) throws -> [UInt8]? {
        let query = try cachedStatement(sql: "SELECT bytes FROM blocks WHERE owner = ? AND id = ?")
        guard let bytes = try Data.fetchOne(query, arguments: [owner, id.data]).map([UInt8].init) else { return nil }
        guard IndexBlock.id(of: bytes) == id else { throw IndexStore.Damage() }
        return bytes
    }

    func add(_ bytes: [UInt8], as id: IndexBlock.ID, level: Int, _ isWhole: Bool, to owner: Int64) throws {
        try run("UPDATE blocks SET is_whole = ? WHERE owner = ? AND id = ?", [isWhole, owner, id.data])
        guard changesCount == 0 else { return }
        try run("INSERT INTO blocks VALUES (?, ?, ?, ?, ?)", [owner, id.data, level, isWhole, Data(bytes)])
        try run("UPDATE indexes SET size = size + ? WHERE number = ?", [bytes.count + IndexStore.overhead, owner])
    }

    func size(of owner: Int64) throws -> ByteCount {
        ByteCount(try Int64.fetchOne(self, sql: "SELECT size FROM indexes WHERE number = ?", arguments: [owner]) ?? 0)
    }

    /// The blocks that are whole.
    func ids(of owner: Int64) throws -> Set<IndexBlock.ID> {
        try ids("SELECT id FROM blocks WHERE owner = ? AND is_whole", owner)
    }

    /// Reads no leaf but a root.
    func reachable(from roots: [IndexBlock.ID], of owner: Int64) throws -> Set<IndexBlock.ID> {
        var (found, branches) = (Set(roots), roots)
        while let id = branches.popLast() {
            guard let block = try block(id, of: owner).map({ try IndexBlock(wireBytes: $0) }) else { continue }
            for child in block.children where found.insert(child).inserted && block.level > 1 { branches.append(child) }
        }
        return found
    }

    private func sweep(_ owner: Int64, keeping roots: [IndexBlock.ID]) throws {
        let deletion = try cachedStatement(sql: "DELETE FROM blocks WHERE owner = ? AND id = ? RETURNING length(bytes)")
        var freed = 0
        for id in try ids("SELECT id FROM blocks WHERE owner = ?", owner).subtracting(reachable(from: roots, of: owner))
        {
            freed += try Int.fetchAll(deletion, arguments: [owner, id.data]).reduce(IndexStore.overhead, +)
        }
        try run("UPDATE indexes SET size = size - ? WHERE number = ?", [freed, owner])
    }

    func reader(of root: IndexBlock.ID, in owner: Int64, sealedWith seal: RecoveryKey? = nil, atMost limit: ByteCount)
        -> IndexReader
    {
        IndexReader(root: root, sealedWith: seal, readingAtMost: Int(limit.bytes)) {
            guard let bytes = try self.block($0, of: owner) else { throw IndexStore.Damage() }
            return bytes
        }
    }

    /// Nil for names of version 0.4.0.
    func lineage(ofNames root: IndexBlock.ID, in owner: Int64) throws -> LineageEntry? {
        do {
            return try reader(of: root, in: owner, atMost: .mebibytes(4)).value(at: LineageEntry.key).map {
                try LineageEntry(wireBytes: $0)
            }
        } catch is WireError { return nil }
    }

    /// Deletes all blocks but those of these versions, and of one that is arriving.
    func keep(_ versions: KeptVersions?, and arriving: IndexBlock.ID? = nil, in owner: Int64) throws {
        try run("UPDATE indexes SET pointer = ? WHERE number = ?", [versions?.wireData, owner])
        try sweep(owner, keeping: (versions?.all.map(\.root) ?? []) + [arriving].compactMap(\.self))
    }

    /// Earlier versions give way to a new one: first those of the same index, then those of the largest others.
    func makeRoom(
        _ room: IndexStore.Room, for root: IndexBlock.ID, in owner: Int64, beside own: NodeID?, at now: WallTime
    ) throws -> Bool {
        if try hasRoom(room, for: owner, beside: own) { return true }
        let sql = "SELECT number, pointer FROM indexes ORDER BY number = ? DESC, size DESC"
        for row in try Row.fetchAll(self, sql: sql, arguments: [owner]) {
            let number: Int64 = row[0]
            var versions: KeptVersions? = try? row.value(at: 1)
            if number == owner { try keep(versions, and: root, in: owner) }
            while versions?.earlier.isEmpty == false, try !hasRoom(room, for: owner, beside: own) {
                versions?.dropOneEarlier(at: now)
                try keep(versions, and: number == owner ? root : nil, in: number)
            }
            if try hasRoom(room, for: owner, beside: own) { return true }
            guard try hasRoom((.max, room.one), for: owner, beside: own) else { break }
        }
        return false
    }

    private func hasRoom(_ room: IndexStore.Room, for owner: Int64, beside own: NodeID?) throws -> Bool {
        let sql = "SELECT total(size) < ? AND total(size * (number = ?)) < ? FROM indexes WHERE publisher IS NOT ?"
        return try Bool.fetchOne(self, sql: sql, arguments: [room.all.bytes, owner, room.one.bytes, own?.bytes.data])
            == true
    }

    private func ids(_ sql: String, _ owner: Int64) throws -> Set<IndexBlock.ID> {
        try Set(Row.fetchCursor(cachedStatement(sql: sql), arguments: [owner]).map { try $0.bytes32(at: 0) })
    }
}
