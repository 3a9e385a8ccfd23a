public import Primitives

/// A file as a mirror should have it.
public struct MirrorCopy: Hashable, Sendable {
    /// Below the mirror's URL, not encoded.
    public let path: String
    public let file: FileID
    public let length: ByteCount

    public init(_ file: FileID, of length: ByteCount, at path: String) {
        (self.path, self.file, self.length) = (path, file, length)
    }

    /// Stands for the mirror's URL itself. Any answer for it shows that the mirror is alive.
    public static let root = MirrorCopy(FileID(.zero), of: .zero, at: "")
}

/// What this node asks of a plain web server.
public struct MirrorRequest: Equatable, Sendable {
    public enum Kind: Sendable {
        /// Asks for the file's last bytes, which shows its version.
        case probe
        /// Verifies the whole file, or some of its blocks if receiving is billed.
        case check
        /// Verifies the whole file in any case, since there is a reason to doubt it.
        case wholeCheck
        case blockAudit, wholeAudit, sample
    }

    public let copy: MirrorCopy
    public let kind: Kind
    /// What the last probe has shown.
    public let seen: MirrorVersion?
    public let began: Instant

    public init(_ kind: Kind, of copy: MirrorCopy, seen: MirrorVersion? = nil, at now: Instant) {
        (self.copy, self.kind, self.seen, began) = (copy, kind, seen, now)
    }
}

/// What a mirror shows of a file that has the right length.
public struct MirrorVersion: Equatable, Sendable {
    /// A hash of its `ETag` or its date, and of its last bytes.
    public var mark: UInt64
    public var hasRanges = true
    /// Whether the scripts of other sites may read it.
    public var isShared = true
    /// Whether it has an `ETag` or a date.
    public var hasValidator = true
    /// Its `ETag`, unless that is very long.
    public var tag: String?
    /// In seconds since 1970.
    public var modified: Int64?
    /// Whether programs that call themselves “Mozilla” get a page or a refusal in its place.
    public var isWalled = false
    /// Set if it has a type for text, although it is none. A browser would show its bytes.
    public var wrongType: String?

    public var suitsBrowsers: Bool { !isWalled && wrongType == nil }

    public init(mark: UInt64) { self.mark = mark }
}

/// Why a mirror gets no readers for a file.
public enum MirrorFault: Equatable, Sendable {
    case missing
    /// It sends a web page in place of the file.
    case page
    /// It has other bytes. The mark is nil if their length shows that.
    case different(mark: UInt64?)
    /// The reason follows the mirror's name in a sentence.
    case refused(String)
    /// This node cannot pay for the check.
    case unaffordable
}

public enum MirrorAnswer: Equatable, Sendable {
    /// For all requests but probes and samples, this means that the bytes are right.
    case found(MirrorVersion, speed: LineSpeed? = nil)
    case fault(MirrorFault)
    /// With the reason.
    case silent(String)
    /// This node has asked too often.
    case limited
    /// The status 503, which nginx gives for that too.
    case busy
    /// It says nothing of the mirror.
    case inconclusive
}
