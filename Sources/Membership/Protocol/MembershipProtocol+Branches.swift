internal import Primitives

/// Keeps the tree of invites, and counts failure votes by its branches. So the identities of one member have one vote.
extension MembershipProtocol {
    // MARK: The tree

    mutating func noteInviter(on certificate: MembershipCertificate?) {
        guard let certificate else { return }
        invitations.note(inviter: certificate.issuer, of: certificate.subject)
        if certificate.issuer != invitations.founder, self.certificate(of: certificate.issuer) == nil {
            invitations.note(inviter: nil, of: certificate.issuer)
        }
    }

    // MARK: Votes

    /// Whether one member cannot have signed these votes with identities of its own. The votes must come from different
    /// branches, or this node must have voted too. In a network with few branches, each node therefore checks by itself
    /// whether the subject answers.
    func areIndependent(_ voters: [Member], against subject: Member) -> Bool {
        guard !invitations.isFlat, !voters.contains(where: { $0.id == own.id }) else { return true }
        let branches = Set(voters.compactMap { invitations.branch(of: $0.id, seenFrom: subject.id) })
        return branches.count >= min(settings.quorum, voters.count)
    }

    /// The issuer of a held vote that adds no branch, if the new vote adds one or is this node's own. The new vote
    /// takes its place, so that the votes of one branch cannot keep out all others.
    func redundantVoter(beside vote: FailureVote, against subject: Member) -> ShortID? {
        func branch(_ voter: ShortID) -> NodeID? {
            table.member(voter).flatMap { invitations.branch(of: $0.id, seenFrom: subject.id) }
        }
        let held = subject.votes.map { (voter: $0.value.issuer, branch: branch($0.value.issuer)) }
        let addsBranch = branch(vote.issuer).map { new in !held.contains { $0.branch == new } } ?? false
        guard addsBranch || vote.issuer == own.id.short else { return nil }
        let redundant = held.first { one in
            one.voter != own.id.short && (one.branch == nil || held.count { $0.branch == one.branch } > 1)
        }
        return redundant?.voter
    }
}
