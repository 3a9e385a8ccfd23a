/// A signed message that other nodes can pass on, such as a node's contact card or its offer of a file.
///
/// The signature covers `context` and the body in wire form, so it cannot be reused for another kind of statement.
public protocol Statement: WireCodable, Hashable, Sendable {
    /// The kind of statement and its version: `"potluck card 1"`.
    static var context: String { get }
    var signer: SignerID { get }
    var signature: Signature { get set }
    /// Writes the signed fields, without the signature.
    func encodeBody(into writer: inout WireWriter)
}

/// The node whose key verifies a statement.
public enum SignerID: Hashable, Sendable {
    /// The key is in the statement.
    case node(NodeID)
    /// The key is in the card of the member with this short ID.
    case member(ShortID)
}

extension Statement {
    /// The bytes that the signature covers.
    public var signedBytes: [UInt8] {
        var writer = WireWriter(capacity: 320)
        writer.write(raw: Self.context.utf8)
        writer.write(0 as UInt8)
        encodeBody(into: &writer)
        return writer.bytes
    }

    public func encode(into writer: inout WireWriter) {
        encodeBody(into: &writer)
        writer.write(signature)
    }
}

/// A value that contains statements. It counts as verified if the signatures of all its statements are valid.
public protocol StatementContainer: Hashable, Sendable {
    var statements: [any Statement] { get }
}

/// A container that is still useful without some of its statements.
public protocol PartiallyVerifiable: StatementContainer {
    /// Returns the container without the statements for whose index `holds` returns false. Statements that the
    /// container cannot do without are always kept.
    func keeping(_ holds: (Int) -> Bool) -> Self
}
