/// Requests to join without an invite: those of strangers, and this node's own.
public protocol ApplicationOperations: Sendable {
    func received() -> ApplicationsView
    func change(_ change: ApplicationsChange) async throws -> ApplicationsView
    /// - Returns: the request as it was before, if it is cancelled.
    func apply(_ request: OwnApplicationRequest) async throws -> OwnApplicationView
}

extension NodeOperations {
    public var applications: any ApplicationOperations {
        get throws {
            guard let joinRequests else { throw AdminError(.conflict, "This node takes no requests to join.") }
            return joinRequests
        }
    }
}
