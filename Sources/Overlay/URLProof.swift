public import Membership
public import Primitives

/// A node's signed statement that it answers at a URL. Another node requests the statement at that URL, with a random
/// number that the signature covers. The proof shows that the URL leads to the node. Without the proof, a node could
/// put the URL of a third party on its card, and other nodes would send their clients there.
public struct URLProof: Statement {
    public static let context = "potluck address proof 1"

    public var node: NodeID
    /// A random number that the asker draws for each request.
    public var nonce: Bytes32
    /// The node's URL, as on its card.
    public var url: String
    public var signature: Signature

    public init(node: NodeID, nonce: Bytes32, url: String, signature: Signature = .none) {
        self.node = node
        self.nonce = nonce
        self.url = url
        self.signature = signature
    }

    public var signer: SignerID { .node(node) }

    public func encodeBody(into writer: inout WireWriter) {
        writer.write(node)
        writer.write(nonce)
        writer.write(url)
    }

    public init(from reader: inout WireReader) throws(WireError) {
        self.init(
            node: try reader.nodeID(), nonce: try reader.bytes32(),
            url: try reader.text(limit: ContactCard.urlLimit, what: "the URL of a node"),
            signature: try reader.signature())
    }
}

/// The result of calling a node back at the addresses on its card.
public struct DialBackResult: Hashable, Sendable {
    public enum Outcome: UInt8, CaseIterable, Hashable, Sendable {
        /// The node itself answered.
        case answered = 0
        /// No answer arrived.
        case silent = 1
        /// Another node or server answered.
        case someoneElse = 2
        /// Not tried: the node that calls back cannot reach this kind of address, or has no allowance now.
        case untried = 3
        /// A server answered that it is too busy for questions. It is unknown whether that server is the called node.
        case busy = 4
    }

    public struct EndpointResult: Hashable, Sendable {
        public var endpoint: Endpoint
        public var outcome: Outcome

        public init(_ endpoint: Endpoint, _ outcome: Outcome) {
            self.endpoint = endpoint
            self.outcome = outcome
        }
    }

    /// The result over HTTP.
    public var url: Outcome
    /// The result by datagram, for each endpoint of the card.
    public var endpoints: [EndpointResult]
    /// The asker's card as the asked node knows it, if that card is newer than the one in the request. Either another
    /// node uses the asker's key, or the asker has lost its data. No address was called in this case.
    public var newer: ContactCard?

    /// The most endpoints in a result: as many as a card can contain.
    public static let endpointLimit = 2

    public init(url: Outcome, endpoints: [EndpointResult], newer: ContactCard? = nil) {
        self.url = url
        self.endpoints = endpoints
        self.newer = newer
    }
}

extension DialBackResult: WireCodable {
    public func encode(into writer: inout WireWriter) {
        writer.write(url.rawValue)
        writer.write(list: endpoints)
        writer.write(optional: newer)
    }

    public init(from reader: inout WireReader) throws(WireError) {
        url = try reader.outcome()
        endpoints = try reader.list(limit: Self.endpointLimit, what: "the endpoints of a node")
        newer = try reader.optional()
    }
}

extension DialBackResult.EndpointResult: WireCodable {
    public func encode(into writer: inout WireWriter) {
        writer.write(endpoint)
        writer.write(outcome.rawValue)
    }

    public init(from reader: inout WireReader) throws(WireError) {
        self.init(try reader.value(), try reader.outcome())
    }
}

extension WireReader {
    fileprivate mutating func outcome() throws(WireError) -> DialBackResult.Outcome {
        guard let outcome = DialBackResult.Outcome(rawValue: try uint8()) else {
            throw .malformed("an outcome of an unknown kind")
        }
        return outcome
    }
}
