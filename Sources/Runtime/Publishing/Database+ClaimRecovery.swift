import Edge
import Library
import Primitives
import Storage

extension Database {
    /// Call this after `setDamagedAside`, and before any claim is read.
    func recoverClaims() throws {
        // Any ID will do: the budgets of the node that has stored them become its own.
        let budgets = FileBudgets(own: NodeID(.zero), stored: try storedBudgets()).posted
        try ClaimRecovery(
            of: self, budgets: Dictionary(uniqueKeysWithValues: budgets.map { ($0.file, $0.limit) }),
            linkNames: FileNameHistory(setting(.postedNames)).all
        ).run()
    }

    func storedBudgets() throws -> [UInt8] { try setting(.budgets).flatMap { Base32.decode($0) } ?? [] }
}
