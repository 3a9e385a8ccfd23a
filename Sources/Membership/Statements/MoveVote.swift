public import Primitives

/// A member's signed wish that its whole network move into another one. A network gets a new founder in the same way: it
/// moves into the network that this member founds. See Sources/Design/Trust.md#moving-a-network.
public struct MoveVote: Statement {
    public static let context = "potluck move 1"

    public let voter: NodeID
    /// The founder of the network that moves.
    public let network: NodeID
    /// The founder of the network to move into. If this is `network`, the voter takes back its vote.
    public let destination: NodeID
    /// Whether the destination has members of its own.
    public let isMerge: Bool
    /// Of a voter's votes, the one with the highest version counts.
    public let version: UInt64
    public var signature = Signature.none

    public init(
        by voter: NodeID, moving network: NodeID, to destination: NodeID, isMerge: Bool = false,
        replacing earlier: MoveVote? = nil, at now: WallTime
    ) {
        (self.voter, self.network, self.destination, self.isMerge) = (voter, network, destination, isMerge)
        version = StatementVersion.next(after: earlier?.version ?? 0, at: now)
    }

    public var signer: SignerID { .node(voter) }
    public var isTakenBack: Bool { destination == network }

    public func encodeBody(into writer: inout WireWriter) {
        for node in [voter, network, destination] { writer.write(node) }
        writer.write(isMerge)
        writer.write(version)
    }

    public init(from reader: inout WireReader) throws(WireError) {
        (voter, network, destination) = try (reader.nodeID(), reader.nodeID(), reader.nodeID())
        (isMerge, version, signature) = try (reader.bool(), reader.version(), reader.signature())
    }
}
