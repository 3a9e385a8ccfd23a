public import Primitives

/// Which files this node agrees to hold for other publishers.
public struct HoldingPolicy: Equatable, Sendable {
    /// Files longer than this are declined.
    public var longestFile: ByteCount
    /// If not empty, only files of these media types are held. Each is a prefix, such as `video/` or `application/pdf`.
    public var mediaTypes: [String]
    /// If not empty, only files of these publishers are held.
    public var publishers: [NodeID]
    /// Files of these publishers are never held.
    public var denied: [NodeID]
    /// Files of these media types are never held. Each is a prefix.
    public var deniedMediaTypes: [String]
    /// How much of the disk space for other publishers' files is the share of one publisher, in percent from 1 to 100.
    public var publisherPercent: Int64 { publisherLimit ?? Self.publisherPercentDefault }
    /// The percentage that the operator has set. Without one, a publisher may borrow space that no other one needs.
    public var publisherLimit: Int64?

    var lendsSpareDisk: Bool { publisherLimit == nil }

    public static let publisherPercents = 1...100 as ClosedRange<Int64>
    /// See Sources/Design/Fairness.md#disk.
    public static let publisherPercentDefault: Int64 = 10

    public init(
        longestFile: ByteCount = PieceGeometry.lengthLimit, mediaTypes: [String] = [], publishers: [NodeID] = [],
        denied: [NodeID] = [], deniedMediaTypes: [String] = [],
        publisherPercent: Int64? = nil
    ) {
        precondition(
            publisherPercent.map(Self.publisherPercents.contains) ?? true, "a publisher's share is 1 to 100 percent")
        self.longestFile = longestFile
        self.mediaTypes = mediaTypes
        self.publishers = publishers
        self.denied = denied
        self.deniedMediaTypes = deniedMediaTypes
        publisherLimit = publisherPercent
    }

    /// Whether the policy allows this node to hold the posted file.
    public func allows(_ posting: Posting) -> Bool {
        posting.length <= longestFile
            && (mediaTypes.isEmpty || mediaTypes.contains { posting.mediaType.hasPrefix($0) })
            && (publishers.isEmpty || publishers.contains(posting.publisher))
            && !denied.contains(posting.publisher)
            && !deniedMediaTypes.contains { posting.mediaType.hasPrefix($0) }
    }
}

/// This node's holding policy, the files and publishers that its operator has denied, and the banned nodes.
struct PolicyAndDenials: Sendable {
    let policy: HoldingPolicy
    var denials: [DenyRule: DenialReason]
    var banned: Set<NodeID> = []
    /// The banned nodes that have revoked their keys, and named a successor.
    var revoked: Set<NodeID> = []

    func isDenied(_ file: FileID) -> Bool { denials[.file(file)] != nil }

    func isDenied(_ posting: Posting) -> Bool {
        isDenied(posting.file) || denials[.publisher(posting.publisher)] != nil
            || policy.denied.contains(posting.publisher) || banned.contains(posting.publisher)
    }

    /// Whether the file is denied for legal reasons. Then this node does not serve it, even if it was posted here.
    func isBlocked(_ file: FileID) -> Bool { denials[.file(file)] == .legal }

    /// The reason for denying a file with these postings. It is `legal` if any of the denials has that reason.
    func reason(against postings: [Verified<Posting>]) -> DenialReason {
        let isLegal = postings.contains { posting in
            isBlocked(posting.value.file) || denials[.publisher(posting.value.publisher)] == .legal
        }
        return isLegal ? .legal : .unwanted
    }
}
