import Allowance
import Primitives
import Testing

/// A machine whose cards come and go, beside a plain count of what has really passed through them.
private struct Machine {
    struct Card {
        var shown: NetworkCard
        /// The bytes that it has really sent since the period began, also under earlier indexes.
        var truth: Int64 = 0
        var hasSmallCounters = false
        var exists = true
    }

    static let start = WallTime(milliseconds: 1_800_000_000_000)

    var chance: SeededGenerator
    var cards: [Card] = []
    var now = start
    var bootedAt = start
    var boots = 0
    var lastIndex = 1
    var bill = Bill(periodStarts: start)
    var setting = MeteredCards.billable
    var own: Int64 = 0
    /// Whether counters have started again while the node did not read them.
    var hasLostBytes = false

    init(seed: UInt64) {
        chance = SeededGenerator(seed: seed)
        for kind in [NetworkCard.Kind.hardware, .hardware, .tunnel] { add(kind) }
        read()
    }

    /// What has passed through cards that were gone when the setting ceased to name them.
    var replaced: Int64 = 0
    var truth: Int64 { cards.filter(isMetered).reduce(replaced) { $0 + $1.truth } }

    func isMetered(_ card: Card) -> Bool {
        if case .named(let names) = setting { names.contains(card.shown.name) } else { card.shown.kind == .hardware }
    }

    mutating func step() throws {
        let index = Int.random(in: cards.indices, using: &chance)
        switch Int.random(in: 0..<30, using: &chance) {
        case 0: reboot()
        case 1 where setting == .billable && cards[index].exists: cards[index].shown.name += "x"
        case 2 where cards.count < 8: add(Bool.random(using: &chance) ? .hardware : .tunnel)
        case 3: for other in cards.indices { cards[other].shown.hasDefaultRoute = other == index }
        case 4 where index > 0: cards[index].exists = false
        case 5, 6: recreate(index)
        case 7: setting = .billable
        case 8:
            let others = cards.dropFirst().filter { $0.shown.kind == .hardware && Bool.random(using: &chance) }
            let gone = cards.indices.filter { !cards[$0].exists && isMetered(cards[$0]) }
            setting = .named(([cards[0]] + others).map(\.shown.name))
            for index in gone where !isMetered(cards[index]) { replaced += exchange(&cards[index].truth, with: 0) }
        case 9:
            bill = try Bill(wireBytes: bill.wireBytes)
            pass(minutes: 90, isNodeSending: false)
        case 10:
            for _ in 0..<3 {
                pass(minutes: 1)
                bill.update(own: ClassTotals(serving: ByteCount(own)), at: now)
            }
        case 11 where Int.random(in: 0..<10, using: &chance) == 0:
            bill = try Bill(wireBytes: bill.wireBytes)
            pass(minutes: 90, isNodeSending: false)
            reboot()
            read()
            hasLostBytes = true
        default: break
        }
        pass(minutes: 1)
        read()
    }

    private mutating func add(_ kind: NetworkCard.Kind) {
        lastIndex += 1
        let card = NetworkCard(name: "card\(cards.count)", index: lastIndex, kind: kind, counters: .zero)
        cards.append(Card(shown: card, hasSmallCounters: cards.count == 1))
    }

    private mutating func recreate(_ index: Int) {
        lastIndex += 1
        (cards[index].shown.index, cards[index].shown.counters, cards[index].exists) = (lastIndex, .zero, true)
    }

    private mutating func reboot() {
        (boots, lastIndex, now) = (boots + 1, 1, now + .seconds(30))
        bootedAt = now
        for index in cards.indices.shuffled(using: &chance) where cards[index].exists { recreate(index) }
    }

    /// The node sends through the first card.
    private mutating func pass(minutes: Int, isNodeSending: Bool = true) {
        now = now + .seconds(60 * minutes)
        for index in cards.indices where cards[index].exists {
            let (size, old) = (Int64.random(in: 1..<500_000_000, using: &chance), cards[index].shown.counters)
            let sent = (old.sent.bytes + size) % (cards[index].hasSmallCounters ? 1 << 32 : .max)
            cards[index].shown.counters = TwoWayTraffic(sent: ByteCount(sent), received: old.received + .megabytes(1))
            cards[index].truth += size
            if index == 0, isNodeSending { own += size / 2 }
        }
    }

    private mutating func read() {
        let reading = MachineReading(
            boot: "\(boots)", bootedAt: bootedAt, cards: cards.filter(\.exists).map(\.shown), at: now)
        bill.update(
            own: ClassTotals(serving: ByteCount(own)), reading: reading, metering: setting, at: now)
    }
}

@Suite("The count of the machine") struct MachineCountTests {
    @Test(arguments: 1...60 as ClosedRange<UInt64>)
    func `stays within a hundredth of the truth, or says that it cannot know`(seed: UInt64) throws {
        var machine = Machine(seed: seed)
        for step in 0..<300 {
            try machine.step()
            let total = machine.bill.total(.out).bytes
            try #require(total >= machine.own, "step \(step)")
            if machine.hasLostBytes {
                try #require(machine.bill.doubt != nil && total <= machine.truth, "step \(step)")
            } else {
                try #require(abs(total - machine.truth) <= machine.truth / 100, "step \(step)")
                try #require(!machine.bill.isEstimate, "step \(step)")
            }
        }
    }

    private func bill(metering cards: MeteredCards, _ steps: (own: Int64, cards: [NetworkCard])...) -> Bill {
        var bill = Bill(periodStarts: Machine.start)
        for (second, step) in steps.enumerated() {
            let now = Machine.start + .seconds(second)
            bill.update(
                own: ClassTotals(serving: .megabytes(step.own)),
                reading: MachineReading(boot: "", bootedAt: Machine.start, cards: step.cards, at: now), metering: cards,
                at: now)
        }
        return bill
    }

    private func card(_ name: String, _ index: Int, sent: Int64, _ kind: NetworkCard.Kind = .outward) -> NetworkCard {
        NetworkCard(name: name, index: index, kind: kind, counters: TwoWayTraffic(sent: .megabytes(sent)))
    }

    @Test(arguments: [2, 3]) func `takes counters that start again for no wrap`(index: Int) {
        let bill = bill(metering: .billable, (0, [card("eth0", 2, sent: 2200)]), (0, [card("eth0", index, sent: 5)]))
        #expect(bill.total(.out) == .megabytes(2205))
    }

    @Test func `has the node's own last bytes of a card that vanishes`() {
        let bill = bill(metering: .billable, (0, [card("eth0", 2, sent: 10)]), (50, []))
        #expect(bill.total(.out) == .megabytes(60) && bill.doubt == .noCard)
    }

    @Test func `counts a card that is put into a bridge once`() {
        func bridged(_ sent: Int64) -> [NetworkCard] {
            var (port, bridge) = (card("eth0", 2, sent: 100 + sent), card("br0", 3, sent: sent, .local))
            (port.master, bridge.hasDefaultRoute) = (3, true)
            return [port, bridge]
        }
        let bill = bill(metering: .billable, (0, [card("eth0", 2, sent: 100)]), (0, bridged(1)), (0, bridged(30)))
        #expect(bill.total(.out) == .megabytes(130) && bill.cards == ["br0"])
    }

    @Test func `names the card through which the node really sends, and cards that are missing`() {
        let steps = [Int64(0), 500].map { ($0, [card("eth0", 2, sent: $0), card("eth1", 3, sent: 1)]) }
        #expect(bill(metering: .named(["eth1"]), steps[0], steps[1]).doubt == .elsewhere(card: "eth0"))
        #expect(bill(metering: .named(["eth0", "eth2"]), steps[0], steps[1]).doubt == .missing(["eth2"]))
        #expect(bill(metering: .named(["eth0"]), steps[0], steps[1]).doubt == nil)
    }
}
