internal import Allowance
internal import Primitives

/// The number of bytes on the wire in addition to the payload.
enum MessageOverhead {
    /// The bytes that Transport adds to a datagram (`DatagramSealer`, `DatagramPayload`): the format's version, the
    /// sender's short ID, the nonce, the tag, and the encrypted kind and token of the payload.
    static let seal = 1 + 8 + 12 + 16 + 1 + 8
    /// The approximate size in bytes of an HTTP head, including its signature: `callHead` for a request or an answer of
    /// the overlay, and `fileHead` for a file.
    static let callHead = 500
    static let fileHead = 600
    /// A server's part of a TLS handshake with a usual chain of certificates, including the headers of its packets.
    static let tlsHandshake = 4400

    /// The size of a datagram with this payload, including the headers of IPv4 and UDP.
    static func datagram(_ payload: Int) -> ByteCount {
        ByteCount(Int64(payload + seal) + PacketHeaders.udp(isIPv6: false) - PacketHeaders.ethernet)
    }
}
