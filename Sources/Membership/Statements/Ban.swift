public import Primitives

/// A member's signed statement that a node is banned from the network, or that it no longer is. Whether other members
/// follow the ban depends on its issuer: see `NetworkRules`.
public struct Ban: Statement {
    public static let context = "potluck ban 1"
    /// The longest reason, in bytes.
    public static let reasonLimit = 200

    public let subject: NodeID
    public let issuer: NodeID
    /// The founder's ID, which identifies the network.
    public let network: NodeID
    /// Of two statements by one issuer about one subject, the one with the higher sequence counts.
    public let sequence: UInt64
    /// When the ban began. Nodes that the subject admitted after this time are banned too.
    public let at: WallTime
    /// Whether the ban includes all nodes that the subject has invited, those that they have invited, and so on.
    public let includesInvited: Bool
    /// Whether this statement lifts the ban.
    public let isLifted: Bool
    /// Why the node is banned, in free text; may be empty.
    public let reason: String
    public var signature: Signature

    /// Creates an unsigned draft if no signature is given. Returns nil if the reason is too long or not printable.
    public init?(
        subject: NodeID, issuer: NodeID, network: NodeID, sequence: UInt64, at: WallTime,
        includesInvited: Bool = false, isLifted: Bool = false, reason: String = "", signature: Signature = .none
    ) {
        guard reason.utf8.count <= Self.reasonLimit, reason.isPrintable else { return nil }
        self.subject = subject
        self.issuer = issuer
        self.network = network
        self.sequence = sequence
        self.at = at
        self.includesInvited = includesInvited
        self.isLifted = isLifted
        self.reason = reason
        self.signature = signature
    }

    public var signer: SignerID { .node(issuer) }

    public func encodeBody(into writer: inout WireWriter) {
        writer.write(subject)
        writer.write(issuer)
        writer.write(network)
        writer.write(sequence)
        writer.write(at)
        writer.write(includesInvited)
        writer.write(isLifted)
        writer.write(reason)
    }

    public init(from reader: inout WireReader) throws(WireError) {
        subject = try reader.nodeID()
        issuer = try reader.nodeID()
        network = try reader.nodeID()
        sequence = try reader.version()
        at = try reader.wallTime()
        includesInvited = try reader.bool()
        isLifted = try reader.bool()
        reason = try reader.text(limit: Self.reasonLimit, what: "the reason of a ban")
        signature = try reader.signature()
    }
}
