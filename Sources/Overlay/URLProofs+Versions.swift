import Primitives

/// Finds out which members are outdated: their version of Potluck is older than 0.5.0, so it does not enforce all rules
/// of the network. Such a member gets no readers and no copies. It is still called, so that it learns of withdrawals.
///
/// Cards have no version of the software. A node states its version with its proof, except for 0.5.0 and outdated ones.
/// These two differ in whether they know a certain request. The proof lasts until that request has ended, so nothing is
/// sent to an outdated member meanwhile. The finding holds for one card, since a member signs a new one at each start.
extension URLProofs {
    func isOutdated(_ id: NodeID) -> Bool { !findings.isEmpty && findings[id]?.isOutdated == true }

    /// Whether the member is known to have 0.5.0, or an older version.
    func statesNoVersion(_ id: NodeID) -> Bool { findings[id] != nil }

    /// Called when a member has answered with a proof that states no version.
    /// - Returns: whether it has to be asked for its version before the proof ends.
    mutating func beginVersionQuestion(to id: NodeID) -> Bool {
        guard let entry = entries[id], entry.isUnderWay, findings[id] == nil else { return false }
        entries[id]?.questionedCard = entry.version
        pending.removeAll { $0.id == id }
        return true
    }

    /// Only the refusal of the request as unknown makes a member outdated. After any other failure, it is asked again
    /// with its next proof.
    /// - Returns: false if the member has restarted since the question, so that the answer says nothing about it.
    mutating func endVersionQuestion(to id: NodeID, _ failure: CallFailure?) -> Bool {
        guard let entry = entries[id], entry.questionedCard == entry.version else { return false }
        if failure == nil || failure == .olderNode { findings[id] = (entry.version, isOutdated: failure != nil) }
        return true
    }
}
