internal import Primitives

/// The decrypted content of a datagram.
///
/// A data payload carries a token that the receiver gave to the sender. Each node gives out new tokens after every
/// start, so a payload with a valid token is not a replay from before the receiver's last start. A challenge carries a
/// nonce, a random number. The nonce is sent to one endpoint only, so a peer that returns it is reachable there (RFC
/// 9000, section 8.2).
enum DatagramPayload: Hashable {
    /// An encoded `Envelope`, with the token that the receiver gave to the sender.
    case data([UInt8], token: UInt64)
    /// Asks the peer to return the nonce. If `isStale` is true, the challenge also tells the peer that the peer's data
    /// came with an invalid or expired token.
    case challenge(nonce: UInt64, isStale: Bool)
    /// Sends the nonce of a challenge back. The response also contains the token that the peer has to send with its
    /// data. If the peer has to be challenged too, `challenge` is a new nonce.
    case response(nonce: UInt64, token: UInt64, challenge: UInt64?)

    /// Challenges and responses have the same length, so that a response is never larger than the datagram that caused
    /// it.
    static let handshakeLength = 1 + 3 * 8
}

extension DatagramPayload: WireCodable {
    func encode(into writer: inout WireWriter) {
        switch self {
        case .data(let payload, let token):
            writer.write(1 as UInt8)
            writer.write(token)
            writer.write(raw: payload)
        case .challenge(let nonce, let isStale):
            writer.write(isStale ? 3 : 2 as UInt8)
            for word in [nonce, 0, 0] { writer.write(word) }
        case .response(let nonce, let token, let challenge):
            writer.write(4 as UInt8)
            for word in [nonce, token, challenge ?? 0] { writer.write(word) }
        }
    }

    init(from reader: inout WireReader) throws(WireError) {
        let kind = try reader.uint8()
        switch kind {
        case 1:
            let token = try reader.uint64()
            self = .data(try reader.raw(count: reader.remaining), token: token)
        case 2, 3:
            self = .challenge(nonce: try reader.uint64(), isStale: kind == 3)
            guard try reader.uint64() == 0, try reader.uint64() == 0 else { throw .malformed("a challenge with data") }
        case 4:
            let (nonce, token, challenge) = (try reader.uint64(), try reader.uint64(), try reader.uint64())
            self = .response(nonce: nonce, token: token, challenge: challenge == 0 ? nil : challenge)
        default:
            throw .malformed("a datagram of kind \(kind)")
        }
    }
}
