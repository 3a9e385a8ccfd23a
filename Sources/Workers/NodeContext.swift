public import Transport

/// What nearly every service of a node needs. Whatever else a service needs is a parameter of its initialiser.
public struct NodeContext: Sendable {
    public let identity: Identity
    public let verifier: StatementVerifier
    public let inbox: Inbox
    public let writeQueue: DurableWriteQueue
    public let allowance: LockedAllowance
    public let alerts: ActiveAlerts
    public let clock: SystemClock

    public init(
        identity: Identity, verifier: StatementVerifier, inbox: Inbox, writeQueue: DurableWriteQueue,
        allowance: LockedAllowance, alerts: ActiveAlerts, clock: SystemClock
    ) {
        (self.identity, self.verifier, self.inbox, self.writeQueue) = (identity, verifier, inbox, writeQueue)
        (self.allowance, self.alerts, self.clock) = (allowance, alerts, clock)
    }
}
