public import Primitives

/// A member's signed statement that it gets no answers from another member. A member counts as dead when members of
/// three branches (see `InviteTree`) have signed such votes about it.
public struct FailureVote: Statement {
    public static let context = "potluck verdict 1"

    public var subject: ShortID
    public var issuer: ShortID
    /// The newest version of the subject's card and status that the issuer knows. A later status refutes the vote.
    public var version: UInt64
    public var signature: Signature

    public init(subject: ShortID, issuer: ShortID, version: UInt64, signature: Signature = .none) {
        self.subject = subject
        self.issuer = issuer
        self.version = version
        self.signature = signature
    }

    public var signer: SignerID { .member(issuer) }

    public func encodeBody(into writer: inout WireWriter) {
        writer.write(subject)
        writer.write(issuer)
        writer.write(version)
    }

    public init(from reader: inout WireReader) throws(WireError) {
        self.init(
            subject: try reader.shortID(), issuer: try reader.shortID(), version: try reader.version(),
            signature: try reader.signature())
    }
}
