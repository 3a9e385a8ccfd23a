public import Allowance
public import Catalogue
public import Membership
public import Primitives

/// Something to be stored on disk.
public enum StoredChange: Equatable, Sendable {
    case member(StoredMemberChange)
    case holding(StoredCatalogueChange)
    case ledger(LedgerState)
    case ownDemand(OwnDemand)
    case debts(Debts)
    case speeds(StoredSpeeds)
}

/// Everything that a node restores from disk when it starts.
public struct RestoredState: Sendable {
    public var news: [Verified<MemberNews>]
    public var statements: [Verified<NetworkStatement>]
    /// The highest version that any of this node's own statements ever had.
    public var lastVersion: UInt64
    public var holdings: [Holding]
    public var withdrawals: [RememberedWithdrawal]
    /// Withdrawals that still need a signature.
    public var owed: [Withdrawal]
    public var denials: [DenyRule: DenialReason]
    /// The members that sent wrong pieces of files.
    public var misbehaviour: [NodeID: MisbehaviourCounts]
    public var ledger: LedgerState?
    public var ownDemand: OwnDemand
    public var debts: Debts
    public var speeds: StoredSpeeds
    /// The lists themselves are read after the start.
    public var hasHolderLists: Bool

    public init(
        news: [Verified<MemberNews>] = [], statements: [Verified<NetworkStatement>] = [], lastVersion: UInt64 = 0,
        holdings: [Holding] = [], withdrawals: [RememberedWithdrawal] = [], owed: [Withdrawal] = [],
        denials: [DenyRule: DenialReason] = [:], misbehaviour: [NodeID: MisbehaviourCounts] = [:],
        ledger: LedgerState? = nil, ownDemand: OwnDemand = OwnDemand(), debts: Debts = Debts(),
        speeds: StoredSpeeds = StoredSpeeds(),
        hasHolderLists: Bool = false
    ) {
        self.news = news
        self.statements = statements
        self.lastVersion = lastVersion
        self.holdings = holdings
        self.withdrawals = withdrawals
        self.owed = owed
        self.denials = denials
        self.misbehaviour = misbehaviour
        self.ledger = ledger
        self.ownDemand = ownDemand
        self.debts = debts
        self.speeds = speeds
        self.hasHolderLists = hasHolderLists
    }
}
