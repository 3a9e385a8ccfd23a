public import Primitives

/// The answer to `POST /v1/identity`. The node sends this answer, and then restarts with the new identity.
public struct IdentityRenewalView: Codable, Equatable, Sendable {
    /// The new ID of the node.
    public var id: NodeID
    /// The ID that is revoked.
    public var previous: NodeID
    /// The number of files that were posted here, and are signed again.
    public var postedFiles: Int
    /// How many of the posted files are private. Anybody with a copy of the data directory knows their links.
    public var privateFiles: Int
    /// Whether the previous identity was a deputy of the founder. The new one is not.
    public var wasDeputy: Bool

    public init(id: NodeID, previous: NodeID, postedFiles: Int, privateFiles: Int, wasDeputy: Bool) {
        self.id = id
        self.previous = previous
        self.postedFiles = postedFiles
        self.privateFiles = privateFiles
        self.wasDeputy = wasDeputy
    }
}
