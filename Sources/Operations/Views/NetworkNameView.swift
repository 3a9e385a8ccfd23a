public import Primitives

/// The host name that several members have in common, and the nodes that answer there.
public struct NetworkNameView: Codable, Equatable, Sendable {
    /// An address, and the node that answers there or should answer there.
    public struct Address: Codable, Equatable, Sendable {
        public enum Answer: String, Codable, Sendable {
            /// A node answers with a valid certificate for the name.
            case secure
            /// A node answers without a valid certificate.
            case plain
            case none
        }

        public var address: String
        /// The node that answers; if none does, the member with this address. Nil if neither is known.
        public var node: NodeReference?
        public var answer: Answer
        /// When this node first saw the current value of `answer`. This is never before this node's last start.
        public var since: WallTime
        /// True if the node that answers does not belong to this node's network, and so has none of its files.
        public var isStranger: Bool?

        public init(address: String, node: NodeReference?, answer: Answer, since: WallTime) {
            self.address = address
            self.node = node
            self.answer = answer
            self.since = since
        }
    }

    public var name: String
    /// The addresses in the DNS.
    public var addresses: [Address]
    /// Members that accept requests for the name, but whose addresses are not in the DNS. Empty if enough nodes in the
    /// DNS answer with a valid certificate.
    public var candidates: [Address]
    /// True if the name may belong to another network, so that new links do not have it.
    public var isForeign: Bool?

    public init(name: String, addresses: [Address], candidates: [Address]) {
        self.name = name
        self.addresses = addresses
        self.candidates = candidates
    }
}
