/// The copies of a node: its vault, and which of them is in service.
public protocol RecoveryOperations: Sendable {
    /// Makes this copy of the node the one whose records count, and that may delete in the store.
    func takeOver() async throws -> TakeoverView
    /// Also ends the reminder.
    func recoveryKey() async throws -> RecoveryKeyView
}

public struct TakeoverView: Codable, Equatable, Sendable {
    /// Their URLs.
    public let buckets: [String]
    /// Whether the node has stopped waiting for newer records.
    public let keepsRecords: Bool

    public init(buckets: [String], keepsRecords: Bool) { (self.buckets, self.keepsRecords) = (buckets, keepsRecords) }
}

extension NodeOperations {
    public var recovery: any RecoveryOperations {
        get throws {
            guard let vault else { throw AdminError(.conflict, "This node has no vault.") }
            return vault
        }
    }
}
