internal import Membership
internal import Primitives

/// The verified certificates of a network: one for each node that was admitted, including former members.
///
/// The store always has room for a newcomer. When it is full, it removes certificates from the largest branch of the
/// tree of invites. So a member that certifies countless identities displaces only certificates of its own branch.
struct CertificateStore {
    struct Limits {
        /// The most certificates in the store.
        var total = StatementVerifier.limit
        /// The most certificates signed by one issuer; the founder has no such limit. At the limit, the store removes
        /// the issuer's oldest certificate that no member needs. If there is none, the new certificate is refused.
        var perIssuer = StatementVerifier.issuerLimit

        /// How many certificates a full store removes. Choosing them takes long, so many are removed at once.
        var batch: Int { max(1, total / 16) }
    }

    let founder: NodeID
    private let limits: Limits
    /// The certificates by subject. The subject is the node that a certificate admits.
    private(set) var certificates: [NodeID: MembershipCertificate] = [:]
    /// Maps each short ID to an admitted node. If two nodes have the same short ID, the one admitted first keeps it.
    private(set) var names: [ShortID: NodeID]
    /// The nodes in the member table. Their certificates and those of their inviters are removed last.
    var members: Set<NodeID> = []
    /// The subjects of each issuer's certificates, in the order in which they were added.
    private var invited: [NodeID: [NodeID]] = [:]

    init(founder: NodeID, limits: Limits = Limits()) {
        self.founder = founder
        self.limits = limits
        names = [founder.short: founder]
    }

    func isAdmitted(_ id: NodeID) -> Bool { id == founder || certificates[id] != nil }

    /// Whether a further certificate of this issuer would be added.
    func hasRoom(forInviteeOf issuer: NodeID) -> Bool { !isAtLimit(issuer) || unneededInvitee(of: issuer) != nil }

    /// Adds a certificate with a valid signature, unless its subject is admitted already.
    /// - Returns: the nodes whose certificates were removed to make room; nil if the issuer has reached its limit.
    mutating func admit(_ certificate: MembershipCertificate) -> [NodeID]? {
        let (subject, issuer) = (certificate.subject, certificate.issuer)
        guard !isAdmitted(subject) else { return [] }
        var removed: [NodeID] = []
        if isAtLimit(issuer) {
            guard let unneeded = unneededInvitee(of: issuer) else { return nil }
            removed = [unneeded]
        }
        certificates[subject] = certificate
        invited[issuer, default: []].append(subject)
        if names[subject.short] == nil { names[subject.short] = subject }
        if removed.isEmpty, certificates.count > limits.total { removed = expendable(sparing: subject) }
        remove(removed)
        return removed
    }

    private func isAtLimit(_ issuer: NodeID) -> Bool {
        issuer != founder && invited[issuer]?.count ?? 0 >= limits.perIssuer
    }

    private func unneededInvitee(of issuer: NodeID) -> NodeID? {
        invited[issuer]?.first { !members.contains($0) && invited[$0] == nil }
    }

    private mutating func remove(_ nodes: [NodeID]) {
        let issuers = Set(nodes.compactMap { certificates.removeValue(forKey: $0)?.issuer })
        for node in nodes where names[node.short] == node { names[node.short] = nil }
        for issuer in issuers {
            let rest = invited[issuer]?.filter { certificates[$0] != nil } ?? []
            invited[issuer] = rest.isEmpty ? nil : rest
        }
    }

    // MARK: A full store

    /// The nodes to remove: a batch from the largest branch, each listed before its inviter. Members and their inviters
    /// are spared if there are enough other nodes for a batch.
    private func expendable(sparing newcomer: NodeID) -> [NodeID] {
        // A newcomer with a very long chain of inviters is not spared, since this chain may have filled the store.
        let chain = withInviters([newcomer])
        let recent = chain.count <= limits.batch ? chain : []
        let needed = withInviters(members).union(recent)
        let spared = certificates.count - needed.count >= limits.batch ? needed : recent
        let roots = invited.keys.filter { certificates[$0] == nil }.sorted()
        var sizes: [NodeID: Int] = [:]
        for node in descendants(of: roots).reversed() {
            sizes[node, default: 0] += spared.contains(node) ? 0 : 1
            if let issuer = certificates[node]?.issuer { sizes[issuer, default: 0] += sizes[node, default: 0] }
        }
        // Descends to the smallest branch that still has enough removable nodes for a batch.
        var heads = roots
        while let largest = heads.max(by: { sizes[$0, default: 0] < sizes[$1, default: 0] }),
            sizes[largest, default: 0] > limits.batch
        {
            heads = invited[largest] ?? []
        }
        return Array(descendants(of: heads).reversed().lazy.filter { !spared.contains($0) }.prefix(limits.batch))
            .filter { certificates[$0] != nil }
    }

    /// These nodes and all nodes that they invited, directly or through others, in breadth-first order. Within a level,
    /// each issuer's oldest invitee comes last.
    private func descendants(of heads: [NodeID]) -> [NodeID] {
        var (nodes, next) = (Array(heads.reversed()), 0)
        while next < nodes.count {
            nodes += (invited[nodes[next]] ?? []).reversed()
            next += 1
        }
        return nodes
    }

    private func withInviters(_ nodes: Set<NodeID>) -> Set<NodeID> {
        var all: Set<NodeID> = []
        for var node in nodes {
            while let certificate = certificates[node], all.insert(node).inserted { node = certificate.issuer }
        }
        return all
    }
}
