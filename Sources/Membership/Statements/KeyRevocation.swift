public import Primitives

/// A node's signed statement that its key is no longer valid, and that another key takes its place. A revocation cannot
/// be undone. The revoked key admits the successor with an ordinary membership certificate.
public struct KeyRevocation: Statement {
    public static let context = "potluck revocation 1"

    /// The revoked key, which signs this statement.
    public let node: NodeID
    public let successor: NodeID
    /// The founder's ID, which identifies the network.
    public let network: NodeID
    /// Certificates that the revoked key issued after this time have no effect, except the successor's.
    public let at: WallTime
    public var signature: Signature

    /// Creates an unsigned draft if no signature is given.
    public init(node: NodeID, successor: NodeID, network: NodeID, at: WallTime, signature: Signature = .none) {
        self.node = node
        self.successor = successor
        self.network = network
        self.at = at
        self.signature = signature
    }

    public var signer: SignerID { .node(node) }

    public func encodeBody(into writer: inout WireWriter) {
        writer.write(node)
        writer.write(successor)
        writer.write(network)
        writer.write(at)
    }

    public init(from reader: inout WireReader) throws(WireError) {
        self.init(
            node: try reader.nodeID(), successor: try reader.nodeID(), network: try reader.nodeID(),
            at: try reader.wallTime(), signature: try reader.signature())
    }
}
