public import Primitives

/// Facts about a node's past that are shown to its operator.
public struct NodeHistory: Equatable, Sendable {
    /// Whether this node's network ever had another member, even a member that is now forgotten. A founder that had
    /// other members has to leave before it can join another network.
    public var hadMembers: Bool
    /// The networks that this node has left, in the order in which it left them.
    public var leftNetworks: [LeftNetwork]
    /// The names of each file that was posted here under several names. The file's current name is one of them.
    public var postedFileNames: [FileID: [String]]
    /// For files that were withdrawn here and then posted again for a limited time: when the new posting expires.
    public var ends: [FileID: WallTime]

    public init(
        hadMembers: Bool = false, leftNetworks: [LeftNetwork] = [], postedFileNames: [FileID: [String]] = [:],
        ends: [FileID: WallTime] = [:]
    ) {
        self.hadMembers = hadMembers
        self.leftNetworks = leftNetworks
        self.postedFileNames = postedFileNames
        self.ends = ends
    }

    /// The names under which a file was posted here, except `name`; nil if there are no others.
    func otherNames(of file: FileID, besides name: String) -> [String]? {
        guard let names = postedFileNames[file]?.filter({ $0 != name }), !names.isEmpty else { return nil }
        return names
    }
}

/// A network that this node left while it still offered files of its own. The network's members keep their copies, and
/// learn of a withdrawal only if this node joins that network again.
public struct LeftNetwork: Codable, Equatable, Sendable {
    public var founder: NodeID
    /// The founder's name; nil if this node no longer knew it.
    public var founderName: String?
    public var at: WallTime
    /// True if this node founded it, with an earlier identity.
    public var isOwn: Bool?

    public init(founder: NodeID, founderName: String?, at: WallTime) {
        self.founder = founder
        self.founderName = founderName
        self.at = at
    }
}
