public import Primitives

/// A network interface as the kernel shows it.
public struct NetworkCard: Equatable, Sendable {
    public enum Kind: Sendable {
        case loopback
        case hardware
        /// A virtual card whose other end is outside, like that of a container.
        case outward
        /// A bridge, a bond, a VLAN or a similar card, which passes its packets to others or nowhere.
        case local
        case tunnel
    }

    public var name: String
    /// Stays when the card is renamed. A card that is created later has a higher one.
    public var index: Int
    public var kind: Kind
    /// The index of the bridge or bond that this card is a part of.
    public var master: Int?
    /// The index of the card that carries this VLAN.
    public var lower: Int?
    public var hasDefaultRoute = false
    public var counters: TwoWayTraffic

    public init(name: String, index: Int, kind: Kind, counters: TwoWayTraffic) {
        self.name = name
        self.index = index
        self.kind = kind
        self.counters = counters
    }
}

/// The counters of all network cards at one moment.
public struct MachineReading: Equatable, Sendable {
    /// Changes when the machine starts again.
    public var boot: String
    public var bootedAt: WallTime
    public var cards: [NetworkCard]
    public var at: WallTime

    public init(boot: String, bootedAt: WallTime, cards: [NetworkCard], at: WallTime) {
        self.boot = boot
        self.bootedAt = bootedAt
        self.cards = cards
        self.at = at
    }

    /// The cards through which each packet to or from the provider passes once. On a real or virtual machine, these are
    /// the hardware. Routes matter only in a container, for cards that may or may not lead out of it.
    /// - Parameter known: the indexes of the cards that were chosen last time. They need no route to stay.
    public func billable(known: Set<Int> = []) -> [NetworkCard] {
        // Some clouds add a second, faster card as a part of the first, which counts for both.
        let hardware = cards.filter { $0.kind == .hardware && card(at: $0.master)?.kind != .hardware }
        let isContainer = hardware.allSatisfy { $0.counters == .zero } && cards.contains { $0.kind == .outward }
        guard hardware.isEmpty || isContainer else { return hardware }
        let routed = known.union(cards.filter(\.hasDefaultRoute).map { bottom(of: $0).index })
        let bridges = Set(cards.filter { $0.kind == .outward }.compactMap(\.master))
        let rules: [(NetworkCard) -> Bool] = [
            { $0.kind == .outward || $0.kind == .local && routed.contains($0.index) },
            { bridges.contains($0.index) },
            { $0.kind == .tunnel && routed.contains($0.index) },
        ]
        let free = cards.filter { $0.master == nil }
        return rules.lazy.map { free.filter($0) }.first { !$0.isEmpty } ?? hardware
    }

    private func card(at index: Int?) -> NetworkCard? { index.flatMap { index in cards.first { $0.index == index } } }

    /// The kernel stacks at most eight cards.
    private func bottom(of card: NetworkCard) -> NetworkCard {
        (0..<8).reduce(card) { card, _ in self.card(at: card.lower) ?? card }
    }
}

/// What another program has recorded of one card in the provider's period.
public struct RecordedTraffic: Equatable, Sendable {
    public var traffic: TwoWayTraffic
    /// When the program began to record the card, and when it did so last.
    public var since: WallTime
    public var until: WallTime

    /// The program saves its counts every few minutes.
    private static let delay = Duration.seconds(900)

    public init(_ traffic: TwoWayTraffic, since: WallTime, until: WallTime) {
        self.traffic = traffic
        self.since = since
        self.until = until
    }

    /// The part of the time between two moments that the record does not cover.
    func partMissing(from start: WallTime, to end: WallTime) -> Double {
        guard start < end else { return 0 }
        let last = until + Self.delay >= end ? end : until
        return 1 - max(.zero, last - max(since, start)) / (end - start)
    }
}
