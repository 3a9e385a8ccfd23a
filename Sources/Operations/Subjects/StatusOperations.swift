public import Allowance

/// Reads the node's state.
public protocol StatusOperations: Sendable {
    func reading() async -> NodeSnapshot
    func usage() -> AllowanceSnapshot
    /// Checks again whether known troubles have been repaired. Returns soon, even before the result is known.
    func repeatFailedChecks() async
}
