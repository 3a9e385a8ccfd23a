public import Catalogue
public import Primitives

/// What the owner of a claim has asked for.
public struct Terms: Equatable, Sendable {
    /// The copies on other nodes; nil for the number in the node's settings.
    public var copies: Int?
    /// The only nodes that may hold copies; nil for all members.
    public var list: [NodeID]?
    public var expires: WallTime?
    /// What all nodes together may send to the owner's readers in a period. `ByteCount.max` lifts an earlier budget.
    public var budget: ByteCount?

    public init(copies: Int? = nil, list: [NodeID]? = nil, expires: WallTime? = nil, budget: ByteCount? = nil) {
        (self.copies, self.list, self.expires, self.budget) = (copies, list, expires, budget)
    }

    /// For a claim that gets another file or another key: what is not stated stays as it was.
    public func continuing(_ earlier: Terms) -> Terms {
        Terms(
            copies: copies ?? earlier.copies, list: list ?? earlier.list, expires: expires ?? earlier.expires,
            budget: budget ?? earlier.budget)
    }
}

extension PermittedHolders {
    /// Nil for all members.
    public var list: [NodeID]? { if case .named(let nodes) = self { nodes } else { nil } }
}
