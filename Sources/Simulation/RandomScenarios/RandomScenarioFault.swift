/// The faults that a random scenario can have. Each fault is part of about half of the scenarios, independently of the
/// other faults.
enum RandomScenarioFault: CaseIterable, Sendable {
    // Connections.
    case loss
    case duplication
    case reordering
    case jitter
    /// Everything that some nodes send and receive is delayed for a time.
    case delay
    /// Each transfer has a bandwidth limit of its own, in addition to the limit of the node's uplink.
    case capacity
    case partition
    case oneWayPartition
    // Machines.
    case crash
    /// A node crashes soon after it did something or received a request, between two of its actions.
    case crashBetweenActions
    case pause
    /// A node is lost for good.
    case death
    // Disks.
    case slowDisk
    case fullDisk
    /// On some nodes, a crash is a power failure, which can destroy pieces that are being written.
    case tornWrites
    // Clocks.
    /// Clocks jump, sometimes across the end of an allowance period.
    case clockJump
    case clockSkew
    // Members.
    case join
    case leave
    case understatedSpend
    case badPieces
    case foreignURL
    // Operators and readers.
    case withdrawal
    case expiry
    /// A publisher posts a file again, for some nodes only or for all.
    case narrowing
    case denial
    case flashCrowd
}
