public import Primitives

/// What one copy of a node knows of its vault, and keeps on its disk. A backup has it as it was at that time. Times are in
/// milliseconds since 1970.
public struct VaultState: Codable, Equatable, Sendable {
    /// The owner's choice of the other side of a fork. It holds only while neither side changes.
    struct Choice: Codable, Equatable, Sendable {
        let own: Lineage.Step?
        let other: Lineage.Step?
    }

    /// The time of the latest version that this copy has made or taken.
    public private(set) var readAt: Int64 = 0
    /// The inode of the database, which a copy does not have.
    private var home: UInt64?
    /// See `VaultNote.writer`.
    public private(set) var writer: UInt64
    /// The writer from whose records this copy was made.
    private var predecessor: UInt64?
    /// See `Lineage.term`; nil for zero.
    private var lastTerm: UInt64?
    /// Whether this copy was restored or copied, and has not yet made sure that no vault is newer.
    public internal(set) var isRestored = false
    /// Whether a member or a store has had the vault.
    public var isKeptElsewhere = false
    /// True if records are missing here that the vault may have.
    private(set) var isDamaged: Bool?
    /// The owner has gone back to earlier records on purpose. Versions until this time do not count.
    private(set) var overrulesUntil: Int64?
    var choice: Choice?
    /// When the owner has last said what is spent. Earlier estimates do not count.
    public var correctedAt: Int64?
    /// That of the last restore, or of the owner's last correction.
    public var spending: RestoredSpending?
    /// That of the latest version that this copy has made; nil if the node has no limit.
    public internal(set) var mark: SpendingMark?
    /// The URL of the store that has the vault.
    public var store: String?
    /// Of `node.yaml`, when the vault was read.
    public var settingsDigest: String?

    /// - Parameter writer: a random number, here and below.
    public init(writer: UInt64) { self.writer = writer }

    public internal(set) var term: UInt64 {
        get { lastTerm ?? 0 }
        set { lastTerm = newValue }
    }

    // MARK: New copies

    /// Call this at each start.
    public mutating func noteStart(at home: UInt64?, writer: UInt64) {
        if self.home ?? home != home { noteRestore(writer: writer) }
        self.home = home
    }

    /// The copy may be only a trial, so it gets no term of its own.
    public mutating func noteRestore(writer: UInt64) {
        (predecessor, self.writer, home, isRestored) = (self.writer, writer, nil, true)
        (overrulesUntil, choice) = (nil, nil)
    }

    /// For a copy that is made of a version with the recovery key. It is the one in service from now on.
    public init(recovering version: VaultVersion, writer: UInt64, at now: WallTime) {
        (self.writer, predecessor, readAt) = (writer, version.note.writer, version.note.readAt.milliseconds)
        (isRestored, isKeptElsewhere) = (true, true)
        beginTerm(after: version.lineage.term, at: now)
    }

    /// Keeps the restored records, although there are newer ones. The caller has to add a step.
    public mutating func goBack(at now: WallTime) {
        (isRestored, isDamaged, overrulesUntil) = (false, nil, now.milliseconds)
    }

    public mutating func noteDamage() { isDamaged = true }

    /// From now on, this copy's records count as they are.
    mutating func acceptRecords() { (isRestored, isDamaged, choice) = (false, nil, nil) }

    /// By the clock if possible, so that the later of two copies wins that know nothing of each other.
    mutating func beginTerm(after other: UInt64, at now: WallTime) {
        term = max(term + 1, other + 1, UInt64(clamping: now.milliseconds / 1000))
    }

    /// Call this, and save the state, before the records are read for a version.
    mutating func noteReading(at now: WallTime) { readAt = max(now.milliseconds, readAt + 1) }

    // MARK: Newer versions

    /// Whether the version is of this copy, of its past, or of its successor. What a backup has written that was tried out is not.
    func isRelated(to version: VaultVersion) -> Bool {
        isRestored || readAt == 0 || [writer, predecessor].contains(version.note.writer) || version.lineage.term > term
    }

    /// Whether the version's records should replace these. That loses none of the owner's changes, unless the owner has chosen so.
    public func isBehind(_ version: VaultVersion, with own: Lineage) -> Bool {
        if isChosen(version, over: own) { return true }
        guard version.lineage.hasChanges(of: own), isRelated(to: version),
            !version.isInAnnex || version.note.writer == writer
        else { return false }
        guard own.hasChanges(of: version.lineage), isDamaged != true else { return true }
        // They differ in housekeeping, such as the places of files in a store.
        return version.note.readAt.milliseconds > readAt && (isRestored || version.note.writer == writer)
    }

    /// Whether the version's bound may have bytes that this copy's ledger lacks.
    public func lacksSpending(of version: VaultVersion, with own: Lineage) -> Bool {
        let time = version.note.readAt.milliseconds
        let isReplaced = spending?.replaces(version.note.bound, readAt: version.note.readAt)
        return isRelated(to: version) && !(isReplaced ?? (time <= correctedAt ?? 0))
            && (time > readAt || !own.hasChanges(of: version.lineage))
    }

    private func isChosen(_ version: VaultVersion, over own: Lineage) -> Bool {
        choice == Choice(own: own.head, other: version.lineage.head)
    }

    /// Call this when the version's records replace these. The caller has to add its steps to `own`.
    /// - Returns: whether this ends a fork. The caller then has to add a further step.
    @discardableResult
    public mutating func take(_ version: VaultVersion, over own: Lineage, at now: WallTime) -> Bool {
        let endsFork = isChosen(version, over: own)
        if isRestored || readAt == 0 { (predecessor, term) = (version.note.writer, max(term, version.lineage.term)) }
        if endsFork { beginTerm(after: version.lineage.term, at: now) }
        (readAt, isKeptElsewhere) = (max(readAt, version.note.readAt.milliseconds), true)
        (isDamaged, choice) = (nil, nil)
        return endsFork
    }
}
