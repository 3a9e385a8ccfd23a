import Allowance
import Catalogue
import Membership
import Overlay
import Primitives
import Synchronization
import Testing

@testable import Workers

@Suite struct PendingWritesTests {
    private func file(_ number: Int) -> FileID { FileID(Bytes32(UInt64(number), 0, 0, 0)) }

    private func pieces(_ number: Int, _ count: Int) -> StoredChange {
        .holding(.pieces(file(number), Bitfield(count: count)))
    }

    @Test func `of records that replace each other the newest is kept in its place`() {
        var pendingWrites = PendingWrites()
        pendingWrites.append(.init(records: [pieces(1, 1), pieces(2, 1)]))
        pendingWrites.append(.init(records: [.holding(.complete(file(1), sha256: .zero))]))
        pendingWrites.append(.init(records: [pieces(1, 2), .member(.ownVersion(3))], then: {}))
        pendingWrites.append(.init(records: [.member(.ownVersion(4))]))
        pendingWrites.compact()
        let expected: [StoredChange] = [
            pieces(2, 1), .holding(.complete(file(1), sha256: .zero)), pieces(1, 2), .member(.ownVersion(4)),
        ]
        #expect(pendingWrites.records == expected)
        #expect(pendingWrites.entries.count == 4)
    }

    @Test func `a month of refusal takes no more than there are things`() {
        var pendingWrites = PendingWrites()
        var most = 0
        for number in 0..<200_000 {
            pendingWrites.append(
                .init(records: [pieces(number % 100, number % 7), .member(.ownVersion(UInt64(number)))]))
            pendingWrites.append(.init(records: [], isReply: true, then: {}))
            most = max(most, pendingWrites.entries.count)
        }
        #expect(most <= 2 * PendingWrites.compactionThreshold)
        pendingWrites.compact()
        #expect(pendingWrites.records.count == 101)
        #expect(pendingWrites.entries.filter { $0.then != nil }.count == PendingWrites.replies)
    }

    @Test func `what is no answer is never let go`() {
        let done = Done()
        var pendingWrites = PendingWrites()
        for _ in 0..<20_000 {
            pendingWrites.append(.init(records: [pieces(1, 1)], then: { done.count.add(1, ordering: .relaxed) }))
        }
        pendingWrites.compact()
        for entry in pendingWrites.entries { entry.then?() }
        #expect(done.count.load(ordering: .relaxed) == 20_000)
        #expect(pendingWrites.records == [pieces(1, 1)])
    }
}

private final class Done: Sendable {
    let count = Atomic(0)
}
