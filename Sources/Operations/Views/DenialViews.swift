/// The body of `POST /v1/denials`.
public struct DenialRequest: Codable, Equatable, Sendable {
    /// The file or node to deny. A file is given by its link. A node is given by its ID, the beginning of its ID as
    /// `node peers` shows it, or its name.
    public var what: String
    /// Whether to lift the denial instead.
    public var isUndone: Bool
    /// Whether the denial has legal reasons; nil means no.
    public var forLegalReasons: Bool?

    public init(what: String, isUndone: Bool, forLegalReasons: Bool? = nil) {
        self.what = what
        self.isUndone = isUndone
        self.forLegalReasons = forLegalReasons
    }
}

/// A denial. `GET /v1/denials` lists all denials, those of files first. `POST /v1/denials` returns the one that was
/// added or lifted.
public struct DenialView: Codable, Equatable, Sendable {
    public enum Kind: String, Codable, Sendable {
        case file
        /// All files that a node posts.
        case publisher
    }

    public var kind: Kind
    public var id: String
    /// The name of the file or the node, if it is known here.
    public var name: String?
    /// True if the denial has legal reasons, otherwise nil.
    public var forLegalReasons: Bool?
    /// True if the denied file was posted here, otherwise nil.
    public var isPostedHere: Bool?
}
