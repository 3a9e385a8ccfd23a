public import Primitives

/// A holder's report to a tracker: how many bytes of a file the holder lately sent to readers. Each report states
/// totals, not changes, so a lost or repeated report does no harm.
public struct DemandReport: Hashable, Sendable {
    /// The readers of one region.
    public struct Part: Hashable, Sendable {
        public let region: ReaderRegion
        /// This region's part of the bytes sent, from 0 to 255 (all). Readers in unknown regions are not counted.
        public let weight: UInt8

        public init(region: ReaderRegion, weight: UInt8) {
            self.region = region
            self.weight = weight
        }
    }

    public let file: FileID
    /// The bytes of the file that the holder lately sent to readers. Older bytes count less (`RecentBytes`).
    public let taken: ByteCount
    /// How many bytes of the file the holder can still send before its allowance is renewed.
    public let remaining: ByteCount
    /// The regions of the holder's readers, in ascending order.
    public let parts: [Part]
    /// Whether readers were just told to come back later, because no holder had enough allowance left to send the file.
    public let areReadersWaiting: Bool

    public static let partLimit = 16

    public init(file: FileID, taken: ByteCount, remaining: ByteCount, parts: [Part], areReadersWaiting: Bool = false) {
        self.file = file
        self.taken = taken
        self.remaining = remaining
        self.parts = parts
        self.areReadersWaiting = areReadersWaiting
    }
}

extension DemandReport: WireCodable {
    public func encode(into writer: inout WireWriter) {
        writer.write(file)
        writer.write(QuantisedByteCount(taken))
        writer.write(QuantisedByteCount(remaining))
        writer.write(UInt8(parts.count))
        for part in parts {
            writer.write(part.region)
            writer.write(part.weight)
        }
        writer.write(areReadersWaiting)
    }

    public init(from reader: inout WireReader) throws(WireError) {
        file = try reader.fileID()
        taken = try Self.count(from: &reader)
        remaining = try Self.count(from: &reader)
        let count = Int(try reader.uint8())
        guard count <= Self.partLimit else {
            throw .tooLong(what: "regions of readers", count: count, limit: Self.partLimit)
        }
        var parts: [Part] = []
        for _ in 0..<count { parts.append(Part(region: try ReaderRegion(from: &reader), weight: try reader.uint8())) }
        self.parts = parts
        areReadersWaiting = try reader.bool()
    }

    /// Several codes of `QuantisedByteCount` stand for the same small byte count. Only one of them is valid on the
    /// wire.
    private static func count(from reader: inout WireReader) throws(WireError) -> ByteCount {
        let quantised = try QuantisedByteCount(from: &reader)
        guard QuantisedByteCount(quantised.byteCount) == quantised else {
            throw .malformed("a byte count in a non-canonical form")
        }
        return quantised.byteCount
    }
}
