public import Membership
@_spi(Verification) public import Primitives

/// The data that a node receives when it is admitted to a network. Store all of it in one transaction.
public struct AcceptedJoin: Hashable, Sendable {
    public let networkKey: Bytes32
    /// This node's own certificate.
    public let certificate: MembershipCertificate
    /// Verified certificates of members whose cards are not in `table`.
    public let certificates: [Verified<MembershipCertificate>]
    public let table: [Verified<MemberNews>]
    /// The address from which this node's request reached the issuer.
    public let seenAs: IPAddress?

    public var founder: NodeID { certificate.network }
    /// The member that admitted this node.
    public var issuer: NodeID { certificate.issuer }
}

extension AcceptedJoin {
    /// Checks that the answer is for this node, and that the node's new certificate leads to the founder. If `inviter`
    /// or `network` is given, the certificate must name that issuer or network.
    init(
        _ answer: JoinAnswer, for identity: Identity, inviter: NodeID?, network: NodeID?
    ) throws(JoinFailure) {
        let own = answer.certificate
        guard answer.newcomer == identity.nodeID, own.subject == identity.nodeID, own.issuer != own.subject else {
            throw .untrusted("it is meant for another node")
        }
        guard own.issuer == inviter ?? own.issuer, own.network == network ?? own.network else {
            throw .untrusted("it does not come from the inviter, or is for a different network")
        }
        guard answer.signature.isValid(for: answer.signedBytes, by: own.issuer) else {
            throw .untrusted("its signature is not valid")
        }
        let statementVerifier = StatementVerifier(founder: own.network)
        // To verify a certificate, the verifier needs the issuer's certificate too. The two may be in different parts
        // of the answer, so all certificates are passed in one call.
        let onCards = answer.table.compactMap { news -> MembershipCertificate? in
            guard case .card(let card) = news else { return nil }
            return card.certificate
        }
        statementVerifier.learn(answer.certificates + onCards + [own])
        let table = statementVerifier.verifying(answer.table)
        guard statementVerifier.isAdmitted(identity.nodeID) else {
            throw .untrusted("its certificate does not lead to the network's founder")
        }
        guard let networkKey = answer.sealedKey.open(by: identity, for: own) else {
            throw .untrusted("the network key cannot be opened")
        }
        self.networkKey = networkKey
        certificate = own
        // Keeps only the certificates that the verifier has accepted: at most one for each node.
        let proven = Set(statementVerifier.certificates)
        certificates = answer.certificates.filter(proven.contains).map { Verified(checked: $0) }
        self.table = table
        seenAs = answer.seenAs
    }
}

/// Why a node could not join a network.
public enum JoinFailure: Error, Hashable, Sendable {
    case expired
    /// This node has used up the part of its allowance that is for traffic between nodes.
    case unaffordable
    case unreachable(String, HTTPClientError)
    /// The HTTP status, and the sentence with which the other node explains the refusal. The sentence is nil if the
    /// response did not come from a Potluck node.
    case refused(status: Int, String?)
    case malformed(WireError)
    case untrusted(String)
}

extension JoinFailure: CustomStringConvertible {
    public var description: String {
        switch self {
        case .expired:
            "the invite has expired; ask for a new one, unless `date` shows that this machine's clock is wrong"
        case .unaffordable: "this node's allowance for requests to other nodes is used up; try again in the next period"
        case .unreachable(let url, let error):
            "\(url) cannot be reached (\(error)); check the address, and that a node runs there"
        case .refused(_, let sentence?):
            // In quotes, so that another node's text is not mistaken for this node's own message.
            "the other node says “\(sentence.hasSuffix(".") ? String(sentence.dropLast()) : sentence)”"
        case .refused(let status, nil):
            "that server is not a Potluck node, or runs another version (status \(status)); check the address"
        case .malformed(let error):
            "that server is not a Potluck node, or runs another version (\(error)); check the address"
        case .untrusted(let reason): "the answer cannot be trusted: \(reason); ask another member of that network"
        }
    }
}
