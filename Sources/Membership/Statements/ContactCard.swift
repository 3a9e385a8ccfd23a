public import Primitives

/// A node's signed contact data, which rarely changes.
public struct ContactCard: Statement {
    public static let context = "potluck card 1"
    /// The largest card in wire form, with certificate and signature. Two cards fit into a datagram.
    public static let byteLimit = 512
    public static let nameLimit = 64
    public static let urlLimit = 200
    public static let endpointLimit = 2

    public var nodeID: NodeID
    /// The X25519 key from which the keys for encrypted datagrams are derived.
    public var agreementKey: Bytes32
    /// The founder's ID. Members recognise their network by it.
    public var network: NodeID
    /// A node's newer card has a higher version. The version is the time of signing, or one more than the last version.
    public var version: UInt64
    public var name: String
    /// The addresses at which the node receives datagrams: one, or one for each address family.
    public var endpoints: [Endpoint]
    /// `"http://host:port"`, without a slash at the end.
    public var url: String
    public var place: Place?
    /// The bytes that the node may send for the network in each period of its allowance.
    public var share: ByteCount
    /// The length of this period in whole seconds. A calendar month counts as `Duration.month`.
    public var period: Duration
    /// Nil only on the founder's card.
    public var certificate: MembershipCertificate?
    public var signature: Signature

    public init(
        nodeID: NodeID, agreementKey: Bytes32, network: NodeID, version: UInt64, name: String, endpoints: [Endpoint],
        url: String, place: Place?, share: ByteCount, period: Duration, certificate: MembershipCertificate?,
        signature: Signature = .none
    ) {
        self.nodeID = nodeID
        self.agreementKey = agreementKey
        self.network = network
        self.version = version
        self.name = name
        self.endpoints = endpoints
        self.url = url
        self.place = place
        self.share = share
        self.period = period
        self.certificate = certificate
        self.signature = signature
    }

    public var signer: SignerID { .node(nodeID) }

    /// The bytes that the node may send for the network in a month.
    public var monthlyShare: ByteCount { share.monthly(every: period) }

    /// Throws, with a sentence for the operator, if other nodes would not accept this card. Call this before signing a
    /// card. Cards from the wire have already been checked.
    public func checkLimits() throws(WireError) {
        try Self.check(name.utf8.count, limit: Self.nameLimit, "the name of a node")
        try Self.check(url.utf8.count, limit: Self.urlLimit, "the URL of a node")
        try Self.check(endpoints.count, limit: Self.endpointLimit, "the endpoints of a node")
        guard !endpoints.isEmpty else { throw .malformed("a node without an endpoint") }
        guard version < StatementVersion.limit else {
            throw .malformed("a version that stands for a time after the year 9999")
        }
        guard share >= .zero else { throw .malformed("a negative number of bytes") }
        guard period >= .seconds(1) else { throw .malformed("a period shorter than a second") }
        guard Self.isPlain(url) else { throw .malformed("a URL that is not http://host:port") }
        guard certificate.map({ $0.subject == nodeID && $0.network == network }) ?? (nodeID == network) else {
            throw .malformed("a card whose certificate is not for this node and network")
        }
        // A card can be too large even if its name, URL and endpoints are each within their limits.
        try Self.check(wireBytes.count, limit: Self.byteLimit, "a card (shorten the name or the URL)")
    }

    private static func check(_ count: Int, limit: Int, _ what: String) throws(WireError) {
        guard count <= limit else { throw .tooLong(what: what, count: count, limit: limit) }
    }

    /// Whether the URL consists of only a scheme and an authority, in visible ASCII. Such a URL is safe in a `Location`
    /// header.
    public static func isPlain(_ url: String) -> Bool {
        for scheme in ["http://", "https://"] where url.hasPrefix(scheme) {
            let authority = url.utf8.dropFirst(scheme.utf8.count)
            let delimiters = Array("/?#@\"<>\\^`{|}".utf8)
            return !authority.isEmpty && authority.allSatisfy { $0 > 32 && $0 < 127 && !delimiters.contains($0) }
        }
        return false
    }

    public func encodeBody(into writer: inout WireWriter) {
        writer.write(nodeID)
        writer.write(agreementKey)
        writer.write(network)
        writer.write(version)
        writer.write(name)
        writer.write(shortList: endpoints)
        writer.write(url)
        writer.write(optional: place)
        writer.write(share)
        writer.write(UInt32(clamping: period.components.seconds))
        // The subject and the network of the certificate are already in the card.
        writer.write(certificate != nil)
        if let certificate {
            writer.write(certificate.issuer)
            writer.write(certificate.issuedAt)
            writer.write(certificate.signature)
        }
    }

    public init(from reader: inout WireReader) throws(WireError) {
        nodeID = try reader.nodeID()
        agreementKey = try reader.bytes32()
        network = try reader.nodeID()
        version = try reader.version()
        name = try reader.text(limit: Self.nameLimit, what: "the name of a node")
        endpoints = try reader.shortList(limit: Self.endpointLimit, what: "the endpoints of a node")
        url = try reader.text(limit: Self.urlLimit, what: "the URL of a node")
        place = try reader.optional(Place.self)
        share = try reader.byteCount()
        period = .seconds(Int64(try reader.uint32()))
        if try reader.bool() {
            certificate = MembershipCertificate(
                subject: nodeID, issuer: try reader.nodeID(), network: network, issuedAt: try reader.wallTime(),
                signature: try reader.signature())
        } else {
            certificate = nil
        }
        signature = try reader.signature()
        try checkLimits()
    }
}

extension Endpoint {
    /// Whether this endpoint can belong to a single host. False for port 0, and for unspecified, multicast and
    /// broadcast addresses.
    public var isUnicast: Bool {
        guard port != 0 else { return false }
        return switch address {
        case .v4(let word): word >> 24 != 0 && word >> 28 != 0xE && word != .max
        case .v6(let high, let low): (high, low) != (0, 0) && high >> 56 != 0xFF
        }
    }
}
