public import Primitives

/// `GET /v1/lists` returns all of these, ordered by name.
public struct ListView: Codable, Equatable, Sendable {
    public var name: String
    /// A node that is not a known member has no name.
    public var nodes: [NodeReference]
}

/// The body of `POST /v1/lists`. Nodes are given by their names or IDs.
public struct ListRequest: Codable, Equatable, Sendable {
    public var name: String
    public var add: [String]?
    public var remove: [String]?
    public var delete: Bool?

    public init(name: String, add: [String]? = nil, remove: [String]? = nil, delete: Bool? = nil) {
        (self.name, self.add, self.remove, self.delete) = (name, add, remove, delete)
    }
}

/// A `ListRequest` whose nodes have been looked up.
public struct ListChange: Equatable, Sendable {
    public let name: String
    public let added: [NodeID]
    public let removed: [NodeID]

    public init(of name: String, adding added: [NodeID], removing removed: [NodeID]) {
        (self.name, self.added, self.removed) = (name, added, removed)
    }
}
