internal import Primitives

/// The requests for other members' tables after a start. A table is all the news that a node has about members. This
/// node asks one member after the other.
struct StartupTableRequests: Equatable, Sendable {
    var due: Instant
    var asked: [NodeID]
}

extension MembershipProtocol {
    /// Starts to ask members for their tables: statuses are not kept over a restart, and new members may have joined.
    mutating func beginIntroduction(at now: Instant, _ effects: inout Effects) {
        introduction = table.members.isEmpty ? nil : StartupTableRequests(due: now, asked: [])
    }

    mutating func continueIntroduction(at now: Instant, _ effects: inout Effects) {
        guard var introduction, introduction.due <= now else { return }
        // Present members are asked first. If there are none, a dead member is asked, since it may have come back too.
        let members = table.members
        let unasked = members.indices.filter {
            members.belongs($0) && !introduction.asked.contains(members.id($0))
        }
        let present = unasked.filter { members.isPresent($0) }
        let isEnough = introduction.asked.count >= settings.introductions
        if isEnough, members.indices.contains(where: { members.heard($0) != nil }) {
            self.introduction = nil
        } else if let index = (present.isEmpty ? unasked : present).randomElement(using: &generator) {
            let id = members.id(index)
            introduction.asked.append(id)
            introduction.due = now + (isEnough ? max(settings.introductionWait, pulse) : settings.introductionWait)
            self.introduction = introduction
            effects.append(.introduce(to: id))
        } else {
            // No member answered, perhaps because this node started before its network interface was ready. All members
            // are asked again later. Lost members are tried less often.
            let isAlone = introduction.asked.allSatisfy { isLost($0, at: now) }
            self.introduction = isAlone ? nil : StartupTableRequests(due: now + deadProbeInterval, asked: [])
        }
    }

    /// Sends this node's card over HTTP if this node has never heard from the member. The member may lack the key that
    /// it needs to read this node's datagrams.
    mutating func introduceIfUnknown(_ index: Int, _ effects: inout Effects) {
        guard table.members.heard(index) == nil, !table[link: index].isIntroduced else { return }
        table[link: index].isIntroduced = true
        effects.append(.introduce(to: table.members.id(index), wantsTable: introduction != nil))
    }
}
