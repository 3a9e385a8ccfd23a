public import Primitives

/// Checks a file's bytes before they are sent, because they might be corrupt on disk.
public protocol OutgoingPieceVerifier: Sendable {
    /// Whether all these bytes are in memory, and were verified after they were loaded. Does not wait for the disk.
    /// - Parameter isFilling: whether this node is writing other pieces to the file. If so, a write does not invalidate
    ///   earlier checks.
    func isVerified(_ bytes: Range<Int64>, of file: FileID, isFilling: Bool, on descriptor: Int32) -> Bool

    /// Reads these bytes into memory, and verifies every piece that contains any of them. This waits for the disk.
    /// - Throws: `DamagedPiece` if a piece does not match the manifest or cannot be read, and another error if the
    ///   manifest is not known.
    func verify(_ bytes: Range<Int64>, of file: FileID, isFilling: Bool, on descriptor: Int32) throws

    /// As long as the result exists, a file of which some bytes were verified can be verified further, even if it is
    /// removed from the node.
    func hold(_ file: FileID) -> (any Sendable)?
}

extension OutgoingPieceVerifier {
    public func hold(_ file: FileID) -> (any Sendable)? { nil }
}

/// A piece on disk does not match its file's manifest, or cannot be read.
public struct DamagedPiece: Error {
    public let piece: Int
    /// The error from the disk, if the piece could not be read.
    public let cause: (any Error)?

    public init(_ piece: Int, cause: (any Error)? = nil) {
        self.piece = piece
        self.cause = cause
    }
}
