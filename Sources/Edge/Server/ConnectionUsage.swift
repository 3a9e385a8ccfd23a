import Allowance
import CLinux
import Primitives
import Transport

/// The bytes that one connection has used on the wire, and the bytes that the node has paid for it. To pay means to
/// charge bytes to the allowance.
///
/// The node pays in advance. The kernel may send more than was paid for: retransmissions, or acknowledgements of a
/// request that arrives byte by byte. The difference is then paid as soon as it is known. If the kernel sends less, the
/// difference is given back.
struct ConnectionUsage {
    /// The packets that every connection needs besides its responses: the SYN-ACK, the acknowledgement of the first
    /// request, and two packets to close the connection (or one to reset it).
    static let framesAround: Int64 = 4
    /// The packets of a connection that is reset without any response: the SYN-ACK and the reset. If the request was
    /// acknowledged in a separate packet, the kernel reports that packet.
    private static let framesOfReset: Int64 = 2
    /// The SYN-ACK has this many more bytes of TCP options than other packets.
    private static let optionsOfSynAck: Int64 = 8

    /// The sizes of this connection's packets and their headers, which decide how many bytes a response costs.
    private(set) var cost: PacketOverhead
    private var periodNumber: UInt32
    /// Whether the maximum payload of this connection's packets has been read from the kernel.
    private var isMeasured = false
    /// The bytes paid for this connection in this period, minus those given back.
    private var paid = ClassTotals.zero
    /// The traffic class that pays for corrections: that of the last file, or without one, that of the last response. The
    /// packets that a file has lost become known only later, and could use up a month's allowance for messages.
    private var traffic = TrafficClass.answers
    /// The bytes that the connection had used on the wire before this period.
    private var before: Int64 = 0
    /// The bytes of this connection that were counted towards the node's sending rate.
    private var charged: Int64 = 0
    /// Whether the connection costs nothing, because it does not leave this machine.
    private var isFree = false
    /// True if the node resets this connection without having answered any request on it.
    private var isUnanswered = false
    /// Whether the latest response is for a stranger, whose part of the allowance then pays for corrections too.
    var isForStranger = false
    private(set) var isProxied = false
    /// The cost of the TLS handshake between a proxy and its reader.
    private var handshake: Int64 = 0

    /// Pays for opening the connection, which costs bytes even if the client sends no request, or is refused.
    init(with peer: IPAddress, _ allowance: LockedAllowance) {
        cost = if case .v4 = peer { .usual } else { .usual6 }
        if allowance.paysForReceiving { (cost.receivedFrame, cost.frame) = (cost.frame, 2 * cost.frame) }
        periodNumber = allowance.periodNumber
        let counted = allowance.record(ByteCount(costAround), likely: .zero, for: traffic, in: periodNumber)
        pay(counted.bytes, for: traffic)
    }

    /// The unpaid cost of opening and closing the connection. The next response must pay it. Zero if this cost was
    /// already paid in this period.
    var opening: Int64 { paid == .zero ? costAround : 0 }

    /// The cost of opening and closing the connection if it is paid already, and belongs to no earlier response.
    var prepaidOpening: Int64 { isUnused ? paid.sum.bytes : 0 }

    var costAround: Int64 {
        isUnanswered
            ? Self.framesOfReset * cost.frame + Self.optionsOfSynAck : Self.framesAround * cost.frame + handshake
    }

    /// Notes that the other side is a proxy. From now on, the cost includes the bytes that the proxy adds to responses.
    /// - Parameters:
    ///   - isLocal: whether the proxy runs on this machine.
    ///   - isSecure: whether readers use HTTPS.
    mutating func noteProxy(isLocal: Bool, isSecure: Bool) {
        guard !isProxied else { return }
        isProxied = true
        cost.isLocal = isLocal
        cost.frame += PacketOverhead.proxyHeaders + (isSecure ? PacketOverhead.tlsHeaders : 0)
        // The reader's side of a handshake is about half as long.
        handshake = isSecure ? PacketOverhead.tlsHandshake * (cost.receivedFrame > 0 ? 3 : 2) / 2 : 0
    }

    mutating func pay(_ size: Int64, for traffic: TrafficClass) {
        paid[traffic] += ByteCount(size)
        if traffic.carriesFiles || !self.traffic.carriesFiles { self.traffic = traffic }
    }

    /// Notes bytes that were counted towards the node's sending rate.
    mutating func charge(_ size: Int64) { charged += size }

    /// Measures the packet size at the first request. Connections without a request are not worth the system call.
    mutating func measure(_ socket: ClientSocketOptions) {
        guard !isMeasured, let info = socket.info else { return }
        isMeasured = true
        if info.snd_mss > 0 { cost.segment = min(cost.segment, Int64(info.snd_mss)) }
    }

    /// Whether only the opening and closing of the connection were paid so far.
    var isUnused: Bool { paid.sum.bytes <= costAround }

    mutating func waive() { isFree = true }

    /// When the node leaves a stranger unanswered, it resets the connection. Call this just before that reset. The
    /// method moves the connection's cost to the traffic class `serving`. Anybody can open thousands of connections,
    /// and these must not use up the allowance of the other classes. If a response was sent on the connection, this
    /// method does nothing.
    mutating func resetUnanswered(_ allowance: LockedAllowance) {
        guard isUnused, !isFree, allowance.periodNumber == periodNumber else { return }
        allowance.credit(paid[traffic], to: traffic, debitedIn: periodNumber)
        (paid, isUnanswered) = (.zero, true)
        let counted = allowance.record(ByteCount(costAround), likely: .zero, for: .serving, in: periodNumber)
        pay(counted.bytes, for: .serving)
    }

    /// Pays the difference between the real cost and what was paid. Bytes that were sent or will certainly be sent are
    /// paid even if they exceed the allowance's limits. Likely retransmissions are paid only within these limits.
    /// - Parameters:
    ///   - unhanded: bytes that are paid but not yet handed to the kernel.
    ///   - isReset: the connection is about to be reset, and the kernel discards what it has not sent.
    mutating func settle(
        _ info: clinux_tcp_info, unhanded: Int64, isReset: Bool, _ allowance: LockedAllowance,
        _ rate: SendingRateLimiter
    ) {
        guard !isFree else { return }
        let tcpUsage = TCPUsage(info, cost: cost, isReset: isReset)
        rate.charge(tcpUsage.certain - charged)
        charged = tcpUsage.certain
        guard allowance.periodNumber == periodNumber else {
            // Another period has begun: what was paid in the last one is final.
            (periodNumber, before) = (allowance.periodNumber, tcpUsage.certain + tcpUsage.likely + tcpUsage.received)
            (paid, traffic, isMeasured, isFree) = (.zero, .answers, false, false)
            return
        }
        let isOver = isReset || info.state == TCPUsage.deadState
        let certain = tcpUsage.certain + tcpUsage.received + (isOver ? 0 : cost.of(unhanded))
        let owed = certain + costAround - before - paid.sum.bytes
        if owed + tcpUsage.likely > 0 {
            let counted = allowance.record(
                ByteCount(max(0, owed)), likely: ByteCount(tcpUsage.likely + min(0, owed)), for: traffic,
                in: periodNumber)
            pay(counted.bytes, for: traffic)
            if isForStranger, traffic == .answers { _ = allowance.admitAnswerToStranger(counted) }
        } else {
            let unspent = min(ByteCount(-owed - tcpUsage.likely), paid[traffic])
            allowance.credit(unspent, to: traffic, debitedIn: periodNumber)
            paid[traffic] -= unspent
        }
    }

    /// Has to be called when the connection has closed. If the connection was free, gives back all that was paid for
    /// it.
    func end(_ allowance: LockedAllowance) {
        guard isFree else { return }
        for traffic in TrafficClass.allCases {
            allowance.credit(paid[traffic], to: traffic, debitedIn: periodNumber)
        }
    }
}

extension TrafficClass {
    fileprivate var carriesFiles: Bool { self == .serving || self == .replication }
}
