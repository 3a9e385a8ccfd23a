public import Catalogue
import Claims
import Operations
public import Primitives
public import Storage
import Synchronization

/// Everything that is published at this node: accounts, publications, trees, and the claims that they have on files.
/// See Sources/Design/Publishing.md#claims.
public final class Library: Sendable {
    public let node = NodeConnection()
    public let uploads: UploadReceiver
    public let allowances: AccountAllowances
    public let trees = Trees()
    public let sources: SourceRegistry
    public let names: NetworkNames
    public let background: BackgroundWork
    public let now: @Sendable () -> WallTime

    /// See `KnownTime`, by which things are deleted, and `TrustedClock`, by which they are released. `latest` is ahead of
    /// the machine's clock if that has gone back.
    public let checkedTimes: @Sendable () -> (known: WallTime, believed: WallTime, latest: WallTime)

    let own: NodeID
    let appealSource = Callback<@Sendable () -> Appeal?>({ nil })
    let store: RecordStore
    let reconciler: Reconciler
    let contents: Contents
    let secrets: SecretSurvey
    let ownMirrors = Mutex<[MirrorSettings]>([])
    let changedAtSources = Mutex<Set<FileID>>([])
    let memberCopies = Mutex(MemberCopies())
    private let hasCheckedExpiries = Atomic(false)
    /// By the ID of the upload.
    let uploadLocks = KeyedLocks<String>()
    /// Each account has one file hashed at a time, so that its uploads cannot take all memory.
    let hashingLocks = KeyedLocks<String>()

    /// How long a link that has ended is remembered, so that nobody else gets it.
    private static let endedLinkMemory = Duration.seconds(2 * 366 * 86_400)

    /// - Parameters:
    ///   - database: read only during this call. `ClaimRecovery` must have run.
    ///   - report: shows what fails in the background; nil once nothing does.
    public init(
        of own: NodeID, reading database: Database, through access: any DatabaseAccess,
        denials: [DenyRule: DenialReason],
        uploads folder: UploadFolder, now: @escaping @Sendable () -> WallTime,
        checkedTimes: (@Sendable () -> (known: WallTime, believed: WallTime, latest: WallTime))? = nil,
        report: @escaping @Sendable (String?) -> Void
    ) throws {
        (self.own, self.now) = (own, now)
        self.checkedTimes = checkedTimes ?? { (now(), now(), now()) }
        names = NetworkNames(own: own)
        background = BackgroundWork(report: report)
        store = try RecordStore(reading: database, through: access, trees: trees, now: now)
        secrets = try SecretSurvey(reading: database)
        sources = SourceRegistry(clock: .real(wallTime: now)) { [store, secrets] name, folder in
            SourceSecrets.Terms(
                choices: store.read { $0.choices(of: name, at: folder) },
                isInherited: secrets.inheritance(of: name, at: folder))
        }
        contents = Contents(try database.keptPrivateLinks(), denials: denials)
        reconciler = Reconciler(own: own, store: store, node: node, now: now)
        uploads = UploadReceiver(folder: folder, store: store, now: now)
        allowances = AccountAllowances(store.current.usage.all)
        for known in records.deniedContents.all { contents.note(known) }
        try trees.open(database)
    }

    public var database: any DatabaseAccess { store.database }
    public var gate: CatchUpGate { store.gate }
    public var records: Records { store.current }
    /// The links to the private files that were posted here, by the IDs that nodes use. No other node knows them.
    public var privateLinks: [FileID: PrivateLink] { contents.privateLinks }

    /// Reads a part of the records, without copying the rest.
    public func read<Value: Sendable>(_ body: (borrowing Records) -> Value) -> Value { store.read(body) }

    /// Changes the records and their claims as one transaction, and returns when the postings match them.
    @discardableResult
    public func change<Value: Sendable>(_ body: @escaping @Sendable (inout Records) throws -> Value) async throws
        -> Value
    {
        let (value, files) = try await store.change(body)
        try await reconciler.reconcile(files)
        return value
    }

    /// Like `change`, with access to all claims and paths.
    @discardableResult
    func transact<Value: Sendable>(
        changingPaths: Bool = false, _ body: @escaping @Sendable (inout Transaction) throws -> Value
    ) async throws -> Value {
        let (value, files) = try await store.transact(changingPaths: changingPaths, body)
        try await reconciler.reconcile(files)
        return value
    }

    /// Like `transact`, for a change that only ends claims, and names them in `Transaction.heldWithdrawals`. While the gate is
    /// closed, it ends them for this node's readers. The postings and the bytes stay, since newer records may have other
    /// claims on them.
    func withdrawing<Value: Sendable>(
        changingPaths: Bool = false, _ body: @escaping @Sendable (inout Transaction) throws -> Value
    ) async throws -> Value {
        do { try await gate.pass() } catch  where gate.isClosed {
            // It becomes a step of the lineage only after catching up, since it would otherwise be a fork.
            return try await OwnersChange.perform(if: false) {
                try await store.transact(changingPaths: changingPaths, isHeld: true, body).value
            }
        }
        return try await transact(changingPaths: changingPaths, body)
    }

    /// A file whose expiry follows from a clock that is behind would be deleted as soon as the clock is corrected.
    func checked(expiry: WallTime?) throws(AdminError) -> WallTime? {
        guard expiry != nil, case let gap = checkedTimes().latest - now(), gap > .seconds(3600) else { return expiry }
        throw AdminError(
            .conflict,
            "This machine's clock has gone back by \(gap.inWords), so the file would expire early; correct the clock, or restart the node if it is right."
        )
    }

    // MARK: Work in the background

    /// Does what has become due, and what a crash or a failure has left undone. Call it every few seconds.
    public func maintain() async {
        guard (try? await gate.pass()) != nil else { return }
        await background.attempt("keep private files within their network") { try await confinePrivateFiles() }
        await background.attempt("take over postings that are newer than its backup") { try await adoptReturned() }
        await resumeLastingFiles()
        await background.attempt("bring its postings up to date") { try await reconciler.catchUp() }
        await background.attempt("record denied files") { try await saveDeniedContents() }
        await background.attempt("let documents expire with their episodes") {
            // Stored records may lack these expiries. Each later change keeps them up to date.
            guard !hasCheckedExpiries.load(ordering: .relaxed) else { return }
            try await change { $0.letCompanionsExpire(of: Set($0.index.byAccount.keys), at: self.now()) }
            hasCheckedExpiries.store(true, ordering: .relaxed)
        }
        await endChangedSourceFiles()
        beginKeepingMemberCopies()
        await releaseScheduled()
        if !gate.defersDeletions {
            await background.attempt("delete replaced files of folders") {
                try await expireTreeFiles(at: checkedTimes().known)
            }
        }
        await background.attempt("read the durations of episodes") { try await examineRemaining() }
        // If a reader of the database is in the way, the next turn tries again.
        try? await database.perform { try $0.shrink() }
    }

    /// Withdraws the files whose claims have ended while the gate was closed. If that fails, `maintain` tries again.
    public func completeHeldWithdrawals() async { try? await reconciler.catchUp() }

    /// Removes what has ended. Readers notice nothing of it, so it may run rarely.
    public func tidy() async throws {
        let now = checkedTimes().known
        try await change { records in
            records.removeExpired(at: now)
            records.deniedContents.removeAll { !self.isDenied($0.file) }
            for lapsed in records.publications.all where !lapsed.isWithdrawn && lapsed.hasEnded(at: now) {
                records.withdraw(lapsed.id)
            }
        }
        try await uploads.removeStrayFiles(isStarting: false)
        try await database.perform {
            try $0.removeEndedClaims(madeBefore: now + (.zero - Self.endedLinkMemory))
            try $0.forgetUnusedSpellings()
            // Members report their counts within hours.
            try $0.forgetEndedPaths(before: now + .seconds(-2 * 86_400))
        }
    }

    /// Withdraws what would be withdrawn later, when the members can no longer be told.
    public func prepareToLeave() async throws {
        try await expireTreeFiles(at: .latest)
        try await reconciler.catchUp()
    }
}
