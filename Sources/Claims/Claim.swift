public import Primitives

/// One owner's reason for this node to offer a file: a link, a publication, a path, or a file of a source.
/// See Sources/Design/Publishing.md#claims.
public struct Claim: Equatable, Sendable {
    public enum Owner: Hashable, Comparable, Sendable {
        case account(String)
        case source(String)
        /// Whoever runs commands on the node's machine.
        case nodeOperator

        /// The first segment of its paths; nil for the operator.
        public var name: String? {
            switch self {
            case .account(let name), .source(let name): name
            case .nodeOperator: nil
            }
        }

        /// Nil for an owner whose traffic only the node's own allowance limits.
        public var account: String? { if case .account(let name) = self { name } else { nil } }
    }

    /// The numbers are stored.
    public enum Kind: Int, Sendable {
        case link = 1
        case publication, path, source
    }

    public var file: FileID
    public var owner: Owner
    public var kind: Kind
    /// Tells apart an owner's claims of one kind on a file: a link's name, a publication's ID, or a path below the
    /// owner. It is empty for a file that still waits for its path.
    public var key: String
    /// The file's name in links.
    public var name: String
    /// The name under which the file came in. Links with this name belong to the claim too.
    public var postedName: String
    public var mediaType: String
    public var terms: Terms
    /// The earliest claim gives the posting its name and type.
    public var since: WallTime
    /// Whether its links end in `?by=<owner>`, because another owner had the plain link first.
    public var namesOwner = false
    /// Whether it is a draft, or waits for its date. Members learn nothing of such a claim.
    public var isUnreleased = false
    public var isWithdrawn = false

    public init(
        on file: FileID, by owner: Owner, _ kind: Kind, key: String, name: String, mediaType: String, terms: Terms,
        since: WallTime
    ) {
        (self.file, self.owner, self.kind, self.key) = (file, owner, kind, key)
        (self.name, postedName, self.mediaType) = (name, name, mediaType)
        (self.terms, self.since) = (terms, since)
    }

    /// The value of `by` in its links.
    public var ownerInLinks: String? { namesOwner ? owner.name : nil }

    public func isLive(at now: WallTime) -> Bool { refusal(at: now, isDenied: false) == nil }

    /// Why a reader must not be given the file, or be told of it, through this claim. Every way out asks this.
    /// - Parameter isDenied: whether the operator denies the content for legal reasons.
    public func refusal(at now: WallTime, isDenied: Bool) -> Refusal? {
        if isDenied { return .denied }
        if terms.expires ?? .latest <= now { return .expired }
        return isWithdrawn ? .withdrawn : nil
    }

    public enum Refusal: Sendable { case withdrawn, expired, denied }
}
