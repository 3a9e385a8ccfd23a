import Primitives

extension Bill {
    /// Why the count cannot be right.
    public enum Doubt: Equatable, Sendable {
        /// No card leads to the provider.
        case noCard
        /// The owner has named these cards, but they do not exist.
        case missing([String])
        /// The node's own traffic leaves through a card that the owner has not named.
        case elsewhere(card: String)
        /// Counters have started again while the node was not reading them, so the traffic of this time is missing.
        case gaps(Duration)
    }

    /// Shorter gaps are usual when a machine restarts.
    private static let longGaps = Duration.seconds(3600)
    /// Less could be messages of other programs.
    private static let leastElsewhere = ByteCount.megabytes(10)

    /// Valid after an update with a reading.
    public var doubt: Doubt? {
        let (metered, present) = (machine.meteredCards, machine.cards.filter(\.isPresent))
        let missing = machine.metered.names.filter { name in !present.contains { $0.name == name } }
        if !missing.isEmpty { return .missing(missing) }
        guard machine.isRead else { return .noCard }
        // The node can count nearly twice as much as leaves the machine, behind a web server or after crashes.
        let unexplained = spent - machine.carried.all.sent - machine.counted.all.sent * 2
        let suspects = present.filter { !metered.contains($0) && $0.counted.all.sent > unexplained / 2 }
        if unexplained > Self.leastElsewhere, let card = suspects.first { return .elsewhere(card: card.name) }
        return machine.gaps >= Self.longGaps ? .gaps(machine.gaps) : nil
    }
}
