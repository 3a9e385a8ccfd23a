public import Primitives

/// Keys that have revoked themselves, and the nodes that are excluded with them.
///
/// A revocation needs no approval by the founder or a deputy. So every member applies it, even a member whose operator
/// follows no bans. A thief who has stolen a key can sign its revocation too. So if a key names two successors, both
/// are excluded until the founder or a deputy confirms one of them with a pardon.
extension NetworkRules {
    /// The most revocations that are kept for one key. Two revocations are enough to prove that the key's successor is
    /// disputed. Further ones are ignored, and none is ever replaced: otherwise a thief could make all members write to
    /// their disks again and again.
    static let revocationsPerKey = 2

    public func isRevoked(_ node: NodeID) -> Bool { revokedKeys.contains(node) }

    /// The revocations that this key has signed, in ascending order of their successors.
    public func revocations(of node: NodeID) -> [KeyRevocation] {
        isRevoked(node) ? statements.compactMap(\.value.revocation).filter { $0.node == node } : []
    }

    /// The revocations that name this node as the successor.
    public func revocations(naming successor: NodeID) -> [KeyRevocation] {
        revokedKeys.isEmpty ? [] : statements(about: successor).compactMap(\.value.revocation)
    }

    /// Whether the certificate's subject is the successor that the issuer has named in a revocation.
    func isSuccession(_ admission: MembershipCertificate) -> Bool {
        revocations(naming: admission.subject).contains { $0.node == admission.issuer }
    }

    /// Whether the revocation is valid, and adds something to the known ones. The founder's key identifies the network,
    /// so it can neither be revoked nor be the successor of another key.
    func accepts(_ revocation: KeyRevocation) -> Bool {
        guard Set([revocation.node, revocation.successor, founder]).count == 3 else { return false }
        let known = revocations(of: revocation.node)
        return known.count < Self.revocationsPerKey && !known.contains { $0.successor == revocation.successor }
    }

    /// Returns `banned` plus all revoked keys and the `members` that a revocation excludes, in ascending order.
    /// - Parameter certificate: returns the certificate of a member or a former one; nil if it is not known.
    func addingRevoked(
        to banned: [BannedNode], among members: [NodeID], certificate: (NodeID) -> MembershipCertificate?
    ) -> [BannedNode] {
        guard !revokedKeys.isEmpty else { return banned }
        let revoked = RevokedKeys(self, certificate)
        let nodes = revokedKeys.union(members).subtracting(banned.map(\.node) + [own])
        return (banned + nodes.compactMap { revoked.exclusion(of: $0, certificate) }).sorted { $0.node < $1.node }
    }

    /// The revocation that makes other members exclude this node; nil if there is none.
    func ownRevocation(certificate: (NodeID) -> MembershipCertificate?) -> BannedNode? {
        revokedKeys.isEmpty ? nil : RevokedKeys(self, certificate).exclusion(of: own, certificate)
    }
}

extension Ban {
    /// Whether this ban stands for a `KeyRevocation` in the list of banned nodes. Such a ban is not signed, and is
    /// never passed on. Members accept no signed ban of a node against itself.
    public var isRevocation: Bool { subject == issuer }
}

/// The revocations by key, for fast look-ups.
private struct RevokedKeys {
    private let revocations: [NodeID: [KeyRevocation]]
    /// The deputies, and the nodes whose bans the founder or a deputy has lifted.
    private let confirmed: Set<NodeID>
    /// A time for each revoked key. Certificates that the key issued after this time have no effect.
    private var cutoffs: [NodeID: WallTime]
    private let inviterLimit: Int

    init(_ rules: NetworkRules, _ certificate: (NodeID) -> MembershipCertificate?) {
        let deputies = rules.deputies
        let pardons = rules.statements.compactMap(\.value.ban).filter { ban in
            ban.isLifted && (ban.issuer == rules.founder || deputies.contains(ban.issuer))
        }
        revocations = Dictionary(grouping: rules.statements.compactMap(\.value.revocation), by: \.node)
        confirmed = Set(deputies + pardons.map(\.subject))
        cutoffs = revocations.compactMapValues { $0.map(\.at).min() }
        inviterLimit = rules.limits.inviters
        // A thief may backdate a revocation, to exclude the members that the key's owner invited. These members are
        // accepted again when the owner's successor is confirmed: the cutoff then moves to the time of the successor's
        // certificate, which is later than their certificates.
        for admission in confirmed.compactMap(certificate) {
            guard let cutoff = cutoffs[admission.issuer] else { continue }
            cutoffs[admission.issuer] = max(cutoff, admission.issuedAt)
        }
    }

    func exclusion(of node: NodeID, _ certificate: (NodeID) -> MembershipCertificate?) -> BannedNode? {
        if revocations[node] != nil { return exclusion(of: node, by: node, "its key was revoked") }
        // The node, its inviter, and so on. If one of these nodes is confirmed, the nodes that it has invited count as
        // confirmed too.
        var invited = node
        for _ in 0..<inviterLimit {
            guard !confirmed.contains(invited), let admission = certificate(invited) else { return nil }
            let key = admission.issuer
            if let signed = revocations[key], let cutoff = cutoffs[key] {
                if signed.contains(where: { $0.successor == invited }) {
                    if signed.count > 1 { return exclusion(of: node, by: key, "a revoked key has two successors") }
                } else if admission.issuedAt > cutoff {
                    return exclusion(of: node, by: key, "it was admitted with a revoked key")
                }
            }
            invited = key
        }
        return nil
    }

    private func exclusion(of node: NodeID, by key: NodeID, _ reason: String) -> BannedNode {
        guard let first = revocations[key]?.min(by: { $0.at < $1.at }),
            let ban = Ban(subject: key, issuer: key, network: first.network, sequence: 0, at: first.at, reason: reason)
        else { preconditionFailure("a revoked key has a revocation, and the reasons are short") }
        return BannedNode(node: node, ban: ban)
    }
}
