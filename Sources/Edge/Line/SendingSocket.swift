import CLinux
import Primitives

/// The kernel's statistics of a connection over which this node, or the web server in front of it, sends to others.
struct SendingSocket: Sendable {
    var id: UInt64
    /// The bytes that have arrived since the connection was opened.
    var delivered: Int64
    /// Bytes that are not acknowledged yet, and the part of them that is not even sent.
    var queued: Int64 = 0
    var unsent: Int64 = 0
    /// How much longer the round trip is than at its best.
    var delay = Duration.zero
    /// The least `delay` that was seen, which a wireless link has without any queue. It starts at a value that few exceed.
    var usualDelay = Duration.milliseconds(25)
    /// Totals since the connection was opened.
    var retransmissions: UInt32 = 0
    var receiverLimited = Duration.zero
}

/// The local ports whose connections use this node's line.
public struct LinePorts: Sendable {
    private let own: UInt16
    private let ofWebServer: [UInt16]
    private let isPrivate: Bool
    /// Further ports on which the node itself listens.
    public var further: Set<UInt16> = []

    /// - Parameters:
    ///   - own: the port on which the node listens.
    ///   - advertised: the port in its URL. If that is another one, a web server on this machine may have it.
    ///   - isPrivate: whether the readers have private addresses. Otherwise, traffic to these does not use the line.
    public init(own: UInt16, advertised: UInt16, isPrivate: Bool) {
        self.own = own
        self.isPrivate = isPrivate
        ofWebServer =
            advertised == own ? [] : ([80, 443].contains(advertised) ? [80, 443] : [advertised]).filter { $0 != own }
    }

    /// Nil if the system does not tell.
    func sockets() -> [SendingSocket]? {
        var sockets: [SendingSocket] = []
        for port in further.union([own] + ofWebServer) {
            guard let listed = Self.list(port) else { return nil }
            sockets += listed.lazy.filter { usesLine(from: port, to: $0.peer) }.map(SendingSocket.init)
        }
        return sockets
    }

    func usesLine(from port: UInt16, to peer: IPAddress?) -> Bool {
        guard let peer else { return false }
        return !peer.isPrivate || isPrivate && (port != own || ofWebServer.isEmpty)
    }

    private static func list(_ port: UInt16) -> [clinux_sending]? {
        var listed: [clinux_sending] = []
        let isListed = withUnsafeMutablePointer(to: &listed) { list in
            clinux_list_sending(port, list) { list, socket in
                guard let socket else { return }
                list?.assumingMemoryBound(to: [clinux_sending].self).pointee.append(socket.pointee)
            }
        }
        return isListed != 0 ? listed : nil
    }
}

extension SendingSocket {
    fileprivate init(_ socket: clinux_sending) {
        self.init(
            id: socket.cookie, delivered: Int64(clamping: socket.delivered), queued: Int64(socket.queued),
            unsent: Int64(socket.unsent),
            delay: .microseconds(Int64(socket.round_trip) - Int64(socket.least_round_trip)),
            retransmissions: socket.retransmissions, receiverLimited: .microseconds(socket.receiver_limited))
    }
}

extension clinux_sending {
    fileprivate var peer: IPAddress? {
        withUnsafeBytes(of: address) { IPAddress(networkOrder: $0.prefix(Int(address_length))) }
    }
}
