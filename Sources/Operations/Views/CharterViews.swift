/// The body of `POST /v1/charter`: one change.
public struct CharterRequest: Codable, Equatable, Sendable {
    /// Whether nodes may join without an invite from now on.
    public var isOpen: Bool?
    /// A member that becomes a deputy: its ID, the beginning of its ID as `node peers` shows it, or its name.
    public var addedDeputy: String?
    /// A member that stops being a deputy.
    public var removedDeputy: String?

    public init(isOpen: Bool? = nil, addedDeputy: String? = nil, removedDeputy: String? = nil) {
        self.isOpen = isOpen
        self.addedDeputy = addedDeputy
        self.removedDeputy = removedDeputy
    }
}

/// `GET /v1/charter`: the network's founder and deputies, and whether the network is open. `POST /v1/charter` returns
/// the same after the change.
public struct CharterView: Codable, Equatable, Sendable {
    public var founder: NodeReference
    /// Whether nodes may join without an invite.
    public var isOpen: Bool
    /// The members that may ban others from the whole network, and open or close it.
    public var deputies: [NodeReference]
}
