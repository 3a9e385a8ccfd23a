public import Catalogue
public import Primitives

/// Asks a member to download one block from a holder as a reader would, and to verify it.
///
/// The request carries the evidence that the receiver needs: the publisher's posting, the holder's own announcement of
/// its copy, and the proof of the block's hash. The receiver believes only the bytes that it downloads itself.
public struct AuditRequest: Hashable, Sendable {
    public let posting: Posting
    public let announcement: HolderAnnouncement
    public let proof: BlockProof
    /// Whether the sender has received wrong bytes for this block.
    public var isAccusation: Bool

    /// The most bytes that are downloaded before and after the block, so that the holder cannot tell an audit from a
    /// reader's request by its range.
    public static let margin = ByteCount.kibibytes(4)

    /// Returns nil if the arguments are not about the same file, or the holder has no copy for readers. Also returns nil
    /// if the file is private, or only some members may hold it.
    public init?(posting: Posting, announcement: HolderAnnouncement, proof: BlockProof, isAccusation: Bool = false) {
        guard announcement.file == posting.file, [.complete, .filling].contains(announcement.state),
            posting.audience == .network,
            !posting.file.isPrivate, proof.fits(posting.geometry)
        else { return nil }
        self.posting = posting
        self.announcement = announcement
        self.proof = proof
        self.isAccusation = isAccusation
    }

    public var holder: NodeID { announcement.holder }
}

/// The result of downloading and verifying a block.
public enum AuditOutcome: Hashable, Sendable {
    case passed
    case wrongBytes
    /// The proof of the block is false, or the holder did not send the requested range.
    case inconclusive
}

extension AuditRequest: StatementContainer {
    public var statements: [any Statement] { [posting, announcement] }
}

extension AuditRequest: WireCodable {
    public func encode(into writer: inout WireWriter) {
        writer.write(posting)
        writer.write(announcement)
        writer.write(proof)
        writer.write(isAccusation)
    }

    public init(from reader: inout WireReader) throws(WireError) {
        let request = AuditRequest(
            posting: try reader.value(), announcement: try reader.value(), proof: try reader.value(),
            isAccusation: try reader.bool())
        guard let request else { throw .malformed("an audit whose parts do not fit together") }
        self = request
    }
}
