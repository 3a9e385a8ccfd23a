internal import Primitives

/// Keeps the tree of invites, and counts failure votes by its branches. So a member gains no votes by inviting
/// identities of its own.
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

    /// Whether the votes are independent, rather than from one member with several identities. They count as
    /// independent if they come from different branches, or if this node has voted too. In a network with few branches,
    /// each node therefore checks by itself whether the subject answers.
    func areIndependent(_ voters: [Member], against subject: Member) -> Bool {
        guard !invitations.isFlat, !voters.contains(where: { $0.id == own.id }) else { return true }
        let branches = Set(voters.compactMap { invitations.branch(of: $0.id, seenFrom: subject.id) })
        return branches.count >= min(settings.quorum, voters.count)
    }

    /// Finds a stored vote that the new vote can replace, and returns the stored vote's issuer. A vote can be replaced
    /// if its branch is unknown or has voted more than once. Returns nil unless the new vote is this node's own, or
    /// comes from a branch without a vote. This keeps one branch from crowding out the others.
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
