public import Primitives

/// The last entry of an index of names. Nodes of version 0.4.0 pass it on with the others, and never read it.
public struct LineageEntry: WireCodable, Equatable, Sendable {
    public static let key: [UInt8] = [0xFF]

    public let lineage: Lineage
    /// Shows the publisher that a holder has not made the lineage up.
    private let proof: Bytes32

    public init(_ lineage: Lineage, _ key: RecoveryKey) {
        self.lineage = lineage.shortened
        proof = IndexBlock.id(of: key.seal(self.lineage.wireBytes))
    }

    public func isMade(with key: RecoveryKey) -> Bool { self == LineageEntry(lineage, key) }

    public func encode(into writer: inout WireWriter) {
        writer.write(lineage)
        writer.write(proof)
    }

    public init(from reader: inout WireReader) throws(WireError) {
        (lineage, proof) = try (reader.value(), reader.bytes32())
    }
}
