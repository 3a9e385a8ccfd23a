public import Membership
@_spi(Verification) public import Primitives

/// How a member admits newcomers. The caller stores the invites and decides whether one is still valid. Between `check`
/// and `answer`, the caller must redeem the invite of the request in one atomic step, so that no invite is used more
/// often than allowed.
public enum JoinAdmission {
    /// Decodes a join request and checks everything except whether its invite is still valid.
    /// - Parameters:
    ///   - refusesPrivate: whether to refuse newcomers that give a private address.
    ///   - seenAs: the address that the request came from.
    public static func check(
        _ body: [UInt8], signedBy signer: NodeID, own: NodeID, isOpen: Bool, refusesPrivate: Bool = false,
        seenAs: IPAddress? = nil
    ) throws(JoinRefusal) -> JoinRequest {
        let request: JoinRequest
        do throws(WireError) {
            request = try JoinRequest(wireBytes: body)
        } catch {
            throw .malformed(error)
        }
        guard request.newcomer == signer else { throw .anotherSigner }
        guard request.newcomer != own else { throw .itself }
        if let proof = request.proof {
            guard proof.holds(newcomer: request.newcomer, agreementKey: request.agreementKey, inviter: own) else {
                throw .badProof
            }
        } else if !isOpen {
            throw .inviteNeeded
        }
        // This is checked before the invite is redeemed, so that a refused newcomer does not lose a use of the invite.
        if refusesPrivate, let endpoint = request.reachedAt.first(where: \.address.isPrivate) {
            throw .privateAddress(endpoint, seenAs: seenAs.flatMap { $0.isPrivate ? nil : $0 })
        }
        return request
    }

    /// The answer that makes the newcomer a member.
    public static func answer(
        _ request: JoinRequest, by identity: Identity, network: NodeID, networkKey: Bytes32, table: [MemberNews],
        certificates: [MembershipCertificate], seenAs: IPAddress?, at now: WallTime
    ) throws(JoinRefusal) -> Verified<JoinAnswer> {
        let draft = MembershipCertificate(
            subject: request.newcomer, issuer: identity.nodeID, network: network, issuedAt: now)
        let certificate = identity.sign(draft).value
        guard let sealedKey = SealedNetworkKey(networkKey, for: certificate, agreementKey: request.agreementKey) else {
            throw .badAgreementKey
        }
        var carded: Set<NodeID> = [request.newcomer]
        for case .card(let card) in table { carded.insert(card.nodeID) }
        return identity.sign(
            JoinAnswer(
                newcomer: request.newcomer, certificate: certificate, sealedKey: sealedKey,
                certificates: certificates.filter { !carded.contains($0.subject) }, table: table, seenAs: seenAs))
    }
}

/// Why a join request is refused.
public enum JoinRefusal: Error, Hashable, Sendable {
    case malformed(WireError)
    case anotherSigner
    case itself
    case badProof
    case inviteNeeded
    /// The invite is expired, used up or revoked, or was not made here. Thrown by the caller, which stores the invites.
    case inviteVoid
    /// The operator does not let newcomers join through this node. Thrown by the caller, which knows the settings.
    case notHere
    /// This node has already admitted as many members as one node may admit. Thrown by the caller, which knows the
    /// certificates.
    case issuerLimit
    case badAgreementKey
    /// The newcomer gives a private address, which members outside its local network cannot reach.
    case privateAddress(Endpoint, seenAs: IPAddress?)

    /// The HTTP status of the response.
    public var status: Int {
        switch self {
        case .malformed, .itself, .badAgreementKey: 400
        case .anotherSigner, .badProof, .inviteNeeded, .inviteVoid, .notHere, .issuerLimit, .privateAddress:
            403
        }
    }
}

extension JoinRefusal: CustomStringConvertible {
    /// One sentence that says what to do. It is the body of the response, and the newcomer's operator reads it.
    public var description: String {
        switch self {
        case .malformed(let error):
            "The join request cannot be read (\(error)); update the older of the two nodes."
        case .anotherSigner: "The join request is not signed by the node that it names; sign it again."
        case .itself: "A node cannot join itself; give the address of another node."
        case .badProof: "The invite is not valid for this node; ask for a new one."
        case .inviteNeeded: "This network needs an invite; ask one of its members to run `\(program) invite`."
        case .inviteVoid: "The invite has expired, was used up, was revoked, or was not made here; ask for a new one."
        case .notHere: "This node admits no newcomers; ask another member of the network for an invite."
        case .issuerLimit:
            "This node has admitted \(StatementVerifier.issuerLimit) members, its limit; ask another one for an invite."
        case .badAgreementKey:
            "The join request contains an unusable agreement key; join with a new identity."
        case .privateAddress(let endpoint, let seenAs):
            "Members cannot reach the newcomer at its private address \(endpoint.address); "
                + Self.advice(onURL: seenAs.map { "http://\(Endpoint(address: $0, port: endpoint.port))" })
        }
    }

    /// - Parameter url: a URL at which members may be able to reach the newcomer.
    private static func advice(onURL url: String?) -> String {
        let url = url ?? "http://<name or address>:8080"
        return "start it with --url \(url), or write “url: \(url)” into its node.yaml, start it again, and join then."
    }
}
