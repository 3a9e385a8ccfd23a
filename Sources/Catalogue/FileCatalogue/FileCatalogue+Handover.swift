internal import DequeModule
internal import Primitives

/// Before this node leaves the network, other members copy the files that it holds.
extension FileCatalogue {
    struct Leaving: Sendable {
        enum Stage: Sendable {
            /// Other members copy this node's files, until this time at the latest.
            case handingOver(until: Instant)
            /// This node tells the trackers that it no longer holds files. It leaves at this time at the latest.
            case sayingGoodbye(until: Instant)
            /// This node counts the files that no other member has.
            case counting
            case gone
        }

        var stage: Stage
        /// The number of complete files that this node held when it began to leave.
        var files = 0
        /// The files that did not have enough other holders when last checked. The next one to check comes first.
        var left: Deque<FileID> = []
        var successors: [NodeID: Successor] = [:]
        var alone = HandoverProgress.Alone(count: 0, own: 0, ownFiles: [])
    }

    /// A member that says it has some of the same files as this node. It counts as their holder only once it has
    /// answered, because a dead member still seems alive for some seconds.
    struct Successor: Sendable {
        var heard: Instant?
        var asked: Instant
    }

    mutating func leave(by deadline: Instant) {
        guard leaving == nil, clock.isRunning else { return }
        leaving = Leaving(stage: .handingOver(until: deadline))
        sweep(.leave)
        timers.add(.leave, at: now)
    }

    mutating func beginHandover(of file: FileID) {
        // Incomplete copies are given up at once, because no other node relies on them.
        guard let entry = files[file], let holding = entry.holding else { return abandon(file) }
        guard holding.isComplete else {
            // What is left of a damaged file that was posted here may exist nowhere else.
            if !holding.isOwn { giveUp(file) }
            return
        }
        leaving?.files += 1
        leaving?.left.append(file)
        if entry.revalidation == nil { announce(file) }
    }

    mutating func goOnLeaving() {
        guard !isCatchingUp else { return timers.add(.leave, at: now + Constants.leavingPause) }
        switch leaving?.stage {
        case .handingOver(let deadline):
            checkHandover()
            if now < deadline, notHandedOver > 0 || isSendingWithdrawals || !areSuccessorsThere() {
                timers.add(.leave, at: min(deadline, now + Constants.leavingPause))
            } else {
                sayGoodbye()
            }
        case .sayingGoodbye(let deadline):
            if now < deadline, outboxes.values.contains(where: { $0.isSending() }) {
                timers.add(.leave, at: min(deadline, now + Constants.leavingPause))
            } else {
                leaving?.stage = .counting
                sweep(.filesLeftAlone)
                goOnLeaving()
            }
        case .counting:
            leaving?.stage = .gone
            turn.actions.append(.left)
        case .gone, nil: break
        }
    }

    /// Members that keep failing are not waited for.
    private var isSendingWithdrawals: Bool {
        withdrawals.count > 0
            && (withdrawals.unsaved.count > 0
                || outboxes.values.contains { $0.isSending(within: Constants.confirmationTries) })
    }

    private mutating func sayGoodbye() {
        let holdsNothing = files.ownCount == 0 && files.occupied.isEmpty
        leaving?.stage = .sayingGoodbye(until: now + Constants.goodbyePatience)
        sweep(.goodbye)
        // This node leaves when its outboxes are empty. But announcements enter the outboxes only after they are
        // signed, so the first check is delayed.
        timers.add(.leave, at: holdsNothing ? now : now + Constants.leavingPause)
    }

    /// A copy of another publisher's file is deleted if another member has taken it over. The other copies stay on this
    /// disk, in case the node comes back.
    mutating func endHandover(of file: FileID) {
        leaving?.stage = .sayingGoodbye(until: now + Constants.goodbyePatience)
        if files[file]?.holding?.isOwn == false, isHandedOver(file) { giveUp(file) } else { announce(file) }
    }

    /// Counts a file of which no other member has a complete copy. Copies that other members took over are already
    /// deleted. Files posted here stay on this node's disk. Such a file may have no other holder, because its posting
    /// may forbid other holders or ask for no copies.
    mutating func countIfAlone(_ file: FileID) {
        guard let entry = files[file], let isOwn = entry.holding?.isOwn else { return }
        let isElsewhere = successors(to: entry).contains { successor in
            let isDoubted = leaving?.successors[successor].map { $0.heard == nil } ?? false
            return isBelieved(successor, of: entry) && !isDoubted
        }
        if !isElsewhere { leaving?.alone.add(file, isOwn: isOwn) }
    }

    /// The number of complete files that do not have enough other holders yet.
    var notHandedOver: Int { leaving?.left.count ?? 0 }

    /// Checks some of the remaining files. Checking all at once would take too long, because each check may iterate
    /// over all members. A file that has been handed over is checked again only when the handover ends, or if a
    /// successor stops answering.
    private mutating func checkHandover() {
        let count = Constants.leavingLooks * (hasManyFiles ? max(1, min(32, 1_000 / members.count)) : 1)
        guard let looked = leaving.map({ Array($0.left.prefix(count)) }) else { return }
        for file in looked {
            for successor in files[file].map({ successors(to: $0) }) ?? [] where !isThere(successor) { ask(successor) }
        }
        let unfinished = looked.filter { files[$0]?.holding != nil && !isHandedOver($0) }
        leaving?.left.removeFirst(looked.count)
        leaving?.left += unfinished
    }

    /// Whether enough other members have the complete file: as many as the posting asks for, or all members that are
    /// able to hold it. A file that was not posted here needs at least one other holder.
    private func isHandedOver(_ file: FileID) -> Bool {
        // Other members cannot copy a blocked file from this node.
        guard let entry = files[file], !rules.isBlocked(file), let posting = mainPosting(entry)?.value else {
            return true
        }
        let named = successors(to: entry)
        let whole = named.filter { isBelieved($0, of: entry) && isThere($0) }
        guard entry.holding?.isOwn == true || !whole.isEmpty else { return false }
        let holders = whole.filter { !entry.isPublisher($0) && isPermitted($0, entry) }
        guard holders.count < Int(posting.replicas) else { return true }
        return !members.contains { member in
            member.id != own && member.remaining >= posting.length && member.freeDisk >= posting.length
                && members.isAlive(member.id) && !entry.isPublisher(member.id)
                && posting.audience.permits(member.id) && !named.contains(member.id)
                && !misbehaviourLog.isDistrusted(member.id) && !isExcluded(member.id)
        }
    }

    // MARK: Successors

    /// The other live members that say they have the complete file.
    private func successors(to entry: FileEntry) -> [NodeID] {
        entry.holders.lazy.map { ($0.state, $0.holder) }
            .filter { $0 == .complete && $1 != own && members.isAlive($1) }.map(\.1)
    }

    private func isThere(_ successor: NodeID) -> Bool { leaving?.successors[successor]?.heard != nil }

    /// Sends an empty announcement to check whether the member answers.
    private mutating func ask(_ successor: NodeID) {
        if let asked = leaving?.successors[successor]?.asked, now - asked < Constants.successorTrust { return }
        leaving?.successors[successor, default: Successor(asked: now)].asked = now
        call(.announce([], []), .presence, to: successor)
    }

    /// Whether all answers from successors are recent. If a successor's last answer is old, the successor is asked
    /// again.
    private mutating func areSuccessorsThere() -> Bool {
        let doubted = (leaving?.successors ?? [:]).filter {
            $0.value.heard.map { now - $0 >= Constants.successorTrust } ?? false
        }
        for successor in doubted.keys.sorted() { ask(successor) }
        return doubted.isEmpty
    }

    /// Notes whether a member answered. If a successor has stopped answering, all files are checked again.
    mutating func noteSuccessor(_ id: NodeID, isThere: Bool) {
        guard let successor = leaving?.successors[id] else { return }
        leaving?.successors[id]?.heard = isThere ? now : nil
        guard !isThere, successor.heard != nil, case .handingOver? = leaving?.stage else { return }
        let held = files.marked(.stored)
        leaving?.left = Deque(held)
    }
}
