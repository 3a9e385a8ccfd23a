/// Merges this node's network into another one, or gives it a new founder.
public protocol MoveOperations: Sendable {
    /// - Parameter founder: the member that the request names, if it names one.
    func perform(_ request: MoveRequest, founder: NodeReference?) async throws -> MoveReport
}

extension NodeOperations {
    public func move(_ request: MoveRequest) async throws -> MoveReport {
        guard let moves else { throw AdminError(.conflict, "This node cannot move to another network.") }
        let snapshot = await reading()
        let founder = try request.step == .founder ? snapshot.node(named: request.what ?? "") : nil
        return try await moves.perform(request, founder: founder.map(snapshot.name))
    }
}
