import Catalogue
import Overlay
import Primitives
import Testing

@testable import Storage

@Suite struct MisbehaviourTests {
    @Test func `the database keeps the latest counts of each member until they are removed`() throws {
        let scratch = try Scratch()
        let path = scratch.path + "/potluck.sqlite"
        let first = MisbehaviourCounts(wrongPieces: 1, last: WallTime(milliseconds: 5))
        let second = MisbehaviourCounts(wrongPieces: 2, falseDigests: 3, falseLengths: 4, last: .latest)
        let records: [StoredCatalogueChange] = [
            .misbehaviour(node(1), first), .misbehaviour(node(2), first), .misbehaviour(node(1), second),
        ]
        do { try Database(at: path).write(records.map { .holding($0) }) }
        let database = try Database(at: path)
        #expect(try database.setDamagedAside().isNone)
        #expect(try database.load().misbehaviour == [node(1): second, node(2): first])
        try database.write([.holding(.misbehaviour(node(1), nil))])
        #expect(try database.load().misbehaviour == [node(2): first])
    }
}
