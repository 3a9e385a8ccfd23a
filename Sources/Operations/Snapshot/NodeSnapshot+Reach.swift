import Membership
import Overlay
import Primitives
import Routing

extension NodeSnapshot {
    /// Nil if there is nothing to say.
    var reach: ReachView? {
        var view = ReachView(cannotServe: gaps(of: facts.id) ?? [])
        for member in overlay.membership.members where member.isPresent {
            if let gaps = gaps(of: member.id) {
                view.members.append(.init(node: name(of: member.id), cannotServe: gaps))
            }
            if overlay.readers(sentTo: member.id)?.standing == .failing { view.failingAt.append(name(of: member.id)) }
            guard let more = readers(sentTo: member.id) else { continue }
            let sum = view.readers ?? SentReadersView()
            view.readers = SentReadersView(
                sent: sum.sent + more.sent, arrived: sum.arrived + more.arrived, finished: sum.finished + more.finished)
        }
        for node in facts.support.supporters.map(\.node) {
            if let gaps = gaps(of: node.id) { view.members.append(.init(node: node, cannotServe: gaps)) }
        }
        view.failingFrom = overlay.membersWithFailingReaders(at: facts.now).map(name(of:))
        return view == ReachView() ? nil : view
    }

    /// Those of a member count only if this node lacks them: other readers never get as far as a redirect.
    func gaps(of node: NodeID) -> [ReaderGap]? {
        let gaps = (facts.gaps[node] ?? []).filter { node == facts.id || facts.gaps[facts.id]?.contains($0) != true }
        return gaps.isEmpty ? nil : gaps
    }

    func readers(sentTo member: NodeID) -> SentReadersView? {
        guard let readers = overlay.readers(sentTo: member), readers.sent > 0, let counts = readers.counts else {
            return nil
        }
        return SentReadersView(sent: readers.sent, arrived: counts.arrived, finished: counts.finished)
    }
}
