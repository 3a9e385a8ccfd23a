import Allowance
import Primitives
import Testing

@testable import Edge

@Suite("Budgets of files") struct FileBudgetsTests {
    private let file = FileID(Bytes32(1, 2, 3, 4))
    private let ids = (1...4).map { NodeID(Bytes32($0, 0, 0, 0)) }
    private let period = Period(starts: WallTime(milliseconds: 0), ends: WallTime(milliseconds: 1000))
    /// The first is the publisher.
    private var nodes: [FileBudgets]

    init() {
        nodes = ids.map { FileBudgets(own: $0) }
        #expect(nodes[0].set(ByteCount(10_000), for: file, in: period))
        exchange()
    }

    /// Returns the number of messages.
    @discardableResult private func exchange(
        at now: Instant = .zero, away: Set<Int> = [], isKnown: Bool = false, time: Int64 = 0
    ) -> Int {
        ids.indices.filter { !away.contains($0) }.reduce(0) { sum, sender in
            let due = nodes[sender].takeDue(at: now, absent: isKnown ? [ids[0]] : []) { _ in ids }
            for (var count, id) in due {
                if sender == 0 { count.terms?.signedAt = WallTime(milliseconds: time) }
                var outcome = FileBudgets.Delivery.failed
                if let receiver = ids.firstIndex(of: id), !away.contains(receiver),
                    let count = try? BudgetCount(wireBytes: count.wireBytes)
                {
                    let isAccepted = nodes[receiver].accept(
                        count, from: ids[sender], isHolder: true, publisher: ids[0], at: WallTime(milliseconds: time))
                    outcome = isAccepted ? .accepted : .unknown
                }
                nodes[sender].delivered(count, to: id, outcome, at: now)
            }
            return sum + due.count
        }
    }

    /// Returns what the nodes have sent.
    private func read(_ times: Int, at asked: [Int], away: Set<Int> = [], time: Int64 = 0) -> Int {
        var sent = 0
        for _ in 0..<times {
            for index in asked where nodes[index].renewal(of: file, by: ids[0]) == nil {
                nodes[index].begin(10, of: file)?(10)
                sent += 10
            }
            exchange(away: away, time: time)
        }
        return sent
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
        #expect(messages < 260 && exchange() == 0)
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
        nodes[0].review(in: Period(starts: period.ends, ends: period.ends + .seconds(1)), at: period.ends) { _, _ in
            true
        }
        exchange()
        #expect(refusing == 0 && nodes[0].posted.map(\.limit) == [ByteCount(10_000)])
    }

    @Test(arguments: [[1], [1, 2], [1, 2, 3]], [0, 130])
    mutating func `holders stop near the budget while the publisher is away, also across their restart`(
        asked: [Int], before: Int
    ) {
        var sent = read(before, at: [0, 1, 2, 3]) + read(100, at: asked, away: [0])
        for index in 1...3 { nodes[index] = FileBudgets(own: ids[index], stored: nodes[index].stored) }
        sent += read(2000, at: asked, away: [0]) + read(2000, at: [1, 2, 3], away: [0])
        #expect((10_000...10_500).contains(sent))
        nodes[0] = FileBudgets(own: ids[0], stored: nodes[0].stored)
        for _ in 0..<3 { exchange() }
        #expect(refusing == 4 && nodes[0].posted.map(\.sent) == [ByteCount(sent)])
    }

    @Test mutating func `a new holder learns the budget from the others, but only with the publisher's terms`() {
        let sent = read(300, at: [1, 2])
        nodes[3] = FileBudgets(own: ids[3])
        let claim = BudgetCount(file: file, period: period, limit: .zero, sent: .zero)
        #expect(!nodes[3].accept(claim, from: ids[1], isHolder: true, publisher: ids[0], at: period.starts))
        exchange(away: [0], isKnown: true)
        #expect((10_000...10_500).contains(sent + read(2000, at: [3], away: [0])))
    }

    @Test func `holders begin a new period by themselves, and the publisher learns what they have sent in it`() {
        _ = read(2000, at: [1])
        for node in nodes.dropFirst() { node.review(in: period, at: WallTime(milliseconds: 2500)) { _, _ in true } }
        #expect(read(200, at: [1, 2, 3], away: [0], time: 2500) == 6000)
        let real = Period(starts: WallTime(milliseconds: 1900), ends: WallTime(milliseconds: 2950))
        nodes[0].review(in: real, at: WallTime(milliseconds: 2600)) { _, _ in true }
        for _ in 0..<3 { exchange(time: 2600) }
        #expect(nodes[0].posted.map(\.sent) == [ByteCount(6000)])
        #expect((4000...4500).contains(read(2000, at: [1, 2, 3], away: [0], time: 2600)))
    }

    @Test(arguments: [2000, 15_000])
    func `a holder that has missed a change learns of it from the others`(limit: Int) {
        #expect(nodes[0].set(ByteCount(limit), for: file, in: period))
        exchange(away: [3], time: 1)
        exchange(away: [0, 3], isKnown: true)
        for _ in 0..<2 { exchange(away: [0], isKnown: true) }
        #expect((limit...limit + 10).contains(read(2000, at: [3], away: [0])))
    }

    @Test mutating func `a restored publisher learns what the holders have sent`() {
        let backup = nodes[0].stored
        let sent = read(2000, at: [1, 2])
        nodes[0] = FileBudgets(own: ids[0], stored: backup)
        for _ in 0..<3 { exchange() }
        #expect(refusing == 4 && nodes[0].posted.map(\.sent) == [ByteCount(sent)])
    }

    @Test func `a holder that has missed the end of a budget forgets it`() {
        #expect(nodes[0].set(nil, for: file, in: period))
        let next = period.repeated(until: period.ends)
        for node in nodes { node.review(in: next, at: period.ends) { _, _ in true } }
        exchange(time: 1000)
        #expect(nodes.allSatisfy { $0.isEmpty })
    }

    @Test func `redirects count only if they lead to a node that keeps no budget, whose own counts are refused`() {
        let other = NodeID(.zero)
        for holder in [ids[1], other] { nodes[0].redirected(5, of: file, to: holder) }
        let claim = BudgetCount(file: file, period: period, limit: .zero, sent: .gigabytes(1))
        #expect(
            !nodes.contains { $0.accept(claim, from: other, isHolder: false, publisher: ids[0], at: period.starts) })
        #expect(nodes[0].posted.map(\.sent) == [ByteCount(5)])
        #expect(FileBudgets(own: other, stored: nodes[0].stored).posted == nodes[0].posted, "with a new identity")
    }
}
