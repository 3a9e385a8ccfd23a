import Catalogue
public import Primitives
public import Serving

/// Explains where readers are sent.
public protocol RouteOperations: Sendable {
    /// What a reader at this address would get. Sends nothing.
    /// - Parameter name: what the reader asks for, if it is not the file's link.
    func why(_ file: FileID, at name: StableName?, from: IPAddress) async throws -> Explanation
    /// The place of an address according to this node's location data.
    func place(of address: IPAddress) async -> Place?
}

extension NodeOperations {
    public func why(_ file: FileID, at name: StableName? = nil, from address: IPAddress) async throws -> DecisionView {
        let explanation = try await routes.why(file, at: name, from: address)
        let place = await routes.place(of: address)
        let snapshot = await reading()
        var view = snapshot.decision(explanation.decision, file: file, from: address, place: place)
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
        view.refusedHereUntil = explanation.limitedFor.map { snapshot.facts.wallClock + $0 }
        if let refusal = explanation.refusal {
            (view.choice, view.redirect, view.location, view.equals) = (.nobody, nil, nil, nil)
            view.refusal = RefusalView(status: refusal.status, sentence: refusal.sentence)
            view.shortage = view.shortage ?? refusal.sentence
        }
        return view
    }
}
