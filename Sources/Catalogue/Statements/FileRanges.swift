public import Primitives

/// Digests of the files that two members have in common, by which they find those on which they disagree.
public struct FileRanges: Hashable, Sendable {
    public struct Range: Hashable, Sendable {
        /// The first eight bytes of the files' IDs.
        public let prefixes: ClosedRange<UInt64>
        let digest: UInt64

        public init(_ prefixes: ClosedRange<UInt64>, digest: UInt64) {
            (self.prefixes, self.digest) = (prefixes, digest)
        }
    }

    public static let limit = 4096

    /// In ascending order, so that the answer takes one pass over the files.
    public let ranges: [Range]
    /// A random number that goes into the digests, so that nobody can post files whose digests cancel each other.
    let salt: UInt64
    /// Whether the receiver should compare its files too. Each side finds only the files that it knows itself.
    let asksBack: Bool

    public init(_ ranges: [Range], salt: UInt64, asksBack: Bool) {
        (self.ranges, self.salt, self.asksBack) = (ranges, salt, asksBack)
    }
}

extension FileRanges: WireCodable {
    public func encode(into writer: inout WireWriter) {
        writer.write(list: ranges)
        writer.write(salt)
        writer.write(asksBack)
    }

    public init(from reader: inout WireReader) throws(WireError) {
        ranges = try reader.list(limit: Self.limit, what: "ranges of files")
        salt = try reader.uint64()
        asksBack = try reader.bool()
        guard zip(ranges, ranges.dropFirst()).allSatisfy({ $0.prefixes.upperBound <= $1.prefixes.lowerBound }) else {
            throw .malformed("ranges of files that are not in ascending order")
        }
    }
}

extension FileRanges.Range: WireCodable {
    public func encode(into writer: inout WireWriter) {
        writer.write(prefixes.lowerBound)
        writer.write(prefixes.upperBound)
        writer.write(digest)
    }

    public init(from reader: inout WireReader) throws(WireError) {
        let (first, last) = (try reader.uint64(), try reader.uint64())
        guard first <= last else { throw .malformed("a range of files that ends before it begins") }
        self.init(first...last, digest: try reader.uint64())
    }
}
