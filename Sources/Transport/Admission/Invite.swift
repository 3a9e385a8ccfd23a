internal import Crypto
internal import Foundation
public import Primitives

/// An invite, which a member gives to a newcomer outside of Potluck, for example by mail. It contains the inviter's URL
/// and NodeID, and a secret.
///
/// As text it is one token, `potluck1…`. The secret is the seed of an Ed25519 key pair. The newcomer uses the private
/// key to prove that it has the invite. The inviter stores only the public key, so a stolen database contains no usable
/// invites.
public struct Invite: Hashable, Sendable {
    /// The numbers are part of the token.
    public enum Purpose: UInt8, Sendable {
        case member
        /// For a member too, which may bring its whole network along.
        case merge
        /// Makes no member. Its URL may end in the account that is supported.
        case supporter
    }

    public static let secretLength = 16
    /// The longest URL in bytes: that of a contact card, and the name of an account.
    public static let urlLimit = 240

    public let secret: [UInt8]
    public let inviter: NodeID
    /// The founder of the network that the invite is for.
    public let network: NodeID
    /// The inviter's URL: `"http://host:port"`.
    public let url: String
    public let expires: WallTime
    public let purpose: Purpose

    private static let prefix = "potluck1"
    private static let checksumLength = 4

    /// Makes an invite with a new random secret.
    public init(inviter: NodeID, network: NodeID, url: String, expires: WallTime, purpose: Purpose = .member) {
        precondition(url.utf8.count <= Self.urlLimit, "the URL of an invite consists of that of a card and a name")
        self.purpose = purpose
        secret = (0..<Self.secretLength).map { _ in UInt8.random(in: .min ... .max) }
        self.inviter = inviter
        self.network = network
        self.url = url
        // Rounds down to whole seconds, since the text form holds no fractions.
        self.expires = WallTime(milliseconds: expires.milliseconds / 1000 * 1000)
    }

    /// The inviter stores this to recognise the invite when it is redeemed. For a member, it is the invite's public key.
    public var id: Bytes32 { purpose == .supporter ? Self.id(of: publicKey, supporting: account) : publicKey }

    /// The account in a supporter's invite; empty for the whole node.
    public var account: String { url.split(separator: "/").dropFirst(2).joined() }

    /// No key has this ID, so the holder of a supporter's invite can neither become a member nor choose another account.
    public static func id(of publicKey: Bytes32, supporting account: String) -> Bytes32 {
        Bytes32(exactly: SHA256.hash(data: Array("potluck supporter 1".utf8) + publicKey.array + Array(account.utf8)))
    }

    var publicKey: Bytes32 { Bytes32(exactly: key.publicKey.rawRepresentation) }

    var key: Curve25519.Signing.PrivateKey {
        let seed = HKDF<SHA256>.deriveKey(
            inputKeyMaterial: SymmetricKey(data: secret), info: Array("potluck invite 1".utf8),
            outputByteCount: Bytes32.byteCount)
        guard let key = try? seed.withUnsafeBytes({ try Curve25519.Signing.PrivateKey(rawRepresentation: $0) }) else {
            preconditionFailure("any 32 bytes are a secret key")
        }
        return key
    }
}

/// Why a text is not an invite.
public enum InviteError: Error, Hashable, Sendable {
    case notAnInvite
    case newerFormat
    case damaged
}

extension InviteError: CustomStringConvertible {
    public var description: String {
        switch self {
        case .notAnInvite: "this is not an invite; one begins with potluck1"
        case .newerFormat: "this invite was made by a newer version of Potluck; update this node to use it"
        case .damaged: "this invite is damaged or incomplete; copy all of it again"
        }
    }
}

extension Invite: CustomStringConvertible {
    /// The token: the prefix, then the content and its checksum in base32.
    public var description: String {
        var writer = WireWriter()
        writer.write(raw: secret)
        writer.write(inviter)
        // The founder's NodeID is left out if the inviter is the founder, which is usual.
        writer.write(purpose.rawValue << 1 | (network != inviter ? 1 : 0))
        if network != inviter { writer.write(network) }
        writer.write(UInt32(clamping: expires.milliseconds / 1000))
        writer.write(url)
        return Self.prefix + Base32.encode(writer.bytes + Self.checksum(of: writer.bytes))
    }

    /// Finds and reads the token in a text such as a mail. Ignores the text around it, and the line breaks and quote
    /// marks that mail programs insert.
    public init(_ text: some StringProtocol) throws(InviteError) {
        let letters = InviteText(text)
        var failure = InviteError.notAnInvite
        for start in letters.places(of: "potluck") {
            guard letters.holds(Self.prefix, at: start) else {
                if letters.holdsDigit(at: start + "potluck".utf8.count) { failure = .newerFormat }
                continue
            }
            do throws(InviteError) {
                try self.init(letters, from: start + Self.prefix.utf8.count)
                return
            } catch {
                failure = error
            }
        }
        throw failure
    }

    /// Reads the content that follows the prefix. The content's length is calculated from its first fields.
    private init(_ letters: InviteText, from start: Int) throws(InviteError) {
        let run = letters.run(from: start, atMost: 1_024)
        // First reads the length from the beginning of the content. Eight letters encode five bytes, and only complete
        // groups are decoded here. An incomplete last group belongs to the URL or the checksum.
        guard let beginning = Base32.decode(run.prefix(run.count / 8 * 8)),
            let length = Self.length(from: beginning),
            case let count = (length * 8 + 4) / 5, count <= run.count,
            !letters.goesOn(at: start + count), let bytes = Base32.decode(run.prefix(count)),
            bytes.count > Self.checksumLength
        else { throw .damaged }
        let content = Array(bytes.dropLast(Self.checksumLength))
        guard Array(bytes.suffix(Self.checksumLength)) == Self.checksum(of: content) else { throw .damaged }
        do throws(WireError) {
            var reader = WireReader(content)
            secret = try reader.raw(count: Self.secretLength)
            inviter = try reader.nodeID()
            let flags = try reader.uint8()
            guard let purpose = Purpose(rawValue: flags >> 1) else { throw WireError.unknownVersion(flags) }
            self.purpose = purpose
            network = flags & 1 == 1 ? try reader.nodeID() : inviter
            expires = WallTime(milliseconds: Int64(try reader.uint32()) * 1000)
            url = try reader.text(limit: Self.urlLimit, what: "the inviter's URL")
            try reader.finish()
        } catch {
            throw if case .unknownVersion = error { .newerFormat } else { .damaged }
        }
    }

    /// Calculates the length of an invite's content and checksum in bytes. The given bytes must include the length
    /// field of the URL.
    private static func length(from beginning: [UInt8]) -> Int? {
        var reader = WireReader(beginning)
        guard (try? reader.raw(count: secretLength + Bytes32.byteCount)) != nil, let flags = try? reader.uint8(),
            (try? reader.raw(count: (flags & 1 == 1 ? Bytes32.byteCount : 0) + 4)) != nil,
            let url = try? reader.uint16()
        else { return nil }
        return beginning.count - reader.remaining + Int(url) + checksumLength
    }

    /// The checksum detects mistakes in copying, but not forgery. Only the secret protects against forgery.
    private static func checksum(of content: [UInt8]) -> [UInt8] {
        Array(SHA256.hash(data: content).prefix(checksumLength))
    }
}
