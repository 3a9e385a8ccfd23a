/// Tells the operator of problems, at the target in the setting `notify`.
public protocol NotificationOperations: Sendable {
    /// Returns when the target has taken the message.
    func sendTest() async throws
}

extension NodeOperations {
    public func sendTestNotification() async throws {
        guard let notifications else { throw AdminError(.conflict, "This node sends no notifications.") }
        try await notifications.sendTest()
    }
}
