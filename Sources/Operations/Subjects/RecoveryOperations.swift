/// The copies of a node: its vault, and which of them is in service.
public protocol RecoveryOperations: Sendable {
    /// Makes this copy of the node the one whose records count, and that may delete in the store.
    /// - Parameter keepingRecords: false to replace its records with those of the other side of a fork.
    func takeOver(keepingRecords: Bool) async throws -> TakeoverView
    /// Also ends the reminder.
    func recoveryKey() async throws -> RecoveryKeyView
    /// Throws unless the key and the vault would restore this node.
    func check(_ request: RecoveryCheckRequest) async throws -> RecoveryCheckView
    /// Corrects what counts as sent, which a restore has to estimate. The node starts again for that.
    func correct(_ request: UsedRequest) async throws
    /// Throws while newer records could undo a change.
    func admitChange() async throws
    /// Whether readers and the recovery key get another copy's records, and so none of the changes that are made here.
    var isOverruled: Bool { get }
}

public struct RecoveryCheckRequest: Codable, Equatable, Sendable {
    /// Nil to check only the vault.
    public let key: String?

    public init(key: String?) { self.key = key }
}

public struct UsedRequest: Codable, Equatable, Sendable {
    /// As it was typed, such as "3.2GB".
    public let used: String

    public init(used: String) { self.used = used }
}

public struct TakeoverView: Codable, Equatable, Sendable {
    /// Their URLs.
    public let buckets: [String]
    /// Whether the node has stopped waiting for newer records.
    public let keepsRecords: Bool
    /// How many files have ended because the dropped side had withdrawn them; nil if that side was not read.
    public let withdrawnFiles: Int?

    public init(buckets: [String], keepsRecords: Bool, withdrawnFiles: Int? = nil) {
        (self.buckets, self.keepsRecords, self.withdrawnFiles) = (buckets, keepsRecords, withdrawnFiles)
    }
}

extension NodeOperations {
    public func admitChange() async throws { try await vault?.admitChange() }

    public var recovery: any RecoveryOperations {
        get throws {
            guard let vault else { throw AdminError(.conflict, "This node has no vault.") }
            return vault
        }
    }
}
