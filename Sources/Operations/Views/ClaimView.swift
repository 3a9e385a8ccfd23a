public import Primitives

/// One reason why this node offers a file.
public struct ClaimView: Codable, Equatable, Sendable {
    public enum Kind: String, Codable, Sendable { case link, publication, path, source }

    public var kind: Kind
    /// The account or the source; nil for the operator.
    public var account: String?
    /// `<account>/<name>`, or the file's name in a link of the operator.
    public var name: String
    public var link: String
    /// The name under which the file came in, if that is another one.
    public var postedAs: String?
    public var expires: WallTime?
    /// Nil for the number in the settings.
    public var copies: Int?
    /// The only nodes that may hold copies; nil for all members.
    public var holders: [NodeID]?
    public var budget: ByteCount?
    /// True for a draft or a scheduled episode, otherwise nil.
    public var isDraft: Bool?
    /// True for the earlier file of a corrected episode or of a path, otherwise nil.
    public var isReplaced: Bool?
    /// For a replaced file that has ended with its path.
    public var file: FileID?

    public init(_ kind: Kind, account: String?, name: String, link: String) {
        (self.kind, self.account, self.name, self.link) = (kind, account, name, link)
    }

    public var shownKind: String { isReplaced == true ? "replaced file" : isDraft == true ? "draft" : kind.rawValue }
    /// Its name in a sentence.
    public var shownName: String { (isReplaced == true ? "the replaced file of " : "") + "“\(name.printable)”" }
}

extension [ClaimView] {
    /// Their first few names, for a sentence.
    public var names: String { HumanReadable.list(prefix(5).map(\.shownName), of: count) }
}
