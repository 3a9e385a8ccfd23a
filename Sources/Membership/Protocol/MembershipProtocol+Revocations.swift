public import Primitives

/// Limits how many revoked keys are remembered. A revocation is never forgotten, since its key would be valid again. So
/// further ones are refused at the limit, and their keys can only be banned.
extension MembershipProtocol {
    /// The most revoked keys in the network.
    static let revokedKeyLimit = 1_024
    /// The most revoked keys among a member that the founder has invited and all nodes that have joined through it. One
    /// member can make many identities, but they cannot use up the room of the others.
    static let revokedKeysPerBranch = 128

    /// Whether members keep a revocation of this key.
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

    /// The node or inviter of it that the founder has invited; nil if the known certificates do not lead to one.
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
