public import Primitives

/// Bytes in both directions.
public struct TwoWayTraffic: Equatable, Sendable {
    public let sent: ByteCount
    public let received: ByteCount

    public static let zero = TwoWayTraffic(sent: .zero)

    /// Values are clamped, so that no sum overflows and no difference is negative.
    public init(sent: ByteCount, received: ByteCount = .zero) {
        self.sent = Swift.min(Swift.max(.zero, sent), AllowanceLimits.largestShare)
        self.received = Swift.min(Swift.max(.zero, received), AllowanceLimits.largestShare)
    }

    static func + (left: Self, right: Self) -> Self {
        Self(sent: left.sent + right.sent, received: left.received + right.received)
    }
    static func - (left: Self, right: Self) -> Self {
        Self(sent: left.sent - right.sent, received: left.received - right.received)
    }

    func max(_ other: Self) -> Self { self + (other - self) }
    func min(_ other: Self) -> Self { self - (self - other) }

    func scaled(by factor: Double) -> Self { scaled(by: (factor, factor)) }

    func scaled(by factors: (sent: Double, received: Double)) -> Self {
        Self(
            sent: ByteCount(clamping: Double(sent.bytes) * factors.sent),
            received: ByteCount(clamping: Double(received.bytes) * factors.received))
    }

    /// The bytes that come out of the same allowance as what the node sends.
    func competing(_ counts: BilledDirections) -> ByteCount { counts == .both ? sent + received : sent }
}

extension TwoWayTraffic: WireCodable {
    public func encode(into writer: inout WireWriter) {
        writer.write(sent)
        writer.write(received)
    }

    public init(from reader: inout WireReader) throws(WireError) {
        self.init(sent: try reader.byteCount(), received: try reader.byteCount())
    }
}
