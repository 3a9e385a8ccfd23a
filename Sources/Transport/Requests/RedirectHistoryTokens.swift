internal import Crypto
internal import Foundation
public import Primitives
import Synchronization

/// Makes and reads the tokens in the `via` parameter of redirects. A token lists the nodes to which a download was
/// already redirected, so that no client is redirected in a circle, or more than twice. Only members can make and
/// verify tokens. A token is ignored if it was altered, is for another file, or is more than a minute old.
public final class RedirectHistoryTokens: Sendable {
    /// The maximum number of nodes in a token. No download is redirected more often than this.
    public static let limit = 2
    /// How long a token is valid. Like a signed request, it is dated by its receiver's clock.
    public static let lifetime: Duration = .seconds(60)

    private static let version: UInt8 = 1
    private static let tagLength = 16

    /// Has the key already, and is copied for each token.
    private let keyed: HMAC<SHA256>

    private struct Recent {
        let file: FileID
        let node: ShortID
        let issued: WallTime
        let token: String
    }

    /// A crowd asks for the same few files, so a token is given out again. A new one replaces the one in its slot.
    private let recent = Mutex<[Recent?]>([])
    private static let recentLimit = 8_192
    private static let reuseMilliseconds: Int64 = 5_000

    private let receivers: KnownReceivers

    public init(networkKey: Bytes32, receivers: KnownReceivers = KnownReceivers()) {
        self.receivers = receivers
        let key = HKDF<SHA256>.deriveKey(
            inputKeyMaterial: SymmetricKey(data: networkKey.array), info: Array("potluck via 1".utf8),
            outputByteCount: 32)
        keyed = HMAC(key: key)
    }

    /// Returns a token for the `via` parameter: at most 60 lower-case letters and digits. The token lists only the last
    /// two nodes of `tried`.
    /// - Parameter receiver: the last of `tried`, unless it is given.
    public func token(for file: FileID, tried: [ShortID], receiver: ShortID? = nil, at now: WallTime) -> String {
        let now = (receiver ?? tried.last).map { receivers[$0].time(at: now) } ?? now
        var writer = WireWriter(capacity: 24)
        writer.write(Self.version)
        writer.write(UInt32(truncatingIfNeeded: now.milliseconds / 1000))
        for id in tried.suffix(Self.limit) { writer.write(id) }
        return Base32.encode(writer.bytes + tag(of: writer.bytes, for: file))
    }

    /// The token for a client that is sent to `node` after `tried`.
    public func token(for file: FileID, tried: [ShortID], then node: ShortID, at now: WallTime) -> String {
        guard tried.isEmpty else { return token(for: file, tried: tried + [node], at: now) }
        let slot = Int((file.bytes.words.0 ^ node.word) % UInt64(Self.recentLimit))
        return recent.withLock { recent in
            if recent.isEmpty { recent = Array(repeating: nil, count: Self.recentLimit) }
            if let known = recent[slot], known.file == file, known.node == node,
                (0..<Self.reuseMilliseconds).contains(now.milliseconds - known.issued.milliseconds)
            {
                return known.token
            }
            let token = token(for: file, tried: [node], at: now)
            recent[slot] = Recent(file: file, node: node, issued: now, token: token)
            return token
        }
    }

    /// The nodes that were already tried. Empty if the token is not valid for this network, this file and this time.
    public func tried(in token: some StringProtocol, for file: FileID, at now: WallTime) -> [ShortID] {
        let longest = 1 + 4 + 8 * Self.limit + Self.tagLength
        guard token.utf8.count <= (longest * 8 + 4) / 5, let bytes = Base32.decode(token),
            bytes.count > Self.tagLength
        else { return [] }
        let content = Array(bytes.dropLast(Self.tagLength))
        // Compared in constant time, since only the tag prevents outsiders from forging a token.
        let difference = zip(bytes.suffix(Self.tagLength), tag(of: content, for: file)).reduce(0 as UInt8) {
            $0 | ($1.0 ^ $1.1)
        }
        guard difference == 0 else { return [] }
        return (try? Self.read(content, at: now)) ?? []
    }

    private static func read(_ content: [UInt8], at now: WallTime) throws(WireError) -> [ShortID] {
        var reader = WireReader(content)
        guard try reader.uint8() == version else { return [] }
        let age = now - WallTime(milliseconds: Int64(try reader.uint32()) * 1000)
        guard age <= lifetime, age >= .zero - lifetime else { return [] }
        var tried: [ShortID] = []
        while reader.remaining > 0 { tried.append(try reader.shortID()) }
        return tried
    }

    private func tag(of content: [UInt8], for file: FileID) -> [UInt8] {
        var code = keyed
        code.update(data: content + file.bytes.array)
        return code.finalize().withUnsafeBytes { Array($0.prefix(Self.tagLength)) }
    }
}
