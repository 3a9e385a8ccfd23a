import Indexes
import Library
import Membership
import Primitives
import Transport

/// Looks after the indexes that this node holds for others.
struct HeldIndexes: Sendable {
    /// A forgotten member's vault is removed when it has not changed for this long. While its node runs, it changes daily.
    private static let memory = Duration.seconds(400 * 86_400)

    let context: IndexContext
    let moves: MoveDesk

    func maintain(among membership: MembershipProtocol) async {
        context.followLosses()
        let others = context.versions.values.filter { $0.current.key.publisher != context.own }
        await context.remove(Set(others.filter { isObsolete($0, membership) }.map(\.current.key)))
        context.sender.forgetAll { membership[$0] == nil }
        // The copy in service would not otherwise learn of a fork. It asks when it is offered its own vault.
        for fork in others.compactMap(\.forks.last) {
            guard let member = membership[fork.key.publisher], member.isPresent else { continue }
            _ = context.sender.deliver(fork, to: member.card.value)
        }
    }

    /// The names of a banned member stay, since its ban may be lifted.
    private func isObsolete(_ versions: KeptVersions, _ membership: MembershipProtocol) -> Bool {
        let key = versions.current.key
        let (member, isAdmitted) = (membership[key.publisher], context.statementVerifier.isAdmitted(key.publisher))
        if member?.condition == .left { return true }
        guard key.kind == .vault else { return !isAdmitted }
        let isOld =
            member == nil && versions.heads.allSatisfy { context.library.checkedTimes().known - $0.time > Self.memory }
        // A dead node cannot follow its network into another one, and needs its vault most.
        return isOld || membership.rules.isRevoked(key.publisher) || !isAdmitted && !moves.hasMoved
    }
}
