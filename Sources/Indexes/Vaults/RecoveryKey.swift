import Crypto
import CryptoExtras
public import Primitives

/// The one secret from which a node can be made again: the seed of its signing key. With it, the node proves to members who
/// it is, and opens its vault.
public struct RecoveryKey: Equatable, Sendable {
    private static let prefix = "potluck-key"
    private static let sumLength = 3

    public let seed: Bytes32
    private let secret: [UInt8]
    /// Hides where the blocks of a vault would end for keys that somebody guesses.
    let salt: UInt64

    public init(seed: Bytes32) {
        let derived = HKDF<SHA256>.deriveKey(
            inputKeyMaterial: SymmetricKey(data: seed.array), info: Array("potluck vault 1".utf8), outputByteCount: 40
        ).withUnsafeBytes { Array($0) }
        (self.seed, secret) = (seed, Array(derived.prefix(32)))
        salt = derived.suffix(8).reduce(0) { $0 << 8 | UInt64($1) }
    }

    /// Reads a key that was typed or copied. Case, spaces, hyphens and the text around it do not matter, and a digit that
    /// base32 lacks is taken for the letter that it resembles. Nil if the checksum does not match.
    public init?(typed text: String) {
        let lookalikes: [Character: Character] = ["0": "o", "1": "l", "8": "b"]
        let letters = text.lowercased().filter { $0.isASCII && ($0.isLetter || $0.isNumber) }
        let key = letters.split(separator: Self.prefix.filter(\.isLetter)).last ?? ""
        guard let bytes = Base32.decode(String(key.prefix(56).map { lookalikes[$0] ?? $0 })),
            let seed = Bytes32(bytes.dropLast(Self.sumLength)), bytes == Self.withSum(seed)
        else { return nil }
        self.init(seed: seed)
    }

    /// In groups, so that it can be written down.
    public var text: String {
        let letters = Array(Base32.encode(Self.withSum(seed)))
        let groups = stride(from: 0, to: letters.count, by: 7).map { String(letters[$0..<$0 + 7]) }
        return ([Self.prefix] + groups).joined(separator: "-")
    }

    private static func withSum(_ seed: Bytes32) -> [UInt8] {
        seed.array + SHA256.hash(data: seed.array).prefix(sumLength)
    }

    /// AES-GCM-SIV (RFC 8452) with a fixed nonce, which shows only whether two texts are equal. Blocks that have not
    /// changed need not be sent again that way.
    public func seal(_ bytes: [UInt8]) -> [UInt8] {
        guard let box = try? AES.GCM._SIV.seal(bytes, using: SymmetricKey(data: secret), nonce: .init(data: Self.nonce))
        else { preconditionFailure("a key of 32 bytes and a nonce of 12 can seal any block") }
        return Array(box.combined.dropFirst(Self.nonce.count))
    }

    public func open(_ bytes: [UInt8]) throws(WireError) -> [UInt8] {
        guard bytes.count >= 16,
            let plain = try? AES.GCM._SIV.open(.init(combined: Self.nonce + bytes), using: SymmetricKey(data: secret))
        else { throw .malformed("bytes that this key has not encrypted") }
        return Array(plain)
    }

    private static let nonce = [UInt8](repeating: 0, count: 12)
}
