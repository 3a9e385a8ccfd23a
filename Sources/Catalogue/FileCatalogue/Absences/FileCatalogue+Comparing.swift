import OrderedCollections
import Primitives

/// After one of two members has been away, they compare their files, and tell each other of those that differ.
extension FileCatalogue {
    /// Called when a known member is back, or has restarted.
    mutating func compareAfterAbsence(of member: NodeID) {
        let mayHaveMissedWithdrawal = withdrawals.formerHolders.remove(member) != nil
        guard holderLists.areKept || mayHaveMissedWithdrawal else { return }
        compare(with: member, asksBack: true, replacesAnnouncing: holderLists.areKept)
    }

    /// A comparison that is under way begins again.
    mutating func compare(with member: NodeID, asksBack: Bool = false, replacesAnnouncing: Bool = false) {
        guard members.isAlive(member), member != own else { return }
        let earlier = comparisons[member]
        if let call = earlier?.call { _ = calls.end(call) }
        comparisons[member] = FileComparison(
            asksBack: asksBack || earlier?.asksBack == true,
            replacesAnnouncing: replacesAnnouncing || earlier?.replacesAnnouncing == true)
        timers.addOnce(.compare, at: now)
    }

    /// Asks one question at most, since each may take a pass over all files.
    mutating func continueComparing() {
        guard comparisons.values.count(where: { $0.call != nil }) < limits.comparisons,
            let member = comparisons.first(where: { $1.call == nil && $1.restsUntil <= now && canCompare(with: $0) })?
                .key
        else { return }
        timers.addOnce(.compare, at: now + Constants.urgentPause)
        let (entries, salt) = (files.entries, generator.next())
        guard let question = comparisons[member]?.question(to: member, about: entries, salt: salt) else {
            return endComparison(with: member, .complete)
        }
        let id = call(.compare(question), .compare, to: member)
        comparisons[member]?.call = id
    }

    mutating func compared(with member: NodeID, _ answer: CatalogueAnswer?) {
        guard var comparison = comparisons[member] else { return }
        timers.addOnce(.compare, at: now)
        comparison.call = nil
        if case .differing(let ranges)? = answer {
            for file in comparison.narrow(to: ranges) { noteDifference(in: file, with: member) }
            deliver(to: member)
            comparisons[member] = comparison
            if comparison.isFinished { endComparison(with: member, .complete) }
        } else if answer == .declined(.busy), comparison.busyAnswers < Constants.busyComparisonTries {
            // Going on without the member would cost an announcement of every file.
            let longest = Constants.longestConfirmationPause
            comparison.restsUntil =
                now + pause(Constants.firstPause, afterFailures: comparison.busyAnswers, longest: longest)
            comparison.noteBusy()
            comparisons[member] = comparison
            timers.add(.compare, at: comparison.restsUntil)
        } else {
            comparison.restsUntil =
                now
                + pause(Constants.firstPause, afterFailures: comparison.failures, longest: Constants.longestDelivery)
            comparison.fail()
            comparisons[member] = comparison
            timers.add(.compare, at: comparison.restsUntil)
            if comparison.failures == Constants.comparisonTries { stopAwaiting(member, .unanswered) }
        }
    }

    mutating func endComparison(with member: NodeID, _ outcome: Resumption.Outcome) {
        guard let ended = comparisons.removeValue(forKey: member) else { return }
        if let call = ended.call { _ = calls.end(call) }
        timers.addOnce(.compare, at: now)
        stopAwaiting(member, outcome)
    }

    mutating func differences(in question: FileRanges, of asker: NodeID) -> CatalogueAnswer {
        // A member that counts as dead would not be told of what changes after the answer.
        guard members.isAlive(asker), canCompare(with: asker) else { return .declined(.busy) }
        if question.asksBack {
            compare(with: asker)
            // Otherwise the two would make each other begin again for ever.
            comparisons[asker]?.asksBack = false
        }
        return .differing(FileComparison.answer(question, of: asker, about: files.entries))
    }

    /// Whether this node knows which files it has in common with the member.
    private func canCompare(with member: NodeID) -> Bool {
        clock.isRunning && resumption?.stage != .reading && sweeps[.liveness(of: member)] == nil
    }

    private mutating func noteDifference(in file: FileID, with member: NodeID) {
        guard resumption == nil else { return resumption?.noteDifference(in: file, with: member) ?? () }
        guard let entry = files[file], entry.revalidation == nil else { return }
        // The member corrects what is wrong about its own copy, and answers a withdrawn posting with the withdrawal.
        let isUsual = entry.holding != nil && entry.postings.count == 1
        enqueue(file, for: member, isUsual ? .holders([own, member].sorted()) : .everything)
    }
}
