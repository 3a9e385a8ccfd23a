import Membership
import Primitives

/// Remembers which condition was last reported to the operator for each member, so that each change is reported once. A
/// member that is not listed was last reported as present.
struct ReportedMemberConditions: Sendable {
    private var absent: [NodeID: Condition] = [:]
    /// Members that joined the network before this node did, and that this node has not found alive yet.
    private var older: Set<NodeID> = []

    /// The notice to report now, if any. A member that is only suspected of having failed is not reported yet.
    mutating func notice(of member: Member, isNew: Bool) -> Notice? {
        let id = member.id
        let name = member.card.value.name
        switch member.condition {
        case .alive:
            let wasAbsent = absent.removeValue(forKey: id) != nil
            let isOlder = older.remove(id) != nil
            if isNew, !isOlder { return .memberJoined(id, name: name) }
            return wasAbsent ? .memberReturned(id, name: name) : nil
        case .suspect:
            return nil
        case .dead:
            return absent.updateValue(.dead, forKey: id) == .dead ? nil : .memberDied(id, name: name)
        case .left:
            return absent.updateValue(.left, forKey: id) == .left ? nil : .memberLeft(id, name: name)
        case .banned:
            return absent.updateValue(.banned, forKey: id) == .banned ? nil : .memberBanned(id, name: name)
        }
    }

    /// Called when this node has joined a network. The members in `table` were there before, so they are not reported
    /// as new.
    mutating func expect(_ table: [Verified<MemberNews>]) {
        for case .card(let card) in table.lazy.map(\.value) { older.insert(card.nodeID) }
    }

    mutating func forget(_ id: NodeID) {
        absent[id] = nil
        older.remove(id)
    }
}
