/// Tells the operator of problems, at the target in the setting `notify`.
public protocol NotificationOperations: Sendable {
    /// Returns when the target has taken the message.
    /// - Parameter address: a public one to try instead.
    func sendTest(to address: String?) async throws
}

extension NodeOperations {
    public func sendTestNotification(to address: String? = nil) async throws {
        guard let notifications else { throw AdminError(.conflict, "This node sends no notifications.") }
        try await notifications.sendTest(to: address)
    }
}
