public import Catalogue
public import Primitives
public import Routing

/// The copies that a supporter has begun, and the part that it fetches next. See Sources/Design/Copies.md#filling-copies.
public struct SupportedFills: Sendable {
    public struct Part: Equatable, Sendable {
        public let posting: Posting
        public let pieces: Range<Int>

        public var bytes: Range<Int64> { posting.geometry.bytes(of: pieces) }
    }

    private struct Piece: Equatable, Sendable {
        let file: FileID
        let index: Int
    }

    private struct Fill: Sendable {
        let posting: Posting
        var have: Bitfield
        var backoff = Backoff(from: .seconds(2))
    }

    /// A file is fetched in parts of this size, so that a broken connection loses little. Readers wait for a whole part, so they get
    /// shorter ones.
    private static let partSize = (usual: ByteCount.mebibytes(4), forReaders: ByteCount.mebibytes(1))
    /// A part that fails again after this pause is given up.
    private static let lastPause = Duration.seconds(16)

    /// The one that was read last comes first.
    private var fills: [Fill] = []
    private var readers = WaitingReaders<Piece>()

    public init() {}

    /// Whether a file gets readers while it is fetched. Shorter ones arrive all at once.
    public static func servesEarly(_ posting: Posting) -> Bool { posting.length > partSize.usual }

    /// What readers can get of a file that is wanted, whether or not it is begun.
    public func copy(of posting: Posting) -> RoutingFile.OwnCopy {
        guard Self.servesEarly(posting) else { return .none }
        let runs = fills.first { $0.posting.file == posting.file }?.have.runs ?? []
        return .filling(pieceSize: posting.pieceSize, has: runs.map { posting.geometry.bytes(of: $0) }, isGrowing: true)
    }

    public mutating func readerWaits(at offset: Int64, in posting: Posting, _ now: Instant) {
        let index = index(of: posting)
        fills.insert(fills.remove(at: index), at: 0)
        guard let piece = posting.geometry.pieces(covering: offset..<offset + 1).first, !fills[0].have[piece] else {
            return
        }
        readers.wait(for: Piece(file: posting.file, index: piece), at: now)
    }

    /// - Parameter wanted: the file to begin if none is under way.
    public mutating func next(else wanted: Posting?, at now: Instant) -> Part? {
        let read = fills.first { $0.posting.file == readers.pieces.first?.file }
        guard let posting = (read ?? fills.first)?.posting ?? wanted else { return nil }
        let index = index(of: posting)
        let have = fills[index].have
        // The publisher begins with an audit, which is a reader too.
        let isRead = readers.areHere(at: now) || have.isEmpty
        let size = isRead && Self.servesEarly(posting) ? Self.partSize.forReaders : Self.partSize.usual
        let first = readers.pieces.first?.index ?? have.firstMissing(in: 0..<have.count) ?? have.count
        let end = min(have.count, first + Int(max(1, size.bytes / posting.pieceSize.bytes)))
        return Part(posting: posting, pieces: first..<(have.firstPresent(in: first..<end) ?? end))
    }

    /// Returns whether the file is whole now.
    public mutating func arrive(_ part: Part) -> Bool {
        guard let index = fills.firstIndex(where: { $0.posting == part.posting }) else { return false }
        fills[index].have.insert(part.pieces)
        fills[index].backoff.reset()
        readers.release { $0.file == part.posting.file && part.pieces.contains($0.index) }
        return fills[index].have.isFull
    }

    /// Returns the pause before the next attempt; nil if the copy has to be given up.
    public mutating func fail(_ part: Part) -> Duration? {
        guard let index = fills.firstIndex(where: { $0.posting == part.posting }),
            fills[index].backoff.pause < Self.lastPause
        else { return nil }
        return fills[index].backoff.next(upTo: Self.lastPause)
    }

    /// Call this when a copy is finished, given up, or no longer wanted.
    public mutating func end(_ file: FileID) {
        fills.removeAll { $0.posting.file == file }
        readers.release { $0.file == file }
    }

    /// Begins the copy, if need be.
    private mutating func index(of posting: Posting) -> Int {
        if let index = fills.firstIndex(where: { $0.posting.file == posting.file }) { return index }
        fills.append(Fill(posting: posting, have: Bitfield(count: posting.geometry.count)))
        return fills.count - 1
    }
}
