internal import Allowance
internal import CLinux
internal import Glibc
internal import Primitives

/// Counts the bytes that this node has sent on each of the client's connections, including packet headers. The bytes
/// are charged to the exchange (a request and its answer) that uses the connection. If the connection is idle, they are
/// charged to its last exchange. Accessed only on the client's thread.
final class HTTPConnectionMeter {
    /// The number of packets that are charged for closing a connection. Closing takes two packets; the third pays for
    /// the longer header of the connection's first packet.
    private static let closingPackets: Int64 = 3
    /// The most packets that a sender has in flight before the first acknowledgement (RFC 6928).
    private static let initialPackets: Int64 = 10
    /// If no data has arrived for this many milliseconds, the other side is assumed to have no more data in flight.
    private static let quietMilliseconds: UInt32 = 1_000

    private struct Connection {
        let frame: Int64

        var metering: RequestMetering
        /// How many bytes have been charged so far.
        var counted: Int64 = 0
        var countedReceived: Int64 = 0
        /// Whether an answer is still expected.
        var isExpecting = true
        /// This node's port, by which libcurl's callbacks identify the connection; 0 until it is known.
        var localPort: UInt16 = 0

        /// All bytes sent on the connection so far, and the bytes that will be sent to close it.
        func cost(_ facts: clinux_tcp_info) -> Int64 {
            Int64(clamping: facts.bytes_sent) + (Int64(facts.segs_out) + HTTPConnectionMeter.closingPackets)
                * frame
                + Int64(facts.rcv_ooopack) * PacketHeaders.missing
        }

        func received(_ facts: clinux_tcp_info) -> Int64 {
            Int64(clamping: facts.bytes_received) + (Int64(facts.segs_in) + HTTPConnectionMeter.closingPackets) * frame
        }
    }

    private var connections: [Int32: Connection] = [:]

    // MARK: Called by libcurl's callbacks

    func opened(_ descriptor: Int32, isIPv6: Bool, by metering: RequestMetering) {
        connections[descriptor] = Connection(
            frame: PacketHeaders.tcp(isIPv6: isIPv6), metering: metering)
    }

    /// Finds a connection by its local port and its peer, just before a request is sent on it. The connection's costs
    /// are charged to `metering` from now on.
    func take(from localPort: UInt16, to peer: Endpoint, for metering: RequestMetering) -> Int32? {
        for descriptor in connections.keys where connections[descriptor]?.localPort == 0 {
            connections[descriptor]?.localPort = endpoint(descriptor, getsockname)?.port ?? 0
        }
        let candidates = connections.keys.filter { connections[$0]?.localPort == localPort }
        guard let descriptor = candidates.first(where: { endpoint($0, getpeername) == peer }) else { return nil }
        // Costs until now belong to the previous exchange.
        look(descriptor)
        connections[descriptor]?.metering = metering
        connections[descriptor]?.isExpecting = true
        return descriptor
    }

    /// Charges the bytes that were sent on the connection since the last call. Returns false if the allowance cannot
    /// pay for more. The exchange must then end.
    @discardableResult
    func look(_ descriptor: Int32) -> Bool {
        guard let connection = connections[descriptor] else { return true }
        guard let facts = facts(of: descriptor) else {
            connection.metering.disableRefund()
            return true
        }
        let cost = connection.cost(facts)
        connections[descriptor]?.counted = cost
        connections[descriptor]?.countedReceived = connection.received(facts)
        let received =
            connection.metering.paysForReceiving ? connection.received(facts) - connection.countedReceived : 0
        return connection.metering.count(cost - connection.counted + received)
    }

    /// Called when the exchange has ended. Does nothing if the connection was closed and another one got the same
    /// descriptor, or if another exchange uses the connection.
    func release(_ descriptor: Int32, of metering: RequestMetering) {
        guard connections[descriptor]?.metering === metering else { return }
        look(descriptor)
        connections[descriptor]?.isExpecting = false
    }

    /// Called before the descriptor is closed.
    func closing(_ descriptor: Int32) {
        guard let connection = connections[descriptor] else { return }
        look(descriptor)
        connections[descriptor] = nil
        guard connection.isExpecting, let facts = facts(of: descriptor), facts.last_data_recv < Self.quietMilliseconds
        else { return }
        // The answer is incomplete, so more of its packets may arrive after the connection is closed. The kernel
        // answers each of them with a reset. These resets are charged now.
        let segment = max(1, Int64(facts.rcv_mss))
        let window = min(
            Int64(facts.rcv_ssthresh), Int64(clamping: facts.bytes_received) + Self.initialPackets * segment)
        connection.metering.count(window / segment * connection.frame)
    }

    // MARK: Kernel data

    func roundTrip(of descriptor: Int32) -> Duration? {
        facts(of: descriptor).flatMap { (1 ..< .max).contains($0.min_rtt) ? .microseconds($0.min_rtt) : nil }
    }

    private func facts(of descriptor: Int32) -> clinux_tcp_info? {
        var facts = clinux_tcp_info()
        return clinux_tcp_facts(descriptor, &facts) ? facts : nil
    }

    private func endpoint(
        _ descriptor: Int32,
        _ name: (Int32, UnsafeMutablePointer<sockaddr>, UnsafeMutablePointer<socklen_t>) -> Int32
    ) -> Endpoint? {
        var storage = sockaddr_storage()
        var length = socklen_t(MemoryLayout<sockaddr_storage>.size)
        let result = withUnsafeMutablePointer(to: &storage) {
            $0.withMemoryRebound(to: sockaddr.self, capacity: 1) { name(descriptor, $0, &length) }
        }
        guard result == 0 else { return nil }
        return withUnsafeBytes(of: storage) { bytes in
            // Both address structures begin with the family and the port. The address follows; IPv6 has a flow label
            // before it.
            let place = storage.ss_family == sa_family_t(AF_INET6) ? 8..<24 : 4..<8
            guard let address = IPAddress(networkOrder: bytes[place]) else { return nil }
            return Endpoint(address: address, port: UInt16(bytes[2]) << 8 | UInt16(bytes[3]))
        }
    }
}
