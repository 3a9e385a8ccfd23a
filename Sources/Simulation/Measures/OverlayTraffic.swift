internal import Membership
internal import Primitives

/// The purposes of the overlay's traffic, which is all traffic between nodes except files.
enum OverlayUse: Int, CaseIterable, Sendable {
    /// Pulses and their replies, without the news they carry, and comparisons of member tables.
    case pulses
    /// Cards, statuses, failure votes and departures, in datagrams of any kind.
    case news
    /// Messages that ask a member, directly or through another member, whether it answers. Also messages that tell a
    /// member that it is suspected of having failed.
    case probes
    /// HTTP requests between nodes and their answers.
    case http

    init(_ message: Message) {
        switch message {
        case .pulse, .pulseReply, .buckets, .rows: self = .pulses
        case .urgentNews: self = .news
        case .probe, .probeReply, .indirectProbe, .indirectReply, .indirectFailure, .suspicion: self = .probes
        }
    }
}

/// Bytes by their purpose.
struct OverlayBytes: Sendable {
    private var bytes: [4 of Int64] = [0, 0, 0, 0]

    subscript(use: OverlayUse) -> Int64 {
        get { bytes[use.rawValue] }
        set { bytes[use.rawValue] = newValue }
    }

    var sum: Int64 { OverlayUse.allCases.reduce(0) { $0 + self[$1] } }

    static func - (left: Self, right: Self) -> Self {
        var difference = left
        for use in OverlayUse.allCases { difference[use] -= right[use] }
        return difference
    }
}

/// The bytes that each node sent and received for the overlay, including encryption and the headers of IP and UDP.
///
/// The network counts as settled some hours after its start. The start of a network is not typical of a month. So the
/// bytes sent before the network settled are not extrapolated. Only later bytes are extrapolated to the rest of 30
/// days.
struct OverlayTraffic: Sendable {
    struct Node: Sendable {
        var sent = OverlayBytes()
        var received = OverlayBytes()
        /// The bytes sent and received until the network had settled.
        fileprivate(set) var early: (sent: OverlayBytes, received: OverlayBytes) = (OverlayBytes(), OverlayBytes())
        fileprivate(set) var upTime = Duration.zero
        fileprivate(set) var upSince: Instant?
    }

    /// Nodes that were up for less than this since the network had settled are left out of the monthly figures.
    static let leastUpTime = Duration.seconds(600)

    private(set) var nodes: [Node] = []
    private let settled: Instant

    init(settled: Instant) { self.settled = settled }

    mutating func sent(_ size: Int, _ use: OverlayUse, by sender: Int) { nodes[sender].sent[use] += Int64(size) }

    mutating func received(_ size: Int, _ use: OverlayUse, by receiver: Int) {
        nodes[receiver].received[use] += Int64(size)
    }

    mutating func began(_ node: Int, at now: Instant) {
        while nodes.count <= node { nodes.append(Node()) }
        nodes[node].upSince = now
    }

    mutating func ended(_ node: Int, at now: Instant) {
        if let since = nodes[node].upSince { nodes[node].upTime += max(.zero, now - max(since, settled)) }
        nodes[node].upSince = nil
    }

    /// The network has settled. This is called once, at the moment given to the initialiser.
    mutating func settle() {
        for node in nodes.indices { nodes[node].early = (nodes[node].sent, nodes[node].received) }
    }

    /// How long the node was up since the network had settled.
    func upTime(of node: Int, at now: Instant) -> Duration {
        let running = nodes[node].upSince.map { max(.zero, now - max($0, settled)) } ?? .zero
        return nodes[node].upTime + running
    }

    /// A node's bytes in a month; nil if the node was up for less than `leastUpTime`.
    func monthly(of node: Int, at now: Instant) -> (sent: Monthly, received: Monthly)? {
        guard nodes.indices.contains(node) else { return nil }
        let upTime = upTime(of: node, at: now)
        let node = nodes[node]
        guard upTime >= Self.leastUpTime else { return nil }
        let factor = (Duration.month - (settled - .zero)) / upTime
        return (
            Monthly(early: node.early.sent, later: node.sent - node.early.sent, factor: factor),
            Monthly(early: node.early.received, later: node.received - node.early.received, factor: factor)
        )
    }

    struct Monthly {
        let early: OverlayBytes
        let later: OverlayBytes
        let factor: Double

        subscript(use: OverlayUse) -> ByteCount {
            ByteCount(early[use] + Int64((Double(later[use]) * factor).rounded()))
        }

        var sum: ByteCount { OverlayUse.allCases.reduce(.zero) { $0 + self[$1] } }
    }
}
