import Catalogue
public import Primitives

/// A file that this node knows. `GET /v1/files` lists all such files, the newest first.
public struct FileView: Codable, Equatable, Sendable {
    public var id: FileID
    public var name: String
    public var mediaType: String
    public var length: ByteCount
    /// The link to the file. It begins with the network's name if there is one, otherwise with this node's URL. Empty
    /// if the file is private and was posted elsewhere: only its publisher knows the link.
    public var link: String
    public var publisher: NodeID
    /// The publisher's name; nil if this node does not know the publisher's card.
    public var publisherName: String?
    /// Whether the file was posted at this node.
    public var isOwn: Bool
    public var copy: CopyView
    /// How many complete copies there are on nodes that answer, besides the publisher's own.
    public var replicas: Int
    public var replicasWanted: Int
    /// How many of the wanted copies the members that answer could hold. A small network may have too few members. Nil
    /// if the file is not offered.
    public var replicasPossible: Int?
    /// When the file was posted. If `withdrawnAt` is set, the time of the post is no longer known, and this is the time
    /// of the withdrawal.
    public var postedAt: WallTime
    public var expires: WallTime?
    public var standing: Standing
    /// Other names under which the file was posted here, each with a link of its own; nil if there are none.
    public var otherNames: [String]?
    /// When the file was withdrawn here. Nil if it was not withdrawn, or if its posting is still known.
    public var withdrawnAt: WallTime?
    /// True if this node's operator denies the file for legal reasons, otherwise nil. Other nodes still offer the file,
    /// even if it was posted here.
    public var isDeniedForLegalReasons: Bool?
    /// True if only people who have the link can open the file, otherwise nil.
    public var isPrivate: Bool?

    /// Whether the file is offered, and if not, why. For a file that was withdrawn here, often only its name and the
    /// time of the withdrawal are known. In this case the length is 0. The name is empty if the file was withdrawn long
    /// ago.
    public enum Standing: String, Codable, Sendable {
        case offered, withdrawn, expired, denied
    }
}

/// How much of a file is stored here.
public struct CopyView: Codable, Equatable, Sendable {
    public enum State: String, Codable, Sendable {
        case none, filling, complete
    }

    public var state: State
    /// While the copy is being received: how many pieces are stored here.
    public var pieces: Int?
    /// While the copy is being received: how many pieces the file has.
    public var pieceCount: Int?

    /// How much of the file is stored here, rounded down.
    public var percent: Int {
        guard let pieces, let pieceCount, pieceCount > 0 else { return state == .none ? 0 : 100 }
        return pieces * 100 / pieceCount
    }
}

/// `GET /v1/files/<FileID>`: the details of one file.
public struct FileDetailView: Codable, Equatable, Sendable {
    public var file: FileView
    public var pieceSize: ByteCount
    public var pieceCount: Int
    /// The SHA-256 of the whole content (not of its Merkle tree) in hexadecimal. Nil until this node has verified it.
    public var sha256: String?
    /// The nodes that have all or part of the file, the publisher first.
    public var holders: [HolderView]
    /// The members that keep the list of the file's holders and arrange for copies.
    public var trackers: [NodeReference]
    /// The members without a complete copy. If there are very many, only the first few. Nil if no copies are missing,
    /// or if enough members can take the missing copies. Empty if more copies are wanted, but every member that may
    /// hold the file already has one.
    public var withoutCopy: [MemberWithoutCopyView]?
    /// The reports of other members about the file, the latest first; nil if there are none.
    public var reports: [ReceivedReportView]?
    /// Nil unless the file was posted here with a budget.
    public var budget: FileBudgetView?
    public var formats: FormatLinks?
    /// Why this node offers the file; nil unless it was posted here.
    public var claims: [ClaimView]?
    /// At supporters and mirrors; nil if there are none.
    public var outsideCopies: [OutsideCopyView]?
    /// True for a small file of which this node has not told its members yet, although they may hold it; otherwise nil.
    public var isUntold: Bool?
}

/// A member that may hold the file and has no complete copy.
public struct MemberWithoutCopyView: Codable, Equatable, Sendable {
    public enum State: String, Codable, Sendable {
        /// It has no part of the file yet, but could take a copy.
        case waiting
        case receiving
        /// It does not answer.
        case away
        /// It has too little allowance to serve the file, or too little disk space.
        case noAllowance, noDisk
    }

    /// Why a member takes no copy although it answers and has enough allowance and disk space.
    public enum Obstacle: String, Codable, Sendable {
        /// It answers datagrams, but not HTTP requests at its URL.
        case unreached
        /// Its version of Potluck is too old for this network.
        case outdated
        /// Its operator does not want such files.
        case declined
        /// It has reached its limit for files of this publisher.
        case publisherShare
        /// Only this node has the file, and others cannot reach this node at its URL.
        case sourceUnreached
        /// Few read the file, and this node has spent the part of its share that is for copies of such files.
        case unread
        /// The rest of this node's share would not pay for a copy.
        case unpayable
        /// It has used up the part of its share that is for requests between nodes, or is overloaded.
        case requests
        /// This node has used up that part.
        case sourceRequests
    }

    public var node: NodeReference
    public var state: State
    /// Why the member takes no copy, if this node knows a reason that `state` does not express.
    public var obstacle: Obstacle?
}

/// `POST /v1/copies`: asks for a file's copies now, even if nobody reads it.
public struct CopyRequest: Codable, Equatable, Sendable {
    public var file: String

    public init(file: String) { self.file = file }
}

/// A node that has all or part of a file.
public struct HolderView: Codable, Equatable, Sendable {
    public var node: NodeReference
    public var isComplete: Bool
    public var isAlive: Bool
    public var isPublisher: Bool
    public var isThisNode: Bool
    public var place: Place?
    public var remaining: ByteCount?
}

/// A node's ID, and the node's name if it is known.
public struct NodeReference: Codable, Equatable, Sendable {
    public var id: NodeID
    public var name: String?

    public init(id: NodeID, name: String?) {
        self.id = id
        self.name = name
    }
}

/// `GET /v1/estimate?length=&replicas=`: what posting a file would cost.
public struct EstimateView: Codable, Equatable, Sendable {
    public var length: ByteCount
    public var replicas: Int
    /// How many other members answer. Each can hold only one copy.
    public var otherMembers: Int
    /// The size of all copies together, whichever nodes send them.
    public var copies: ByteCount
    /// How much this node may send in total in this period, for comparison.
    public var share: ByteCount
    /// How much this node may still send for copies in this period.
    public var remainingForReplication: ByteCount
    public var periodEnds: WallTime
    public var freeDisk: ByteCount
    /// When the daily limit is next reset. Set only if the daily limit restricts copies more than the limits of the
    /// whole period do.
    public var dayEnds: WallTime?
    /// True if some of the files get no copies until they are read, the period ends, or their owner asks for copies.
    public var waitsForReaders: Bool?

    /// Holders pass pieces on to each other, so this node sends about one copy.
    public var sentFromHere: ByteCount { replicas == 0 ? .zero : length }
    public var fitsDisk: Bool { length <= freeDisk }
    public var fitsPeriod: Bool { sentFromHere <= remainingForReplication }
}

/// `POST /v1/posts`: a file that was posted.
public struct PostedView: Codable, Equatable, Sendable {
    public var id: FileID
    public var link: String
    public var name: String
    public var length: ByteCount
    public var sha256: String
    public var replicasWanted: Int
    /// When the file expires; nil for never.
    public var expires: WallTime?
    /// The name, type and expiry that the file keeps from an earlier post of the same content. Nil if they are the same
    /// as those requested.
    public var kept: KeptPropertiesView?
    /// The earlier post, if this node offered the same content already.
    public var earlier: EarlierPostView?
    /// True if only people who have the link can open the file, otherwise nil.
    public var isPrivate: Bool?
    /// Earlier links to the same content that no longer work because of this post; nil if there are none.
    public var endedLinks: [String]?
    /// If the file is private: the link to an earlier, public post of the same content. Nil if there is none.
    public var openLink: String?
    /// After `node post --as`: the link that leads to the latest file of that name.
    public var stableLink: String?
    /// Some of the other claims on the same file, whose terms this post has not changed; nil if there are none.
    public var otherClaims: [ClaimView]?
    /// Nil unless the file was posted here with a budget.
    public var budget: FileBudgetView?
    public var formats: FormatLinks?
    /// Set if the content was here already for a narrower audience, which it keeps. `link` is then the earlier one.
    public var heldBack: ClaimView?
    /// True if `heldBack` only has the same stable name, otherwise nil. `link` is then the new file's.
    public var isHeldByName: Bool?
    /// The same claim, if its file was lost, and the post has brought back its bytes.
    public var repaired: ClaimView?
}

/// The properties of a file whose content was posted here before, with another name, type or expiry. The earlier name
/// and type stay, so that earlier links do not change.
public struct KeptPropertiesView: Codable, Equatable, Sendable {
    public var name: String
    public var mediaType: String
    /// The later expiry that the two posts have stated; nil if the earlier one never expires.
    public var expires: WallTime?

    /// Returns nil if the posting has all properties of the request.
    init?(_ posting: Posting, beside request: PostRequest) {
        guard
            posting.name != request.name || posting.mediaType != request.mediaType || posting.expires != request.expires
        else { return nil }
        name = posting.name
        mediaType = posting.mediaType
        expires = posting.expires
    }
}

/// The earlier post of a file that is posted again.
public struct EarlierPostView: Codable, Equatable, Sendable {
    public var name: String
    public var mediaType: String
    /// The link with the earlier name. It still works.
    public var link: String
    /// When the file would have expired without the new post; nil for never.
    public var expires: WallTime?
    /// When the file expires after the new post; nil for never.
    public var expiresNow: WallTime?
    /// If both posts have the same list of nodes that may hold copies: how many other nodes are on that list. Nil
    /// otherwise.
    public var listed: Int?
}

extension NodeReference {
    /// The node's name, or the beginning of its ID.
    public var shown: String { name?.printable ?? id.short.description }
}

/// What all nodes together may send to a file's readers in a period, and about how much they have sent.
public struct FileBudgetView: Codable, Equatable, Sendable {
    public var limit: ByteCount
    public var sent: ByteCount
    public var periodEnds: WallTime

    public init(limit: ByteCount, sent: ByteCount, periodEnds: WallTime) {
        self.limit = limit
        self.sent = sent
        self.periodEnds = periodEnds
    }
}

extension PostedView {
    /// For a file that was posted with its folder.
    public init(_ detail: FileDetailView) {
        let file = detail.file
        self.init(
            id: file.id, link: file.link, name: file.name, length: file.length, sha256: detail.sha256 ?? "",
            replicasWanted: file.replicasWanted, expires: file.expires, kept: nil, earlier: nil)
    }
}
