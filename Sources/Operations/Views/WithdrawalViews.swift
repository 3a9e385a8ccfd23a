public import Primitives

/// The body of `POST /v1/withdrawals`: a link, or a FileID of 52 characters.
public struct WithdrawalRequest: Codable, Equatable, Sendable {
    public var file: String
    /// If set, only the claims of this account or source end.
    public var account: String?
    /// If set, only the claims with this `ClaimView.name` end.
    public var only: String?

    public init(file: String) {
        self.file = file
    }

    public var endsEverything: Bool { account == nil && only == nil }

    public func ends(_ claim: ClaimView) -> Bool {
        (account == nil || claim.account == account) && (only == nil || claim.name == only)
    }
}

/// `POST /v1/withdrawals`: a file that was withdrawn.
public struct WithdrawnView: Codable, Equatable, Sendable {
    public var id: FileID
    public var name: String
    /// How many other nodes have all or part of the file and will delete it.
    public var holders: Int
    /// Other nodes that posted the same content and still offer it. As long as one of them offers it, links to the file
    /// keep working. Nil if there are none.
    public var otherPublishers: [NodeReference]?
    /// Other names under which the file was posted here. The links with these names also stop working.
    public var otherNames: [String]?
    /// Networks that this node left after it had posted the file. Members of these networks may have copies, but learn
    /// of the withdrawal only if this node joins their network again.
    public var leftNetworks: [LeftNetwork]?
    /// How many of the holders do not answer now. They delete the file when they answer again. Nil if all answer.
    public var holdersAway: Int?
    /// If no holder is known: the members that do not answer and might have a copy. They delete it when they answer
    /// again.
    public var unheard: [NodeReference]?
    public var ended: [ClaimView]?
    /// The claims for which the file stays posted; nil if there are none.
    public var remaining: [ClaimView]?
    /// The same for the replaced files that have ended with it.
    public var staying: [ClaimView]?
    /// True if this node was restored, and tells the other nodes only when it has caught up; nil otherwise.
    public var isHeld: Bool?
    /// Names the mirrors that may keep a copy.
    public var mirrorRemark: String?
}
