import Catalogue
import Primitives

/// The first bytes of a torrent client.
public struct PeerHandshake: Equatable, Sendable {
    public static let length = 68
    public static let firstByte: UInt8 = 19
    private static let title = [firstByte] + "BitTorrent protocol".utf8
    /// In byte 5, the bit means extensions (BEP 10); in byte 7, version 2.
    private static let featureBit: UInt8 = 0x10

    public let infoHash: [UInt8]
    let hasExtensions: Bool
    private let knowsVersion2: Bool

    public init?(_ bytes: [UInt8]) {
        guard bytes.count >= Self.length, bytes.starts(with: Self.title) else { return nil }
        hasExtensions = bytes[25] & Self.featureBit != 0
        knowsVersion2 = bytes[27] & Self.featureBit != 0
        infoHash = Array(bytes[28..<48])
    }

    /// Whether the bytes look like the random key with which clients try an encrypted handshake first.
    public static func isEncrypted(_ bytes: some Collection<UInt8>) -> Bool {
        (96...608).contains(bytes.count) && bytes.prefix(4).contains { !(0x20...0x5A).contains($0) }
            && bytes.prefix(96).count { $0 >= 0x80 } >= 24
    }

    /// A client that knows version 2 is upgraded to it; libtorrent sometimes insists on that.
    func reply(from node: NodeID, _ hashes: InfoHashes) -> [UInt8] {
        let infoHash = knowsVersion2 ? Array(hashes.v2.array.prefix(InfoHashes.length)) : infoHash
        let features: [UInt8] = [0, 0, 0, 0, 0, Self.featureBit, 0, hashes.isHybrid ? Self.featureBit : 0]
        return Array(
            [Self.title, features, infoHash, Array("-PL0100-".utf8), Array(node.bytes.array.prefix(12))].joined())
    }
}

/// What a seed needs to know of a client's message.
enum PeerMessage: Equatable {
    case has([Int])
    case request(Range<Int64>)
    case cancel(Range<Int64>)
    case hashRequest(HashRequest)
    /// The number under which the client wants the metadata.
    case extensions(metadata: UInt8?)
    case metadataRequest(Int64)
    case other

    enum Kind: UInt8 {
        case unchoke = 1, have = 4, bitfield, request, piece, cancel
        case extended = 20, hashRequest, hashes, hashReject

        /// The length and the kind of a message, and what `fields` writes. `following` more bytes have to come.
        func message(following: Int = 0, _ fields: (inout WireWriter) -> Void = { _ in }) -> [UInt8] {
            var body = WireWriter()
            fields(&body)
            return UInt32(1 + body.count + following).wireBytes + [rawValue] + body.bytes
        }
    }

    /// The longest message that a client has reason to send is the bitfield.
    static let lengthLimit = 1 + PieceGeometry.pieceLimit / 8
    /// The number under which this side takes requests for the metadata.
    static let metadataNumber: UInt8 = 1

    /// - Parameter bytes: a message without its length.
    init(_ bytes: ArraySlice<UInt8>, _ geometry: PieceGeometry) throws(WireError) {
        var reader = WireReader(bytes.dropFirst())
        switch bytes.first.flatMap(Kind.init) {
        case .have: self = .has([try Self.piece(&reader, geometry)])
        case .bitfield:
            let pieces = 0..<min(geometry.count, reader.remaining * 8)
            self = .has(pieces.filter { bytes[bytes.startIndex + 1 + $0 / 8] & (0x80 >> ($0 % 8)) != 0 })
        case .request: self = .request(try Self.block(&reader, geometry))
        case .cancel: self = .cancel(try Self.block(&reader, geometry))
        case .hashRequest: self = .hashRequest(try reader.value())
        case .extended: self = try Self.extended(number: reader.uint8(), bytes.dropFirst(2))
        case .piece, .hashes: throw .malformed("an answer to no request")
        case .unchoke, .hashReject, nil: self = .other
        }
    }

    private static func extended(number: UInt8, _ bytes: ArraySlice<UInt8>) throws(WireError) -> Self {
        guard number <= metadataNumber else { return .other }
        var rest = bytes
        let fields = try Bencode(taking: &rest)
        if number == 0 {
            return .extensions(metadata: fields["m"]?["ut_metadata"]?.integer.flatMap(UInt8.init(exactly:)))
        }
        return fields["msg_type"] == .integer(0) ? .metadataRequest(fields["piece"]?.integer ?? -1) : .other
    }

    private static func piece(_ reader: inout WireReader, _ geometry: PieceGeometry) throws(WireError) -> Int {
        let piece = Int(try reader.uint32())
        guard piece < geometry.count else { throw .malformed("no such piece") }
        return piece
    }

    private static func block(_ reader: inout WireReader, _ geometry: PieceGeometry) throws(WireError) -> Range<Int64> {
        let piece = geometry.bytes(of: try piece(&reader, geometry))
        let (start, length) = try (piece.lowerBound + Int64(reader.uint32()), Int64(reader.uint32()))
        guard (1...PieceGeometry.blockSize.bytes).contains(length), start + length <= piece.upperBound else {
            throw .malformed("no such block")
        }
        return start..<start + length
    }
}
