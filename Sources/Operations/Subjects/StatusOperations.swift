public import Allowance

/// Reads the node's state.
public protocol StatusOperations: Sendable {
    func reading() async -> NodeSnapshot
    func usage() -> AllowanceSnapshot
    /// Whether the node has members, and nothing left with which to tell them of a withdrawal.
    func withholdsWithdrawals() async -> Bool
    /// Checks again whether known troubles have been repaired. Returns soon, even before the result is known.
    func repeatFailedChecks() async
}
