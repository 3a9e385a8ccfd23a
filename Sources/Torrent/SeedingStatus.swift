import Catalogue
public import Primitives

/// The raw value is the version of a `TorrentName` on the wire, so a node that does not know a kind refuses the question.
public enum TorrentKind: UInt8, CaseIterable, Sendable {
    /// For BitTorrent v1 and v2 at once. Some clients cannot read it.
    case hybrid = 1
    /// For BitTorrent v1 alone, which all clients read.
    case version1 = 2

    fileprivate var mark: String { self == .version1 ? ".v1" : "" }
}

/// What determines a torrent. A node sends it to a holder to ask for its `SeedingStatus`.
public struct TorrentName: Hashable, Sendable {
    public let file: FileID
    /// Bytes, since Swift takes differently composed letters for equal, and hashes do not.
    private let bytes: [UInt8]
    public var kind: TorrentKind

    /// Nil if no file can have this name.
    public init?(_ file: FileID, _ name: some Sequence<UInt8>, kind: TorrentKind = .hybrid) {
        guard String(validating: name, as: UTF8.self).map(Posting.isName) == true else { return nil }
        (self.file, bytes, self.kind) = (file, Array(name), kind)
    }

    /// Reads `inLinks`. An empty name stands for the posted one.
    public init?(_ file: FileID, inLink name: some Collection<UInt8>, postedAs posted: String) {
        let mark = TorrentKind.version1.mark.utf8
        let isMarked = name.suffix(mark.count).elementsEqual(mark) && !name.elementsEqual(posted.utf8)
        let given = name.dropLast(isMarked ? mark.count : 0)
        self.init(file, given.isEmpty ? Array(posted.utf8) : Array(given), kind: isMarked ? .version1 : .hybrid)
    }

    public var name: String { String(decoding: bytes, as: UTF8.self) }
    /// As the links to the torrent and to its tracker have it.
    public var inLinks: String { name + kind.mark }
}

/// What a holder does for a torrent.
public struct SeedingStatus: Equatable, Sendable {
    /// False if its owner has turned torrents off.
    public var isOn: Bool
    /// Where it speaks the peer protocol; nil if a web server or router is in front of it.
    public var port: UInt16?
    /// Nil until it has hashed the file.
    public var hashes: InfoHashes?

    public init(isOn: Bool, port: UInt16?, hashes: InfoHashes?) {
        self.isOn = isOn
        self.port = port
        self.hashes = hashes
    }
}

extension TorrentName: WireCodable {
    public func encode(into writer: inout WireWriter) {
        writer.write(kind.rawValue)
        writer.write(file)
        writer.write(counted: bytes)
    }

    public init(from reader: inout WireReader) throws(WireError) {
        let version = try reader.uint8()
        guard let kind = TorrentKind(rawValue: version) else { throw .unknownVersion(version) }
        guard let name = try Self(reader.fileID(), reader.counted(limit: Posting.nameLimit, what: "a name"), kind: kind)
        else {
            throw .malformed("no file's name")
        }
        self = name
    }
}

extension SeedingStatus: WireCodable {
    public func encode(into writer: inout WireWriter) {
        writer.write(isOn)
        writer.write(port ?? 0)
        writer.write(optional: hashes)
    }

    public init(from reader: inout WireReader) throws(WireError) {
        let (isOn, port) = try (reader.bool(), reader.uint16())
        self.init(isOn: isOn, port: port == 0 ? nil : port, hashes: try reader.optional())
    }
}
