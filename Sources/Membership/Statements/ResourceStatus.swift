public import Primitives

/// A node's signed values that change often: remaining bytes, load, free disk space and coordinate. A newer status also
/// shows that the node is alive. So it refutes suspicions, and the failure votes of members that knew only an older
/// status.
public struct ResourceStatus: Statement {
    public static let context = "potluck status 1"
    /// The largest status in wire form, with its signature.
    public static let byteLimit = 112
    public static let heaviestLoad: UInt8 = 7

    public var node: ShortID
    /// Orders the statuses of one node.
    public var version: UInt64
    /// The bytes that the node can still send to clients in the current period of its allowance.
    public var remaining: QuantisedByteCount
    /// How busy the node is, 0 to 7.
    public var load: UInt8
    public var freeDisk: QuantisedByteCount
    public var coordinate: NetworkCoordinate?
    public var signature: Signature

    public init(
        node: ShortID, version: UInt64, remaining: QuantisedByteCount, load: UInt8, freeDisk: QuantisedByteCount,
        coordinate: NetworkCoordinate? = nil, signature: Signature = .none
    ) {
        self.node = node
        self.version = version
        self.remaining = remaining
        self.load = min(load, Self.heaviestLoad)
        self.freeDisk = freeDisk
        self.coordinate = coordinate
        self.signature = signature
    }

    public var signer: SignerID { .member(node) }

    /// Whether the node can send nothing more to clients in the current period.
    public var isExhausted: Bool { remaining == .nothing }

    /// Whether this is the last status before the node stops: nothing to send, no disk space, and the heaviest load.
    /// Nodes of the first release do not recognise such a status, and only conclude that the allowance is spent. The
    /// first status after the node's next start replaces it.
    public var isFarewell: Bool { isExhausted && freeDisk == .nothing && load == Self.heaviestLoad }

    public func encodeBody(into writer: inout WireWriter) {
        writer.write(node)
        writer.write(version)
        writer.write(remaining)
        writer.write(load)
        writer.write(freeDisk)
        writer.write(optional: coordinate)
    }

    public init(from reader: inout WireReader) throws(WireError) {
        node = try reader.shortID()
        version = try reader.version()
        remaining = try reader.value()
        load = try reader.uint8()
        guard load <= Self.heaviestLoad else { throw .malformed("a load class above 7") }
        freeDisk = try reader.value()
        coordinate = try reader.optional()
        signature = try reader.signature()
    }
}
