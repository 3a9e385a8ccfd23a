public import Primitives

/// Limits how many revoked keys are remembered. A revocation is never forgotten, since the revoked key would then be
/// valid again. So at the limit, new revocations are refused, and a key can then be excluded only by a ban.
extension MembershipProtocol {
    /// The limit for the number of revoked keys in the network.
    static let revokedKeyLimit = 1_024
    /// The limit for the number of revoked keys in one branch. Here, a branch is a member that the founder has invited,
    /// with all nodes that have joined through that member. A member can create many identities, but cannot use up the
    /// room of other branches.
    static let revokedKeysPerBranch = 128

    /// Whether the limits leave room for a revocation of this key, so that members would keep it.
    public func hasRoom(toRevoke node: NodeID) -> Bool {
        let revoked = rules.revokedKeys
        guard !revoked.contains(node), revoked.count >= Self.revokedKeysPerBranch else { return true }
        guard revoked.count < Self.revokedKeyLimit else { return false }
        let branch = firstInvitee(above: node)
        return revoked.count { firstInvitee(above: $0) == branch } < Self.revokedKeysPerBranch
    }

    /// False for a revocation beyond the limits, true for all other statements.
    func hasRoom(for statement: NetworkStatement) -> Bool {
        statement.revocation.map { hasRoom(toRevoke: $0.node) } ?? true
    }

    /// Follows the chain of invites up from `node`, and returns the node that the founder has invited; nil if the known
    /// certificates do not lead to one.
    private func firstInvitee(above node: NodeID) -> NodeID? {
        var invited = node
        for _ in 0..<rules.limits.inviters {
            guard let issuer = certificate(of: invited)?.issuer else { return nil }
            if issuer == rules.founder { return invited }
            invited = issuer
        }
        return nil
    }
}
