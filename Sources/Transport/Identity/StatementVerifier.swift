public import Membership
@_spi(Verification) public import Primitives
internal import Synchronization

/// Knows the members of this node's network and their keys. All signatures of statements are verified here.
///
/// A node belongs to the network if it is the founder, or if a member has signed its certificate. Certificates have no
/// expiry date. A certificate is kept when its node's card is forgotten, so that statements of a departed publisher can
/// still be verified. All servers and clients of a node share one verifier. Its lock is never held while a signature is
/// verified.
public final class StatementVerifier: Sendable {
    /// The most certificates remembered: twice the number of members in the largest network. See `CertificateStore`.
    public static let limit = 20_000
    /// The most members that a node other than the founder may admit.
    public static let issuerLimit = 1_000

    private let state: Mutex<StatementVerifierState>

    public init(founder: NodeID) {
        state = Mutex(StatementVerifierState(founder: founder))
    }

    /// Forgets all cards and certificates, and begins anew with this founder. Call this when the node changes to
    /// another network.
    public func enter(network founder: NodeID) {
        state.withLock { $0 = StatementVerifierState(founder: founder) }
    }

    /// The founder, whose NodeID also identifies the network.
    public var founder: NodeID { state.withLock(\.founder) }

    /// Stores the latest card of a member or of this node. The card's keys and addresses are used from now on.
    public func learn(_ card: Verified<ContactCard>) {
        state.withLock {
            // Ignores a card of another network. It may arrive just after this node has changed networks.
            guard card.value.network == $0.founder else { return }
            $0.store.members.insert(card.value.nodeID)
            if let certificate = card.value.certificate { _ = $0.admit(certificate) }
            $0.cards[card.value.nodeID] = card.value
        }
    }

    /// Spares the check of a statement that this node has signed, for when members send it back.
    public func noteSigned(_ verified: Verified<some Statement>) {
        guard case .node(let signer) = verified.value.signer else { return }
        let digest = SignatureCache.digest(of: verified.value.signedBytes, verified.value.signature, by: signer)
        state.withLock { $0.seen.insert(digest) }
    }

    /// Notes that a node is no longer in the member table. Its certificate may now be removed to make room.
    public func noteForgotten(_ id: NodeID) { state.withLock { _ = $0.store.members.remove(id) } }

    /// Whether the members would accept a certificate for `node` that `issuer` has signed.
    public func mayCertify(_ node: NodeID, by issuer: NodeID) -> Bool {
        state.withLock { $0.isAdmitted(node) || $0.store.hasRoom(forInviteeOf: issuer) }
    }

    /// Takes certificates in any order, and remembers those that are valid and lead to the founder.
    public func learn(_ certificates: [MembershipCertificate]) {
        _ = failures(among: certificates.prefix(Self.limit).map { [$0] }, stoppingAtFirst: false)
    }

    public func card(of id: NodeID) -> ContactCard? { state.withLock { $0.cards[id] } }

    /// The addresses on the cards of the members that are not banned, in no order.
    public var memberAddresses: [IPAddress] {
        state.withLock { state in
            state.cards.values.lazy.filter { [bans = state.bans] in bans[$0.nodeID] == nil }.flatMap(\.endpoints).map(
                \.address)
        }
    }

    /// The admitted node with this short id.
    public func nodeID(of id: ShortID) -> NodeID? { state.withLock { $0.store.names[id] } }

    /// Whether the node with this id is the founder or has a certificate that was verified here.
    public func isAdmitted(_ id: NodeID) -> Bool { state.withLock { $0.isAdmitted(id) } }

    /// Replaces the list of nodes that are banned from the network. Their statements are still verified, because other
    /// members pass them on, but their requests and datagrams are refused.
    public func ban(_ nodes: [BannedNode]) {
        let bans = Dictionary(nodes.map { ($0.node, $0.ban) }) { first, _ in first }
        state.withLock { $0.bans = bans }
    }

    /// The ban that this node enforces against the given node; nil if there is none.
    public func ban(of id: NodeID) -> Ban? { state.withLock { $0.bans[id] } }

    /// All stored certificates, sorted by subject. A newcomer needs them to verify statements of departed members.
    public var certificates: [MembershipCertificate] {
        state.withLock { $0.store.certificates.values.sorted { $0.subject < $1.subject } }
    }

    public var hasCertificates: Bool { state.withLock { !$0.store.certificates.isEmpty } }

    /// How many statements `verifying` and `verifyPartially` have dropped so far.
    public var rejections: Int { state.withLock(\.rejections) }

    /// Returns the value if each statement in it has a valid signature of a member. Otherwise throws.
    ///
    /// A statement may depend on another one in the same value. A status depends on its node's card, and a card depends
    /// on the card of the member that issued its certificate. The order of the statements does not matter.
    public func verify<Value: StatementContainer>(_ value: Value) throws(VerificationError) -> Verified<Value> {
        if let failure = failures(among: value.statements.map { [$0] }, stoppingAtFirst: true).first {
            throw failure.error
        }
        return Verified(checked: value)
    }

    /// Returns the valid entries of a table of member news, in their order. The others are dropped and counted, so that
    /// one statement of an unknown node does not invalidate a table with thousands of entries.
    public func verifying(_ table: [MemberNews]) -> [Verified<MemberNews>] {
        let failed = Set(failures(among: table.map(\.statements), stoppingAtFirst: false).map(\.index))
        if !failed.isEmpty { state.withLock { $0.rejections &+= failed.count } }
        return table.indices.filter { !failed.contains($0) }.map { Verified(checked: table[$0]) }
    }

    /// Returns the value without its invalid statements, and adds their number to `rejections`. Throws if the value
    /// cannot do without one of them.
    public func verifyPartially<Value: PartiallyVerifiable>(_ value: Value) throws(VerificationError) -> Verified<Value>
    {
        let failed = Set(failures(among: value.statements.map { [$0] }, stoppingAtFirst: false).map(\.index))
        guard !failed.isEmpty else { return Verified(checked: value) }
        state.withLock { $0.rejections &+= failed.count }
        return try verify(value.keeping { !failed.contains($0) })
    }

    /// The most passes over a table of statements. Several passes can be needed, since an entry can depend on a later
    /// one. The limit bounds the work that a peer can cause by ordering the entries badly. In the worst order, each
    /// pass verifies only one more certificate of each chain that leads to the founder. The rest of a longer chain is
    /// verified when another table arrives.
    private static let passLimit = 32

    /// Returns the entries that are not valid. Tries an entry again if it may depend on another one of the table.
    private func failures(
        among entries: [[any Statement]], stoppingAtFirst: Bool
    ) -> [(index: Int, error: VerificationError)] {
        var failures: [(index: Int, error: VerificationError)] = []
        var pending = Array(entries.indices)
        for pass in 1...Self.passLimit {
            var waiting: [(index: Int, error: VerificationError)] = []
            for index in pending {
                do throws(VerificationError) {
                    for statement in entries[index] { try check(statement) }
                } catch {
                    guard error.mayBecomeValid else {
                        failures.append((index, error))
                        if stoppingAtFirst { return failures }
                        continue
                    }
                    waiting.append((index, error))
                }
            }
            if waiting.isEmpty || waiting.count == pending.count || pass == Self.passLimit { return failures + waiting }
            pending = waiting.map(\.index)
        }
        return failures
    }

    private func check(_ statement: some Statement) throws(VerificationError) {
        if let card = statement as? ContactCard {
            try checkAdmission(of: card)
            // The endpoints are checked here and not while decoding. Otherwise an older card with an unusable endpoint
            // would make the stored data unreadable.
            guard card.endpoints.allSatisfy(\.isUnicast) else { throw .unusableEndpoint(card.nodeID) }
        } else if let certificate = statement as? MembershipCertificate {
            return try check(certificate)
        }
        let signer: NodeID? = state.withLock {
            switch statement.signer {
            case .node(let id): $0.isAdmitted(id) ? id : nil
            case .member(let id): $0.store.names[id]
            }
        }
        guard let signer else { throw .unknownSigner(statement.signer) }
        try checkSignature(of: statement, by: signer)
    }

    private func checkAdmission(of card: ContactCard) throws(VerificationError) {
        let founder = founder
        guard card.network == founder else { throw .otherNetwork(card.network) }
        guard card.nodeID != founder else { return }
        guard let certificate = card.certificate, certificate.subject == card.nodeID else {
            throw .uncertified(card.nodeID)
        }
        try check(certificate)
    }

    private func check(_ certificate: MembershipCertificate) throws(VerificationError) {
        let issuerBelongs = try state.withLock { state throws(VerificationError) in
            guard certificate.network == state.founder else { throw .otherNetwork(certificate.network) }
            return state.isAdmitted(certificate.issuer)
        }
        guard issuerBelongs, certificate.subject != certificate.issuer else {
            throw .uncertified(certificate.subject)
        }
        try checkSignature(of: certificate, by: certificate.issuer)
        guard state.withLock({ $0.admit(certificate) }) else { throw .issuerLimit(certificate.issuer) }
    }

    private func checkSignature(of statement: some Statement, by signer: NodeID) throws(VerificationError) {
        let bytes = statement.signedBytes
        let digest = SignatureCache.digest(of: bytes, statement.signature, by: signer)
        guard !state.withLock({ $0.seen.contains(digest) }) else { return }
        guard statement.signature.isValid(for: bytes, by: signer) else { throw .badSignature(statement.signer) }
        state.withLock { $0.seen.insert(digest) }
    }
}

/// The data of a `StatementVerifier`, behind its lock.
private struct StatementVerifierState {
    var store: CertificateStore
    var cards: [NodeID: ContactCard] = [:]
    var bans: [NodeID: Ban] = [:]
    var seen = SignatureCache()
    var rejections = 0

    init(founder: NodeID) { store = CertificateStore(founder: founder) }

    var founder: NodeID { store.founder }

    func isAdmitted(_ id: NodeID) -> Bool { store.isAdmitted(id) }

    /// Remembers a certificate with a valid signature. Returns false if its issuer has reached its limit.
    mutating func admit(_ certificate: MembershipCertificate) -> Bool {
        guard let removed = store.admit(certificate) else { return false }
        for node in removed { cards[node] = nil }
        return true
    }
}
