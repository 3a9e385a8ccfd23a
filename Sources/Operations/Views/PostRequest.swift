public import Catalogue
public import Primitives

/// The properties of a file to be posted.
public struct PostRequest: Equatable, Sendable {
    /// Safe as the last part of a link: not empty, no slash, no control characters, at most 255 bytes.
    public var name: String
    public var mediaType: String
    /// The length of the file. A body of another length is refused.
    public var length: ByteCount
    /// The number of copies on other nodes; nil for the number in the settings.
    public var replicas: Int?
    /// The nodes that may hold copies; nil if the operator named no list.
    public var audience: PermittedHolders?
    /// When the file expires; nil if it is offered until it is withdrawn.
    public var expires: WallTime?
    /// Whether the name, type and expiry replace those of an earlier post of the same content. If not, the two
    /// posts are combined, so that existing links stay valid.
    public var isReplacing: Bool
    /// Whether only people who have the link can open the file. With `isReplacing`, the file also gets a new link.
    public var isPrivate: Bool
    /// The account that the link is for, and that will give the file a stable name; nil for the operator.
    public var account: String?
    /// The name that the account is going to give the file, if that is known.
    public var stableName: StableName?
    /// Whether the file is going to replace that name's present one.
    public var isCorrection = false
    /// What all nodes together may send to the file's readers in a period; `ByteCount.max` lifts an earlier budget.
    public var budget: ByteCount?

    /// The most copies that can be asked for.
    public static let replicasLimit = 255

    public init(
        name: String, mediaType: String, length: ByteCount, replicas: Int? = nil, audience: PermittedHolders? = nil,
        expires: WallTime? = nil, isReplacing: Bool = false, isPrivate: Bool = false
    ) {
        self.name = name
        self.mediaType = mediaType
        self.length = length
        self.replicas = replicas
        self.audience = audience
        self.expires = expires
        self.isReplacing = isReplacing
        self.isPrivate = isPrivate
    }
}
