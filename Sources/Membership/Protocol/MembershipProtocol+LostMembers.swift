public import Primitives

/// Forgets members that have been absent for long. A node that has lost half of its network may itself be the one that is
/// cut off, so it keeps a few of them, and goes on trying their last addresses. In any split, at least one side does so.
extension MembershipProtocol {
    /// Whether this node keeps a dead member only in order to find its network again.
    public func isLost(_ member: NodeID, at now: Instant) -> Bool {
        table.index(of: member).map { isLost($0, at: now) } ?? false
    }

    func isLost(_ index: Int, at now: Instant) -> Bool {
        table.members.condition(index) == .dead && hasBeenGoneForLong(index, at: now) && !hasMajority
    }

    /// - Returns: the lost members that are kept.
    mutating func forgetLongGone(at now: Instant, _ effects: inout Effects) -> [NodeID] {
        let gone = table.members.indices.filter { hasBeenGoneForLong($0, at: now) }
        guard !gone.isEmpty else { return [] }
        let dead = hasMajority ? [] : gone.filter { table.members.condition($0) == .dead }.map { table.members[$0] }
        // Neighbours keep the same ones, so that their tables agree.
        let kept = dead.sorted { ($0.card.value.version, $0.id) > ($1.card.value.version, $1.id) }
            .prefix(settings.lostLimit).map(\.id)
        for index in gone.reversed() where !kept.contains(table.members.id(index)) { forget(index, &effects) }
        return kept
    }

    /// The member may have forgotten this node, so it gets this node's card, and is asked for its table.
    mutating func search(among lost: [NodeID], at now: Instant, _ effects: inout Effects) {
        guard lostProbeDue ?? now <= now, let member = lost.randomElement(using: &generator) else { return }
        lostProbeDue = now + settings.lostProbeSpacing
        effects.append(.introduce(to: member))
        effects.append(.send(Envelope(.probe(number: nextNumber())), to: member))
    }

    /// Whether this node and the present members are more than half of all that have not left and are not banned.
    private var hasMajority: Bool {
        2 * (table.members.presentCount + 1) > table.members.indices.count(where: table.members.belongs) + 1
    }

    /// Whether the member has been absent for too long. The time is counted from when this node noticed the absence, or
    /// from the date of the member's last statement. The date is needed because a restart makes this node forget when
    /// it noticed the absence. Also, this node might never notice the death of a banned member.
    private func hasBeenGoneForLong(_ index: Int, at now: Instant) -> Bool {
        guard !table.members.isPresent(index) else { return false }
        let member = table.members[index]
        let newestVersion = WallTime(milliseconds: Int64(clamping: member.newestVersion))
        return !member.liveness.isPresent && now - member.conditionSince >= settings.deadKept
            || wallTime(at: now) - newestVersion >= settings.deadKept + settings.statusAge
    }
}
