public import Primitives

/// Why a datagram was dropped. Some datagrams are challenges: they ask a member to show that it receives datagrams at
/// an endpoint.
public enum DropReason: String, Error, CaseIterable, Hashable, Sendable {
    // Received datagrams.
    case oversized
    case truncated
    case unknownVersion
    /// This node has no card for the sender's short id.
    case unknownSender
    /// The sender is banned from the network.
    case banned
    /// Decryption failed: the datagram was altered or encrypted with other keys.
    case undecryptable
    case replayed
    /// The datagram is authentic, but has no valid token. This node gives each member a token to send with its data,
    /// and gives out new tokens after each start. So the datagram is usually a replay from before the last start, or
    /// its sender does not know yet that this node was restarted.
    case stale
    /// A response whose challenge is unknown, expired or already answered.
    case unasked
    /// The member sent more challenges than this node answers.
    case excessive
    /// The datagram is authentic, but this version of Potluck cannot read its content.
    case malformed

    // Datagrams to be sent.
    /// This node has no card of the receiver, or no socket that can send to any endpoint on the card.
    case unroutable
    /// The receiver's endpoint has not answered a challenge in time.
    case unproven
    /// The part of the allowance for traffic between nodes is used up, or the current lease does not cover the
    /// datagram.
    case unaffordable
    /// The system refused the datagram, for example because there is no route or no buffer.
    case unsendable
}

/// Counts of datagrams since the sockets were bound.
public struct DatagramCounts: Hashable, Sendable {
    public var sent = 0
    public var received = 0
    /// Including packet headers.
    public var bytesSent = ByteCount.zero
    /// Including packet headers.
    public var bytesReceived = ByteCount.zero
    /// The number of dropped datagrams for each reason. Reasons that never occurred are absent.
    public var dropped: [DropReason: Int] = [:]

    public init() {}

    mutating func drop(_ reason: DropReason) {
        dropped[reason, default: 0] &+= 1
    }
}
