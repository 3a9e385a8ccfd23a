public import Primitives

/// This node's copy of a file, complete or not, as stored on disk.
public struct Holding: Equatable, Sendable {
    public let manifest: Verified<Manifest>
    /// The verified and durable pieces.
    public var pieces: Bitfield
    /// The SHA-256 of the whole file. `nil` until this node has computed it.
    public var sha256: Bytes32?
    /// Whether the file was posted here.
    public let isOwn: Bool

    public init(manifest: Verified<Manifest>, pieces: Bitfield, sha256: Bytes32?, isOwn: Bool) {
        self.manifest = manifest
        self.pieces = pieces
        self.sha256 = sha256
        self.isOwn = isOwn
    }

    public var file: FileID { manifest.value.file }

    /// The same copy under another posting of the file.
    public func under(_ posting: Verified<Posting>, isOwn: Bool) -> Holding {
        Holding(
            manifest: posting.part { Manifest(posting: $0, pieces: manifest.value.pieces) }, pieces: pieces,
            sha256: sha256, isOwn: isOwn)
    }
    /// Whether all pieces are here and the file was checked as a whole.
    public var isComplete: Bool { pieces.isFull && sha256 != nil }
}

/// A change to the catalogue's data on disk. The changes in one `persist` action are written in one transaction.
public enum StoredCatalogueChange: Equatable, Sendable {
    /// Stores a copy, or replaces it.
    case holding(Holding)
    /// Replaces the posting of a stored copy.
    case posting(Verified<Posting>, isOwn: Bool)
    case pieces(FileID, Bitfield)
    case complete(FileID, sha256: Bytes32)
    case removed(FileID)
    /// Replaces an earlier withdrawal of the same file and publisher.
    case withdrawal(RememberedWithdrawal)
    case withdrawalForgotten(FileID, NodeID)
    /// Keeps a withdrawal for which the memory has no room. It is not read at the start.
    case withdrawalArchived(RememberedWithdrawal, isOwn: Bool)
    /// Replaces or removes a file's list. The changes `removed` and `withdrawal` remove it too.
    case holders(FileID, Verified<HolderList>?)
    /// A withdrawal that has yet to be signed. Replaces an earlier one of the same file.
    case withdrawalToSign(Withdrawal)
    /// The file's withdrawal has been signed, or is no longer necessary.
    case withdrawalToSignRemoved(FileID)
    /// Replaces an earlier denial of the same file or publisher.
    case denial(DenyRule, reason: DenialReason = .unwanted)
    case denialLifted(DenyRule)
    /// A member sent a wrong piece. Replaces the member's earlier counts; nil removes them.
    case misbehaviour(NodeID, MisbehaviourCounts?)
}

/// The result of fetching consecutive pieces from one source.
public enum PieceFetchOutcome: Equatable, Sendable {
    case finished
    /// The source does not serve the pieces now. It answered with HTTP status 404, 429 or 503.
    case unavailable
    /// The connection failed or was too slow.
    case failed
    /// The source sent a piece that does not match the manifest.
    case corrupt(piece: Int)
    /// This node could not write the piece.
    case unwritable
}

/// The facts about an offered file that routing needs to choose a node for a client.
public struct FileRoute: Equatable, Sendable {
    public struct Holder: Equatable, Sendable {
        public let id: NodeID
        public let isComplete: Bool

        public init(id: NodeID, isComplete: Bool) {
            self.id = id
            self.isComplete = isComplete
        }
    }

    /// This node's own copy.
    public enum OwnCopy: Equatable, Sendable {
        case none
        case filling(Bitfield)
        case complete
    }

    public let posting: Posting
    /// The nodes that at least one of the file's publishers allows to serve it.
    public let audience: PermittedHolders
    /// The other nodes that hold the file or a part of it, the publisher first, then in ascending order. Includes dead
    /// nodes, because routing knows better which nodes are alive.
    public let holders: [Holder]
    public let own: OwnCopy
    /// The SHA-256 of the whole file. `nil` unless this node has computed it.
    public let sha256: Bytes32?
    /// Whether the operator denies the file for legal reasons, although it was posted here. This node then does not
    /// serve it.
    public let isBlocked: Bool
    /// Whether this node would hold the file for another publisher if it withdrew its own posting.
    public internal(set) var isClaimedByMember = false
    /// Whether this node's copy is filling, and has a source for the rest.
    public internal(set) var isGrowing = false

    /// - Parameter audience: the nodes that may serve the file. By default, these are the nodes that `posting` allows.
    ///   Other publishers may allow more.
    public init(
        posting: Posting, audience: PermittedHolders? = nil, holders: [Holder], own: OwnCopy, sha256: Bytes32?,
        isBlocked: Bool = false
    ) {
        self.posting = posting
        self.audience = audience ?? posting.audience
        self.holders = holders
        self.own = own
        self.sha256 = sha256
        self.isBlocked = isBlocked
    }
}
