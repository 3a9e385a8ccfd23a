internal import Catalogue
internal import Membership
internal import Overlay
@_spi(Verification) internal import Primitives

/// Makes nodes join and leave, and compares their member tables with the real state of the nodes.
extension VirtualNetwork {
    /// Creates a node on the inviter's side of a partition and gives it the inviter's member table.
    @discardableResult
    mutating func join(through inviter: Int, share: ByteCount = .gigabytes(1)) -> Int {
        // The inviter certifies the new node. But if the founder has certified all other nodes, the founder does.
        let index = create(share: share, invitedBy: nodes.contains { $0.machine.invitedBy != 0 } ? inviter : 0)
        nodes[index].side = nodes[inviter].side
        nodes[index].inviter = inviter
        start(index)
        return index
    }

    /// Makes a node join the network if it knows no members. A node that crashed before its first member table was
    /// durable has to join again. On a real node, the operator would repeat the join. If the inviter is down, the node
    /// joins through another node.
    mutating func admitIfAlone(_ index: Int) {
        guard let inviter = nodes[index].inviter, nodes[index].process?.overlay.membership.members.isEmpty == true
        else {
            return
        }
        let hosts = [inviter] + nodes.indices.filter { $0 != index && nodes[$0].side == nodes[index].side }
        guard let host = hosts.first(where: { nodes[$0].isUp }),
            let table = nodes[host].process?.overlay.membership.news
        else { return }
        let card = nodes[index].card
        deliver(.admitted(card, table.map { Verified(checked: $0) }), to: currentRun(of: index))
    }

    /// Makes a node leave. It has five seconds to hand over its files, then announces its departure, and stops a second
    /// later.
    mutating func leave(_ index: Int) {
        deliver(.file(.leave(by: now + .seconds(5))), to: currentRun(of: index))
        run(for: .seconds(60)) { $0.nodes[index].process?.hasLeft ?? true }
        run(for: .seconds(1))
        crash(index)
        nodes[index].hasLeft = true
    }

    /// The condition that the member tables of all running nodes should show for a node.
    private func expected(of index: Int) -> Condition {
        if nodes[index].isUp { return .alive }
        return nodes[index].hasLeft ? .left : .dead
    }

    /// The first wrong entry in any member table; nil if all entries are right. The tables should list running nodes as
    /// alive, with their current card and status. They should list departed nodes as left, and crashed nodes as dead.
    var disagreement: String? {
        for (observer, node) in nodes.enumerated() {
            guard let membership = node.process?.overlay.membership else { continue }
            for (index, other) in nodes.enumerated() where index != observer {
                guard let seen = membership[other.id] else { return "\(observer) does not know \(index)" }
                guard seen.condition == expected(of: index) else {
                    return "\(observer) sees \(index) \(seen.condition), not \(expected(of: index))"
                }
                guard let own = other.process?.overlay.membership.own else { continue }
                guard seen.card == own.card else { return "\(observer) has an old card of \(index)" }
                guard seen.status == own.status else { return "\(observer) has an old status of \(index)" }
            }
        }
        return nil
    }
}
