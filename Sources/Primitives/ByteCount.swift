/// A number of bytes. The difference of two counts can be negative. Negative counts from peers are refused.
public struct ByteCount: Hashable, Comparable, Sendable {
    public var bytes: Int64

    @inlinable
    public init(_ bytes: Int64) {
        self.bytes = bytes
    }

    @inlinable
    public init(_ bytes: Int) {
        self.bytes = Int64(bytes)
    }

    public static let zero = ByteCount(0 as Int64)
    public static let max = ByteCount(Int64.max)

    @inlinable
    public static func kibibytes(_ count: Int64) -> ByteCount { ByteCount(count << 10) }
    @inlinable
    public static func mebibytes(_ count: Int64) -> ByteCount { ByteCount(count << 20) }
    @inlinable
    public static func megabytes(_ count: Int64) -> ByteCount { ByteCount(count * 1_000_000) }
    @inlinable
    public static func gigabytes(_ count: Int64) -> ByteCount { ByteCount(count * 1_000_000_000) }

    @inlinable
    public static func < (left: Self, right: Self) -> Bool { left.bytes < right.bytes }
    @inlinable
    public static func + (left: Self, right: Self) -> Self { ByteCount(left.bytes + right.bytes) }
    @inlinable
    public static func - (left: Self, right: Self) -> Self { ByteCount(left.bytes - right.bytes) }
    @inlinable
    public static func * (left: Self, right: Int64) -> Self { ByteCount(left.bytes * right) }
    @inlinable
    public static func / (left: Self, right: Int64) -> Self { ByteCount(left.bytes / right) }
    @inlinable
    public static func += (left: inout Self, right: Self) { left.bytes += right.bytes }
    @inlinable
    public static func -= (left: inout Self, right: Self) { left.bytes -= right.bytes }

    /// This count divided by `whole`; 0 if `whole` is zero.
    @inlinable
    public func fraction(of whole: ByteCount) -> Double {
        whole.bytes == 0 ? 0 : Double(bytes) / Double(whole.bytes)
    }

    /// The total for a month if this many bytes are granted in each `period`; at most `.max`.
    public func monthly(every period: Duration) -> ByteCount {
        ByteCount(Int64(exactly: (Double(bytes) * (Duration.month / period)).rounded()) ?? .max)
    }

    /// The given percentage of this count, rounded down. The division comes first, to avoid an overflow.
    @inlinable
    public func percent(_ percent: Int64) -> ByteCount {
        ByteCount(bytes / 100 * percent + bytes % 100 * percent / 100)
    }

    /// What sending this many bytes will probably take of an allowance: with packet headers, and with what is reserved for
    /// sending the first mebibyte again.
    @inlinable
    public var withPackets: ByteCount { ByteCount(bytes + bytes / 16 + Swift.min(bytes, 1 << 20) / 8) }
}

extension ByteCount: CustomStringConvertible {
    /// Decimal units with three significant digits, as providers' invoices write them: `"1.50 GB"`, `"40 B"`.
    public var description: String {
        guard bytes.magnitude >= 1000 else { return "\(bytes) B" }
        let digits = String(bytes.magnitude)
        let unit = ["kB", "MB", "GB", "TB", "PB", "EB"][(digits.count - 4) / 3]
        let whole = digits.prefix((digits.count - 1) % 3 + 1)
        let decimals = digits.prefix(3).dropFirst(whole.count)
        return "\(bytes < 0 ? "-" : "")\(whole)\(decimals.isEmpty ? "" : ".")\(decimals) \(unit)"
    }
}

extension ByteCount {
    /// Reads a decimal number and a unit, in any case: `"10GB"`, `"8 GiB"`, `"1,5 MB"`, `"4096"`. Units are decimal
    /// (kB, MB, …) or binary (KiB, MiB, …). Nil if the text is malformed, negative, or too large for an `Int64`.
    public init?(_ text: some StringProtocol) {
        let compact = text.asciiFolded.lowercased().filter { $0 != " " }
        let number = compact.prefix(while: Self.isInNumber)
        let unit = compact.dropFirst(number.count)
        guard let factor = Self.units[String(unit)] else { return nil }
        guard let parts = Self.parts(of: number), let whole = Int64(parts[0]) else { return nil }
        let (large, overflow) = whole.multipliedReportingOverflow(by: factor)
        guard !overflow else { return nil }
        guard parts.count == 2 else {
            self.init(large)
            return
        }
        guard !parts[1].isEmpty, parts[1].count <= 9, let decimals = Int64(parts[1]) else { return nil }
        let scale = (0..<parts[1].count).reduce(into: Int64(1)) { scale, _ in scale *= 10 }
        let small = factor / scale * decimals + factor % scale * decimals / scale
        let (sum, carry) = large.addingReportingOverflow(small)
        guard !carry else { return nil }
        self.init(sum)
    }

    private static let units: [String: Int64] = [
        "": 1, "b": 1,
        "k": 1000, "kb": 1000, "kib": 1 << 10,
        "m": 1_000_000, "mb": 1_000_000, "mib": 1 << 20,
        "g": 1_000_000_000, "gb": 1_000_000_000, "gib": 1 << 30,
        "t": 1_000_000_000_000, "tb": 1_000_000_000_000, "tib": 1 << 40,
        "p": 1_000_000_000_000_000, "pb": 1_000_000_000_000_000, "pib": 1 << 50,
    ]
}
