public import Primitives

/// The address ranges, programs and referring sites that have taken most in this period.
public struct HeavyReaders: Sendable {
    public enum Event: Sendable {
        /// Bytes of this node's own files that it has sent, and those for which it has sent a reader to another node.
        case sent(ByteCount), redirected(ByteCount)
        /// Bytes of other publishers' files.
        case lent(ByteCount)
        case refused
    }

    /// What people use tends to take a large part without being waste.
    public enum Suspicion: Sendable { case none, usual, crawler }

    public struct Row: Weighted {
        /// Nil for a range that has not come since the start, since only its hash is stored.
        public fileprivate(set) var pattern: ReaderPattern?
        public fileprivate(set) var sent = ByteCount.zero
        public fileprivate(set) var redirected = ByteCount.zero
        public fileprivate(set) var lent = ByteCount.zero
        public fileprivate(set) var refusals = 0
        fileprivate var longest = ByteCount.zero
        fileprivate var suspicion = Suspicion.none
        fileprivate var seenAt = WallTime(milliseconds: 0)
        fileprivate var noticedAt = WallTime.latest

        public var isCrawler: Bool { suspicion == .crawler }
        /// About what the connections of its refused requests have cost, which only a firewall can prevent.
        fileprivate var refusalCost: Double { 250 * Double(refusals) }

        /// Many people may share a program, and a class an address.
        fileprivate func isUnusual(_ kind: ReaderPattern.Kind, of whole: Double) -> Bool {
            let (part, downloads): (Double, Int64) =
                isCrawler ? (40, 8) : kind == .range ? (8, 40) : (3, kind == .site ? 8 : 100)
            let taken = sent + redirected
            return Double(taken.bytes) >= whole / part && taken / downloads >= longest
                || refusals >= 10 && taken > .zero && (isCrawler || kind == .range)
                || kind == .range && refusalCost >= whole / 40
        }

        public var weight: Int64 { (sent + redirected + lent).bytes + 1000 * Int64(refusals) }
    }

    public struct Unusual: Sendable {
        public let key: UInt64
        public let row: Row
        /// Whether even refusing it costs much.
        public let isFlood: Bool
    }

    /// All three take about 2 MB. Whoever makes one in a thousand requests stays in them.
    private var tables = [3 of HeaviestEntries<UInt64, Row>](repeating: HeaviestEntries(limit: 3_000))
    private var periodEnds = WallTime.latest
    /// The most rows of each kind that are shown and stored.
    private static let shown = 20
    private static let day = Duration.seconds(86_400)

    public init() {}

    /// - Parameters:
    ///   - key: the hash of `pattern`.
    ///   - length: that of the whole file.
    public mutating func count(
        _ event: Event, for kind: ReaderPattern.Kind, _ key: UInt64, _ pattern: @autoclosure () -> ReaderPattern?,
        _ suspicion: Suspicion, length: ByteCount, at now: WallTime
    ) {
        tables[Self.index(of: kind)].change(key, new: Row()) { row in
            if case nil = row.pattern { row.pattern = pattern() }
            switch event {
            case .sent(let size): row.sent += size
            case .redirected(let size): row.redirected = min(row.redirected + size, AllowanceLimits.largestShare)
            case .lent(let size): row.lent += size
            case .refused: row.refusals += 1
            }
            (row.longest, row.suspicion, row.seenAt) = (max(row.longest, length), suspicion, now)
        }
    }

    public func heaviest(_ kind: ReaderPattern.Kind) -> [Row] {
        tables[Self.index(of: kind)].heaviest(Self.shown).map(\.value)
    }

    /// Begins a new period if it is time, and returns those who take an unusual part of the node's own files. A site or a program may be
    /// welcome, so it is among them only for a day.
    public mutating func review(_ allowance: ReaderAllowance) -> [Unusual] {
        if allowance.isAfter(periodEnds, allowance.period) { self = HeavyReaders() }
        periodEnds = allowance.period.ends
        // A small node may send far more readers to its friends than its own share would pay for.
        let all = tables[Self.index(of: .program)].values.values.reduce(0) {
            $0 + Double(($1.sent + $1.redirected).bytes)
        }
        let whole = max(all, min(Double(allowance.period.whole.bytes), allowance.ample(forFileOf: .zero, beside: 0)))
        var unusual: [Unusual] = []
        for kind in [ReaderPattern.Kind.range, .site, .program] {
            let rows = tables[Self.index(of: kind)].values.filter { _, row in
                row.suspicion != .none && allowance.now - row.seenAt < Self.day && row.isUnusual(kind, of: whole)
            }
            for (key, row) in rows.sorted(by: { ($0.value.weight, $0.key) > ($1.value.weight, $1.key) }) {
                let since = min(row.noticedAt, allowance.now)
                tables[Self.index(of: kind)].change(key, new: row) { $0.noticedAt = since }
                // The program of a loop is also that of other readers.
                let isExplained = kind == .program && !row.isCrawler && !unusual.isEmpty
                if kind == .range || allowance.now - since < Self.day && !isExplained {
                    unusual.append(
                        Unusual(key: key, row: row, isFlood: kind == .range && row.refusalCost >= whole / 40))
                }
            }
        }
        return unusual
    }

    private static func index(of kind: ReaderPattern.Kind) -> Int {
        switch kind {
        case .range: 0
        case .program: 1
        case .site: 2
        }
    }
}

extension HeavyReaders: WireCodable {
    public func encode(into writer: inout WireWriter) {
        writer.write(periodEnds)
        for index in tables.indices {
            let rows = tables[index].heaviest(Self.shown)
            writer.write(UInt8(rows.count))
            for (key, row) in rows {
                writer.write(key)
                writer.write(optional: row.pattern?.kind == .range ? nil : row.pattern)
                for size in [row.sent, row.redirected, row.lent, row.longest] { writer.write(size) }
                writer.write(UInt32(clamping: row.refusals))
                writer.write(row.noticedAt)
            }
        }
    }

    public init(from reader: inout WireReader) throws(WireError) {
        periodEnds = try reader.wallTime()
        for index in tables.indices {
            for _ in try 0..<reader.uint8() {
                let key = try reader.uint64()
                var row = Row(pattern: try reader.optional())
                (row.sent, row.redirected) = try (reader.amount(), reader.amount())
                (row.lent, row.longest) = try (reader.amount(), reader.amount())
                (row.refusals, row.noticedAt) = try (Int(reader.uint32()), reader.wallTime())
                tables[index].change(key, new: row) { _ in }
            }
        }
    }
}
