import Allowance
import Primitives
import Testing

@testable import Edge

@Suite("Budgets of files") struct FileBudgetsTests {
    private let file = FileID(Bytes32(1, 2, 3, 4))
    private let ids = (1...4).map { NodeID(Bytes32($0, 0, 0, 0)) }
    private let period = Period(starts: WallTime(milliseconds: 0), ends: WallTime(milliseconds: 1000))
    /// The first is the publisher.
    private let nodes: [FileBudgets]

    init() {
        nodes = ids.map { FileBudgets(own: $0) }
        #expect(nodes[0].set(ByteCount(10_000), for: file, in: period))
        exchange()
    }

    /// Returns the number of messages.
    @discardableResult private func exchange(at now: Instant = .zero) -> Int {
        zip(ids, nodes).reduce(0) { sum, sender in
            let due = sender.1.takeDue(at: now) { _ in Array(ids.dropFirst()) }
            for (count, id) in due {
                let receiver = zip(ids, nodes).first { $0.0 == id }?.1
                let isAccepted = receiver?.accept(count, from: sender.0, isPublisher: sender.0 == ids[0])
                sender.1.delivered(count, to: id, isAccepted: isAccepted == true, at: now)
            }
            return sum + due.count
        }
    }

    private var refusing: Int { nodes.count { $0.renewal(of: file, by: ids[0]) != nil } }

    @Test(arguments: [[0], [1], [1, 2, 3], [0, 1, 2, 3]])
    func `all nodes stop near the budget, whichever of them the readers ask`(asked: [Int]) {
        var (sent, messages) = (0, 0)
        for _ in 0..<2000 {
            for index in asked where nodes[index].renewal(of: file, by: ids[0]) == nil {
                nodes[index].begin(10, of: file)?(10)
                sent += 10
            }
            messages += exchange()
        }
        #expect((10_000...10_400).contains(sent) && refusing == 4)
        #expect(messages < 150 && exchange() == 0)
    }

    @Test func `bytes that a reader does not take are given back`() {
        let end = nodes[1].begin(10_000, of: file)
        for _ in 0..<2 { exchange() }
        #expect(refusing == 4)
        end?(7)
        for _ in 0..<2 { exchange(at: .zero + .seconds(60)) }
        #expect(refusing == 0 && nodes[0].posted.map(\.sent) == [ByteCount(7)])
    }

    @Test func `a new period begins at zero`() {
        nodes[1].begin(10_000, of: file)?(10_000)
        for _ in 0..<2 { exchange() }
        nodes[0].review(in: Period(starts: period.ends, ends: period.ends + .seconds(1)), at: period.ends) { _ in true }
        exchange()
        #expect(refusing == 0 && nodes[0].posted.map(\.limit) == [ByteCount(10_000)])
    }

    @Test func `redirects count only if they lead to a node that keeps no budget, whose own counts are refused`() {
        let other = NodeID(.zero)
        for holder in [ids[1], other] { nodes[0].redirected(5, of: file, to: holder) }
        let claim = BudgetCount(file: file, period: period, limit: .zero, sent: .gigabytes(1))
        #expect(!nodes.contains { $0.accept(claim, from: other, isPublisher: false) })
        #expect(nodes[0].posted.map(\.sent) == [ByteCount(5)])
        #expect(FileBudgets(own: other, stored: nodes[0].stored).posted == nodes[0].posted, "with a new identity")
    }
}
