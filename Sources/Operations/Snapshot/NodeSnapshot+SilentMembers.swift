import Membership
import Overlay
import Primitives

// Members that do not answer. A silent member's condition can change, even to alive, although the member still does not
// answer. The views show the member as silent until it answers. Meanwhile, the time shown for the start of its silence
// does not change.

extension NodeSnapshot {
    /// The maximum length of the list of silent members.
    private static let namedLimit = 32
    /// When a member's URL stops answering, the views wait this long before they say that only its HTTP fails.
    /// Meanwhile, this node can notice whether the member has stopped completely. The wait ends early if a datagram
    /// arrives from the member.
    private static let patience = Duration.seconds(30)

    var silentMembers: [SilentMemberView]? {
        let silent = overlay.membership.members.compactMap(view(ofSilent:))
        // Members that answer datagrams have no `since`, and come last.
        let sorted = silent.sorted { ($0.since?.milliseconds ?? .max) < ($1.since?.milliseconds ?? .max) }
        return silent.isEmpty ? nil : Array(sorted.prefix(Self.namedLimit))
    }

    var isCutOff: Bool {
        let neighbours = overlay.membership.neighbours.compactMap { overlay.membership[$0] }
        return neighbours.allSatisfy { $0.silentSince != nil } && neighbours.contains { !$0.hasStopped }
    }

    private func view(ofSilent member: Member) -> SilentMemberView? {
        if let since = silentSince(member) {
            return SilentMemberView(
                node: name(of: member.id), since: since, hasStopped: member.hasStopped ? true : nil,
                isLost: overlay.membership.isLost(member.id, at: facts.now) ? true : nil)
        }
        guard let silence = silenceOverHTTP(member) else { return nil }
        return SilentMemberView(
            node: name(of: member.id), answersDatagrams: true, leadsElsewhere: silence.leadsElsewhere ? true : nil)
    }

    func silentSince(_ member: Member) -> WallTime? {
        guard member.condition != .banned else { return nil }
        return member.silentSince.map { facts.wallClock + ($0 - facts.now) }
    }

    /// Since when the member's URL has not answered, although the member answers datagrams. Nil for all other members.
    func silenceOverHTTP(_ member: Member) -> UnansweredURL? {
        guard answers(member), let silence = overlay.urlSilence(of: member.id) else { return nil }
        let isHeard = member.heard.map { $0 > silence.since } ?? false
        return isHeard || silence.leadsElsewhere || facts.refusals[member.id.short] != nil
            || facts.now - silence.since >= Self.patience ? silence : nil
    }

    /// Whether the member answers, as far as this node knows. A member that has announced its shutdown counts as not
    /// answering, even if no node has noticed its absence yet.
    func answers(_ member: Member) -> Bool { member.condition == .alive && member.silentSince == nil }

    func condition(of member: Member) -> Condition {
        member.condition == .alive && !answers(member) ? .suspect : member.condition
    }
}
