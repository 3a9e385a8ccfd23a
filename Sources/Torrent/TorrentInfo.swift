public import Catalogue
import Crypto
public import Primitives

/// The names of a torrent. One of version 1 has only one, so the others repeat it.
public struct InfoHashes: Hashable, Sendable {
    public static let length = 20

    public let v1: [UInt8]
    public let v2: Bytes32
    /// aria2 drops the empty key from the file tree before it hashes, and so knows the torrent by this name.
    let ofAria2: [UInt8]

    /// As handshakes and announcements have them.
    public var short: [[UInt8]] { [v1, ofAria2, Array(v2.array.prefix(Self.length))] }
    var isHybrid: Bool { v1 != ofAria2 }
}

extension InfoHashes {
    fileprivate init(ofVersion1 hash: [UInt8]) {
        let padded = Bytes32(hash + repeatElement(0, count: 32 - Self.length))
        self.init(v1: hash, v2: padded ?? .zero, ofAria2: hash)
    }
}

extension InfoHashes: WireCodable {
    public func encode(into writer: inout WireWriter) {
        writer.write(raw: v1)
        writer.write(v2)
        writer.write(raw: ofAria2)
    }

    public init(from reader: inout WireReader) throws(WireError) {
        self.init(
            v1: try reader.raw(count: Self.length), v2: try reader.bytes32(),
            ofAria2: try reader.raw(count: Self.length))
    }
}

/// Computes the SHA-1 of a piece, which BitTorrent v1 and Metalink need.
public struct V1PieceHasher {
    private var hasher = Insecure.SHA1()

    public init() {}

    public mutating func update(_ bytes: UnsafeRawBufferPointer) { hasher.update(bufferPointer: bytes) }

    public func finish() -> [UInt8] { Array(hasher.finalize()) }
}

/// A torrent of one file (BEP 3 and 52). Its hashes depend only on its kind, the file's bytes and the name.
public struct TorrentInfo: Sendable {
    public let file: FileID
    public let name: String
    public let kind: TorrentKind
    public let geometry: PieceGeometry
    /// Twenty bytes for each piece.
    public let v1Pieces: [UInt8]
    public let hashes: InfoHashes
    let tree: PieceTree
    /// The encoded info dictionary.
    let metadata: [UInt8]
    private let dictionary: Bencode

    public init(
        file: FileID, name: String, kind: TorrentKind = .hybrid, _ geometry: PieceGeometry, pieces: [Bytes32],
        v1Pieces: [UInt8]
    ) {
        precondition(v1Pieces.count == geometry.count * InfoHashes.length, "every piece has its hash")
        (self.file, self.name, self.geometry, self.v1Pieces) = (file, name, geometry, v1Pieces)
        (self.kind, tree) = (kind, PieceTree(geometry, pieces: pieces))
        let length = Bencode.integer(geometry.length.bytes)
        let entry = Bencode.fields(["length": length, "pieces root": tree.root.map { .bytes($0.array) }])
        func info(with entry: Bencode?) -> Bencode {
            .fields([
                "file tree": kind == .hybrid ? .fields([name: .fields(["": entry])]) : nil, "length": length,
                "meta version": kind == .hybrid ? .integer(2) : nil,
                "name": .text(name), "piece length": .integer(geometry.pieceSize.bytes), "pieces": .bytes(v1Pieces),
            ])
        }
        dictionary = info(with: entry)
        metadata = dictionary.encoded
        let v1 = Array(Insecure.SHA1.hash(data: metadata))
        guard kind == .hybrid else {
            hashes = InfoHashes(ofVersion1: v1)
            return
        }
        var v2 = WholeFileHasher()
        metadata.withUnsafeBytes { v2.update($0) }
        hashes = InfoHashes(
            v1: v1, v2: v2.finish(),
            ofAria2: Array(Insecure.SHA1.hash(data: info(with: nil).encoded)))
    }

    /// The `.torrent` file. Each tracker has a tier of its own, so that all clients try them in one order, and meet.
    public func torrent(trackers: [String], webSeeds: [String]) -> [UInt8] {
        var layers: [[UInt8]: Bencode] = [:]
        if geometry.count > 1, let root = tree.root { layers[root.array] = .bytes(tree.pieces.flatMap(\.array)) }
        return Bencode.fields([
            "announce": trackers.first.map(Bencode.text), "announce-list": .list(trackers.map { .list([.text($0)]) }),
            "info": dictionary, "piece layers": kind == .hybrid ? .dictionary(layers) : nil,
            "url-list": webSeeds.isEmpty ? nil : .list(webSeeds.map(Bencode.text)),
        ]).encoded
    }
}
