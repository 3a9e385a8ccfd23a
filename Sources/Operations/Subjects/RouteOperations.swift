import Catalogue
public import Primitives
public import Routing

/// Explains where readers are sent.
public protocol RouteOperations: Sendable {
    /// Returns the routing decision for a client at this address. Sends nothing.
    func why(_ file: FileID, from: IPAddress) async throws -> Decision
    /// If this address has reached the limit for one reader, returns when it may download the file from this node
    /// again. Nil if this node would serve the file now. Spends no allowance.
    func refusal(of file: FileID, to address: IPAddress) async -> WallTime?
    /// The place of an address according to this node's location data.
    func place(of address: IPAddress) async -> Place?
}

extension NodeOperations {
    public func why(_ file: FileID, from address: IPAddress) async throws -> DecisionView {
        let decision = try await routes.why(file, from: address)
        let place = await routes.place(of: address)
        let snapshot = await reading()
        var view = snapshot.decision(decision, file: file, from: address, place: place)
        let known = view.candidates.map(\.node.id) + view.exclusions.map(\.node.id)
        for copy in await outsideCopies(of: file) {
            if copy.node.id == view.redirect?.id, let url = copy.url { view.location = url }
            if !known.contains(copy.node.id) {
                view.exclusions.append(
                    ExclusionView(
                        node: copy.node, reason: copy.exclusion(forFileOf: snapshot.posting(of: file)?.length ?? .zero))
                )
            }
        }
        if view.choice == .here || view.candidates.contains(where: \.isThisNode) {
            view.refusedHereUntil = await routes.refusal(of: file, to: address)
        }
        return view
    }
}
