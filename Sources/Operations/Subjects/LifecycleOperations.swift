/// Starts the node again.
public protocol LifecycleOperations: Sendable {
    /// Requests a restart of the node, and returns before the restart. The new process uses the program file and the
    /// settings that are on disk then. Downloads in progress continue.
    func restart() throws
    /// Requests new keys for the node. After this call returns, the node restarts with the new keys.
    func renewIdentity() async throws -> IdentityRenewalView
}
