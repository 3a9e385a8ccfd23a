public import Primitives

/// A forecast of the allowance until the period ends.
public struct AllowanceOutlook: Codable, Equatable, Sendable {
    /// How much this machine may send in a period, including what the operator keeps for other uses.
    public var allowance: ByteCount
    public var periodStarts: WallTime
    /// The number of files that are complete here.
    public var files: Int
    /// How many of these files are too large for the allowance that is left for readers.
    public var unaffordable: Int
    /// When the allowance for readers will be used up; nil if it lasts until about the end of the period.
    public var usedUpAt: WallTime?
    /// The lowest share with which this node would answer readers in this period, even if only with a redirect; nil if
    /// it answers them now.
    public var leastToAnswer: ByteCount?

    /// Whether the node has seen too little to say that the share lasts.
    public var isTooEarly: Bool?
    /// What readers will probably want from this node in the rest of the period.
    public var expected: ByteCount?
    /// The part of what is left that only readers of the files posted here can use up.
    public var kept: ByteCount?
    /// Why readers get less than the share would give them.
    public var limitedBy: Cause?
    /// Whether that leaves nothing even for redirects.
    public var isSilent: Bool?
    public var parts: AllowanceParts?
    /// The part of what is left that the machine's other programs will probably need. Only readers of the files posted
    /// here can take it.
    public var notLent: ByteCount?
    /// Set while the owner has paused lending: when the node lends again. Without an end, it is in the year 9999.
    public var lendsAgainAt: WallTime?
    /// Whether a part of the machine's total is guessed or missing.
    public var isEstimate: Bool?
    /// When the owner has entered the provider's figure in this period.
    public var providerShowedAt: WallTime?
    /// `month`, `week`, `day` or `hour`.
    public var period: String?
    /// The offset of the period's time zone when the period ends.
    public var utcOffsetSeconds: Int?

    public enum Cause: String, Codable, Sendable {
        case accrual, machine, spentBefore

        public var phrase: String {
            switch self {
            case .accrual: "the provider grants the allowance hour by hour"
            case .machine: "the machine's other programs have used the rest of the allowance, or will probably need it"
            case .spentBefore: "of what the rest of the machine has used"
            }
        }
    }

    /// Whether this node can no longer serve any of its files.
    public func isUsedUp(with remaining: ByteCount) -> Bool {
        remaining == .zero || (files > 0 && unaffordable == files)
    }
}

/// The parts of the allowance. They add up to it, unless more than all of it is used.
public struct AllowanceParts: Codable, Equatable, Sendable {
    /// With what is reserved for responses in progress.
    public var usedByNode: ByteCount
    public var usedByOthers: ByteCount
    public var forReaders: ByteCount
    public var forNodes: ByteCount
    public var forOthers: ByteCount
    public var notGranted: ByteCount

    public var named: [(size: ByteCount, meaning: String)] {
        [
            (usedByNode, "used by Potluck"), (usedByOthers, "used by the rest of the machine"),
            (forReaders, "left for readers"),
            (forNodes, "set aside for copies, redirects and messages"), (forOthers, "left for the rest of the machine"),
            (notGranted, "not granted yet"),
        ]
    }
}
