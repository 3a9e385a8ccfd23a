public import Primitives

/// The readers who get none of one publisher's files.
public struct BlockList: Equatable, Sendable {
    public struct Entry: Equatable, Sendable {
        public let pattern: ReaderPattern
        /// `WallTime.latest` if it has no end.
        public let until: WallTime

        public init(_ pattern: ReaderPattern, until: WallTime) { (self.pattern, self.until) = (pattern, until) }
    }

    /// Each request is compared with all entries.
    public static let limit = 250

    public var entries: [Entry]

    public init(_ entries: [Entry] = []) { self.entries = entries }

    /// Whether an entry that has not ended matches.
    public func contains(at now: WallTime, where matches: (ReaderPattern) -> Bool) -> Bool {
        entries.contains { now < $0.until && matches($0.pattern) }
    }
}

extension ReaderPattern {
    /// Whether all readers of the other one are among these.
    public func covers(_ other: ReaderPattern) -> Bool {
        switch (self, other) {
        case (.range(let own), .range(let other)): own.prefixLength <= other.prefixLength && own.contains(other.first)
        case (.program(let own), .program(let other)): own.lowercased() == other.lowercased()
        case (.site(let own), .site(let other)): other == own || other.hasSuffix("." + own)
        case (.range, _), (.program, _), (.site, _): false
        }
    }
}

extension BlockList.Entry: WireCodable {
    public func encode(into writer: inout WireWriter) {
        writer.write(pattern)
        writer.write(until)
    }

    public init(from reader: inout WireReader) throws(WireError) {
        (pattern, until) = try (reader.value(), reader.wallTime())
    }
}

extension BlockList: WireCodable {
    public func encode(into writer: inout WireWriter) { writer.write(shortList: entries) }

    public init(from reader: inout WireReader) throws(WireError) {
        entries = try reader.shortList(limit: Self.limit, what: "blocked readers")
    }
}
