import Catalogue
import Membership
import Overlay
import Primitives
import Routing

// How many copies of a file the present members can hold.

extension NodeSnapshot {
    /// A member that has been dead for longer than this is not listed among the members without a copy. It can still
    /// take copies if it returns.
    private static let longestAbsence = Duration.seconds(3600)
    /// The maximum length of the list of members without a copy.
    private static let namedLimit = 32

    /// The number of present members, including this node. Members that are dead, banned or have left do not count.
    var presentCount: Int { 1 + overlay.membership.members.count(where: \.isPresent) }

    /// How many of the wanted copies the present members can hold.
    /// - Parameter present: the value of `presentCount`.
    func possibleReplicas(of posting: Posting, among present: Int) -> Int {
        let holders =
            switch posting.audience {
            case .network: present - (isPresent(posting.publisher) ? 1 : 0)
            case .named(let nodes): nodes.count { $0 != posting.publisher && isPresent($0) }
            }
        return min(holders, Int(posting.replicas))
    }

    /// The members without a complete copy. Nil if enough of them can take the missing copies.
    func withoutCopy(_ route: FileRoute) -> [MemberWithoutCopyView]? {
        let posting = route.posting
        let complete = Set(route.holders.filter(\.isComplete).map(\.id))
        let filling = Set(route.holders.filter { !$0.isComplete }.map(\.id))
        let isSourceUnreached = isUnreached && route.own == .complete && !complete.contains(where: isPresent)
        let delay = overlay.catalogue.delay(ofCopying: posting.file)
        var others = overlay.membership.members.filter { member in
            posting.audience.permits(member.id) && member.id != posting.publisher && !complete.contains(member.id)
                && isAwaited(member)
        }.map { member in
            var view =
                filling.contains(member.id)
                ? MemberWithoutCopyView(node: name(of: member.id), state: .receiving)
                : view(of: member, without: posting, delay)
            if isSourceUnreached, view.state == .waiting, view.obstacle == nil { view.obstacle = .sourceUnreached }
            return view
        }
        if posting.publisher != facts.id, posting.audience.permits(facts.id), route.own != .complete {
            let state = route.own == .none ? MemberWithoutCopyView.State.waiting : .receiving
            others.insert(MemberWithoutCopyView(node: name(of: facts.id), state: state), at: 0)
        }
        let able = others.filter(\.canFinish)
        guard able.count < Int(posting.replicas) - replicas(route) else { return nil }
        return Array((able + others.filter { !$0.canFinish }).prefix(Self.namedLimit))
    }

    /// Whether other members failed to connect to this node during its reachability check.
    private var isUnreached: Bool { facts.troubles.contains { $0.kind == .portBlocked } }

    private func isPresent(_ node: NodeID) -> Bool { node == facts.id || overlay.membership[node]?.isPresent == true }

    private func isAwaited(_ member: Member) -> Bool {
        switch member.condition {
        case .alive, .suspect: true
        case .dead: facts.now - member.conditionSince < Self.longestAbsence
        case .left, .banned: false
        }
    }

    /// Says why a member has no copy. Only members that answer and have enough allowance and disk space are asked to
    /// take one. If the member meets these conditions but has refused the file, this gives the member's reason.
    private func view(of member: Member, without posting: Posting, _ delay: CopyDelay?) -> MemberWithoutCopyView {
        var view = MemberWithoutCopyView(node: name(of: member.id), state: .waiting)
        let route = overlay.routingNode(member.id)
        let status = member.status?.value
        if !member.isPresent || member.hasStopped {
            view.state = .away
        } else if route?.isOutdated == true {
            view.obstacle = .outdated
        } else if posting.publisher == facts.id, facts.troubles.contains(where: { $0.kind == .requests }) {
            // The member may even have a copy that this node cannot learn of.
            view.obstacle = .sourceRequests
        } else if let status, status.remaining.byteCount < posting.length {
            view.state = .noAllowance
        } else if let status, status.freeDisk.byteCount < posting.length {
            view.state = .noDisk
        } else if overlay.declinesRequests(member.id) {
            view.obstacle = .requests
        } else if route?.isSilent == true || route?.isUnreached == true {
            (view.state, view.obstacle) = (.away, .unreached)
        } else if let delay {
            view.obstacle = delay == .unread ? .unread : .unpayable
        } else {
            switch overlay.catalogue.refusal(of: posting.file, by: member.id) {
            case .policy: view.obstacle = .declined
            case .publisherShare:
                // A member also says this to trackers after this node has refused it a first copy.
                if !overlay.catalogue.offersFirstCopy(of: posting.file) { view.obstacle = .publisherShare }
            case .noAllowance: view.state = .noAllowance
            case .noDisk: view.state = .noDisk
            // These reasons are temporary or say nothing about the member.
            case .held, .notPermitted, .busy, .malformed, .notTracker, .unable, nil: break
            }
        }
        return view
    }
}

extension MemberWithoutCopyView {
    /// Whether the member could have a complete copy soon.
    public var canFinish: Bool { obstacle == nil && (state == .waiting || state == .receiving) }
}
