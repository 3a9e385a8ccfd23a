public import Primitives

/// The nodes that a publisher allows to hold and serve a file.
public enum PermittedHolders: Hashable, Sendable {
    /// All members of the publisher's network.
    case network
    /// Only these nodes, in ascending order.
    case named([NodeID])

    public static let namedLimit = 64

    /// Whether the publisher allows this node to hold the file.
    public func permits(_ node: NodeID) -> Bool {
        switch self {
        case .network: true
        case .named(let nodes): nodes.contains(node)
        }
    }
}

/// A publisher's signed offer of a file. Of two postings for the same file and publisher, only the one with the higher
/// sequence number is valid.
public struct Posting: Statement {
    public static let context = "potluck posting 1"
    public static let nameLimit = 255
    public static let mediaTypeLimit = 127

    public let file: FileID
    public internal(set) var publisher: NodeID
    public internal(set) var length: ByteCount
    /// A file name without slashes, at most 255 bytes of UTF-8, in any script.
    public internal(set) var name: String
    public internal(set) var mediaType: String
    /// The SHA-256 of the whole file according to the publisher. Holders verify this value before they send it to
    /// clients.
    public internal(set) var sha256: Bytes32
    public internal(set) var audience: PermittedHolders
    /// The SHA-256 of the key in the link to a private file; `nil` for any other file.
    public internal(set) var keyHash: Bytes32?
    /// How many complete copies the publisher wants, in addition to its own.
    public internal(set) var replicas: UInt8
    public internal(set) var postedAt: WallTime
    public internal(set) var expires: WallTime?
    public internal(set) var sequence: UInt64
    public var signature: Signature

    /// Creates an unsigned draft if no signature is given. Returns `nil` if a text, a list or the length exceeds its
    /// limit, or if the name or the media type is invalid. A private file must have a key hash, and other files must
    /// not.
    public init?(
        file: FileID, publisher: NodeID, length: ByteCount, name: String, mediaType: String, sha256: Bytes32,
        audience: PermittedHolders, keyHash: Bytes32? = nil, replicas: UInt8, postedAt: WallTime, expires: WallTime?,
        sequence: UInt64, signature: Signature = .none
    ) {
        guard length >= .zero, length <= PieceGeometry.lengthLimit, Self.isName(name),
            mediaType.utf8.count <= Self.mediaTypeLimit, mediaType.utf8.allSatisfy({ (0x20...0x7E).contains($0) }),
            file.isPrivate == (keyHash != nil)
        else { return nil }
        var audience = audience
        if case .named(let nodes) = audience {
            guard nodes.count <= PermittedHolders.namedLimit else { return nil }
            let ascending = nodes.sorted()
            audience = .named(ascending.enumerated().filter { $0 == 0 || ascending[$0 - 1] != $1 }.map(\.element))
        }
        self.file = file
        self.publisher = publisher
        self.length = length
        self.name = name
        self.mediaType = mediaType
        self.sha256 = sha256
        self.audience = audience
        self.keyHash = keyHash
        self.replicas = replicas
        self.postedAt = postedAt
        self.expires = expires
        self.sequence = sequence
        self.signature = signature
    }

    public var pieceSize: ByteCount { geometry.pieceSize }
    public var geometry: PieceGeometry { PieceGeometry(length: length) }
    public var signer: SignerID { .node(publisher) }
    /// Whether the publisher is the only holder, so that no other node learns of the file.
    public var staysAtPublisher: Bool { audience == .named([publisher]) }

    /// Whether the name can be the last component of a path: not empty, at most `nameLimit` bytes, printable, without
    /// slashes, and neither `.` nor `..`.
    public static func isName(_ name: String) -> Bool {
        (1...nameLimit).contains(name.utf8.count) && name != "." && name != ".."
            && !name.utf8.contains(UInt8(ascii: "/")) && name.isPrintable
    }
}

extension Posting {
    public func encodeBody(into writer: inout WireWriter) {
        writer.write(file)
        writer.write(publisher)
        writer.write(length)
        writer.write(name)
        writer.write(mediaType)
        writer.write(sha256)
        if let keyHash {
            writer.write(PermittedHolders.kindWithKey)
            writer.write(keyHash)
        }
        writer.write(audience)
        writer.write(replicas)
        writer.write(postedAt)
        writer.write(expires != nil)
        if let expires { writer.write(expires) }
        writer.write(sequence)
    }

    public init(from reader: inout WireReader) throws(WireError) {
        let file = try reader.fileID()
        let publisher = try reader.nodeID()
        let length = try reader.byteCount()
        let name = try reader.text(limit: Self.nameLimit, what: "a file's name")
        let mediaType = try reader.text(limit: Self.mediaTypeLimit, what: "a media type")
        let sha256 = try reader.bytes32()
        var kind = try reader.uint8()
        let keyHash = kind == PermittedHolders.kindWithKey ? try reader.bytes32() : nil
        if keyHash != nil { kind = try reader.uint8() }
        let audience = try PermittedHolders(kind: kind, from: &reader)
        let replicas = try reader.uint8()
        let postedAt = try reader.wallTime()
        let expires = try reader.bool() ? try reader.wallTime() : nil
        let posting = Posting(
            file: file, publisher: publisher, length: length, name: name, mediaType: mediaType, sha256: sha256,
            audience: audience, keyHash: keyHash, replicas: replicas, postedAt: postedAt, expires: expires,
            sequence: try reader.uint64(), signature: try reader.signature())
        guard let posting else { throw .malformed("a posting with an invalid length, name, media type or key") }
        self = posting
    }
}

extension PermittedHolders: WireCodable {
    /// In the posting of a private file, this value and the hash of the key precede the permitted holders on the wire.
    fileprivate static let kindWithKey: UInt8 = 2

    public func encode(into writer: inout WireWriter) {
        switch self {
        case .network:
            writer.write(0 as UInt8)
        case .named(let nodes):
            writer.write(1 as UInt8)
            writer.write(list: nodes)
        }
    }

    public init(from reader: inout WireReader) throws(WireError) {
        try self.init(kind: try reader.uint8(), from: &reader)
    }

    fileprivate init(kind: UInt8, from reader: inout WireReader) throws(WireError) {
        switch kind {
        case 0:
            self = .network
        case 1:
            let nodes: [NodeID] = try reader.list(limit: Self.namedLimit, what: "the nodes that may hold a file")
            guard zip(nodes, nodes.dropFirst()).allSatisfy({ $0 < $1 }) else {
                throw .malformed("a list of permitted holders that is not in ascending order")
            }
            self = .named(nodes)
        default:
            throw .malformed("permitted holders of an unknown kind")
        }
    }
}
