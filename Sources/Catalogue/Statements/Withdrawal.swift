public import Primitives

/// A publisher's signed statement that it no longer offers a file. It voids all the publisher's postings of the file up
/// to a sequence number. Of two withdrawals for the same file and publisher, the one with the higher sequence counts.
///
/// A withdrawal is signed with the publisher's key, so no node can withdraw another node's posting.
public struct Withdrawal: Statement {
    public static let context = "potluck withdrawal 1"

    public let file: FileID
    public let publisher: NodeID
    /// Voids every posting of the file by this publisher with this sequence or a lower one.
    public let sequence: UInt64
    public let at: WallTime
    /// Nodes may forget the withdrawal after this time, when the withdrawn postings have expired everywhere. `nil` if
    /// one of them never expires.
    public let keptUntil: WallTime?
    public var signature: Signature

    /// How long nodes keep a withdrawal after the withdrawn posting has expired. They keep it because a node whose
    /// clock is slow may still consider the posting valid. The clocks of nodes are assumed to differ by no more than
    /// this duration.
    public static let afterlife = Duration.seconds(86_400)

    /// The highest sequence number that an earlier posting can have, even one that the publisher has lost in a restore.
    /// Sequence numbers follow the publisher's clock.
    public var lastKnownSequence: UInt64 { max(sequence, UInt64(clamping: at.milliseconds)) }

    /// Creates an unsigned draft if no signature is given.
    public init(
        file: FileID, publisher: NodeID, sequence: UInt64, at: WallTime, keptUntil: WallTime?,
        signature: Signature = .none
    ) {
        self.file = file
        self.publisher = publisher
        self.sequence = sequence
        self.at = at
        self.keptUntil = keptUntil
        self.signature = signature
    }

    /// A draft that withdraws this posting and all earlier ones of the file by its publisher. No other node can bring back a
    /// posting that has stayed at its publisher, so that one ends now.
    public init(of posting: Posting, at now: WallTime) {
        let end = posting.staysAtPublisher ? now : posting.expires
        self.init(
            file: posting.file, publisher: posting.publisher, sequence: posting.sequence, at: now,
            keptUntil: end.map { min($0 + Self.afterlife, .latest) })
    }

    public var signer: SignerID { .node(publisher) }

    /// Whether this withdrawal makes the posting void.
    public func voids(_ posting: Posting) -> Bool {
        posting.file == file && posting.publisher == publisher && posting.sequence <= sequence
    }

    public func encodeBody(into writer: inout WireWriter) {
        writer.write(file)
        writer.write(publisher)
        writer.write(sequence)
        writer.write(at)
        writer.write(keptUntil != nil)
        if let keptUntil { writer.write(keptUntil) }
    }

    public init(from reader: inout WireReader) throws(WireError) {
        file = try reader.fileID()
        publisher = try reader.nodeID()
        sequence = try reader.uint64()
        at = try reader.wallTime()
        keptUntil = try reader.bool() ? try reader.wallTime() : nil
        signature = try reader.signature()
    }
}
