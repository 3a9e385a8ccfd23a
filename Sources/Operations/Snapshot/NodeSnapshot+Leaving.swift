import Catalogue
import Membership
import Overlay
import Primitives

extension NodeSnapshot {
    public func leaving() -> LeavingView {
        LeavingView(overlay.catalogue.handover ?? HandoverProgress(left: 0, of: 0))
    }

    /// Throws if this node cannot leave its network, or if no member could take over the copies that it holds for
    /// others. A founder that never had other members has nothing to leave. If the network ever had other members, the
    /// founder must leave before it can join another network. The founder then gets a new identity, because its old ID
    /// identifies the old network.
    func checkCanLeave(handingOver: Bool = true) throws(AdminError) {
        let others = overlay.membership.members
        guard facts.network == facts.id, !others.contains(where: \.isPresent) else { return }
        guard facts.history.hadMembers || !others.isEmpty else {
            throw AdminError(
                .conflict,
                "This node is alone in a network of its own, so there is nothing to leave; it may join another.")
        }
        guard handingOver, overlay.catalogue.heldForOthers > .zero else { return }
        guard others.contains(where: { $0.condition != .left && $0.condition != .banned }) else {
            throw AdminError(
                .conflict,
                "All other members have left, so none can take over the copies that this node holds for others; type "
                    + "`\(program) leave --now` to leave without handing them over.")
        }
        throw AdminError(
            .conflict,
            "No other member answers, so none can take over the copies that this node holds for others; wait for one, "
                + "or type `\(program) leave --now` to leave without handing them over.")
    }
}
