public import Primitives

/// Why a statement was not accepted.
public enum VerificationError: Error, Hashable, Sendable {
    /// The signer's certificate was never seen here.
    case unknownSigner(SignerID)
    case badSignature(SignerID)
    /// A node's contact card or certificate belongs to another network. The value is that network's founder.
    case otherNetwork(NodeID)
    /// The node's certificate is missing, belongs to another node, or does not lead to the founder.
    case uncertified(NodeID)
    /// A card with an endpoint that cannot belong to a single host, for example a multicast address or port 0.
    case unusableEndpoint(NodeID)
    /// The given issuer has reached its limit of certificates (`StatementVerifier.issuerLimit`).
    case issuerLimit(NodeID)
}

extension VerificationError {
    /// Whether the statement could become valid once another certificate is known.
    var mayBecomeValid: Bool {
        switch self {
        case .unknownSigner, .uncertified: true
        case .badSignature, .otherNetwork, .unusableEndpoint, .issuerLimit: false
        }
    }
}

extension VerificationError: CustomStringConvertible {
    public var description: String {
        switch self {
        case .unknownSigner(.node(let id)): "node \(id) is not known to belong to this network"
        case .unknownSigner(.member(let id)): "no member with the short id \(id) is known"
        case .badSignature(.node(let id)): "the signature is not that of node \(id)"
        case .badSignature(.member(let id)): "the signature is not that of member \(id)"
        case .otherNetwork(let founder): "the card belongs to the network founded by \(founder)"
        case .uncertified(let id): "node \(id) has no certificate that leads to this network's founder"
        case .unusableEndpoint(let id): "the card of node \(id) names an address or a port that no host can have"
        case .issuerLimit(let id): "node \(id) has already admitted \(StatementVerifier.issuerLimit) members, its limit"
        }
    }
}
