import Allowance
import Edge
import Primitives
import Storage
import Workers

/// The blocks of the publishers whose files this node serves.
final class HeldBlocks: BlockBackend {
    private struct Held: WireCodable {
        let publisher: NodeID
        let list: BlockList

        init(_ list: BlockList, of publisher: NodeID) { (self.list, self.publisher) = (list, publisher) }

        init(from reader: inout WireReader) throws(WireError) {
            (publisher, list) = try (reader.nodeID(), reader.value())
        }

        func encode(into writer: inout WireWriter) {
            writer.write(publisher)
            writer.write(list)
        }
    }

    /// The most entries of all publishers. A list that does not fit is refused, and its publisher's owner is told.
    private static let limit = 10_000

    private let limits: ReaderLimits
    private let own: NodeID
    private let writeQueue: DurableWriteQueue

    init(_ limits: ReaderLimits, own: NodeID, in database: Database, _ writeQueue: DurableWriteQueue) throws {
        (self.limits, self.own, self.writeQueue) = (limits, own, writeQueue)
        var reader = WireReader(try database.setting(.heldBlocks).flatMap { Base32.decode($0) } ?? [])
        for held in (try? reader.list(of: Held.self, limit: Self.limit, what: "lists")) ?? [] {
            limits.set(held.list, of: held.publisher)
        }
    }

    func accept(_ list: BlockList, from publisher: NodeID) async throws(HTTPError) {
        guard publisher != own, (try? await writeQueue.perform({ try self.keep(list, of: publisher, in: $0) })) == true
        else {
            throw HTTPError(.unavailable, "This node cannot keep this list now.")
        }
    }

    private func keep(_ list: BlockList, of publisher: NodeID, in database: Database) throws -> Bool {
        let now = SystemClock.wallTime
        var lists = limits.blocks.mapValues { $0.entries.filter { now < $0.until } }
        lists[own] = nil
        lists[publisher] = list.entries.map {
            BlockList.Entry($0.pattern, until: min($0.until, now + BlockDeliveries.lifetime))
        }
        guard lists.values.joined().count <= Self.limit else { return false }
        var writer = WireWriter()
        writer.write(list: lists.filter { !$0.value.isEmpty }.map { Held(BlockList($0.value), of: $0.key) })
        for (id, entries) in lists { limits.set(BlockList(entries), of: id) }
        try database.set(Base32.encode(writer.bytes), for: .heldBlocks)
        return true
    }
}
