import Allowance
import Catalogue
import Library
import Membership
import Operations
import Overlay
@_spi(Verification) import Primitives
import Routing
import Serving
import Storage
import Synchronization
import Testing
import Transport

/// A node without members or sockets. Its overlay is the real one.
final class NodeInMemory: StatusOperations, PostingHost, LimitOperations, NotificationOperations {
    static let now = WallTime(milliseconds: 1_777_636_800_000)
    private static let period = Period(starts: now + .seconds(-86_400), ends: now + .seconds(864_000))
    private static let limits = AllowanceLimits(share: .gigabytes(8))

    let identity: Identity
    let fields = [
        SettingField(key: "daily", label: "Daily limit", hint: "Such as 5GB.", value: "unlimited", in: .limits)
    ]
    let changes = Mutex<[[String: String]]>([])
    /// Changes what the node reports of itself.
    let amendFacts = Mutex<@Sendable (inout NodeFacts) -> Void>({ _ in })
    let usualCopies = 3
    let refusesWithdrawals = Mutex(false)
    let isSpent = Mutex(false)
    /// Runs once, in place of the next upload to a bucket.
    let transfer = Mutex<(@Sendable () async throws -> Void)?>(nil)
    private let hashes = Mutex<[FileID: [Bytes32]]>([:])
    private let overlay: Mutex<OverlayNode>
    private let folder: PieceFolder

    init(folder: PieceFolder, seed: UInt64 = 1) {
        identity = Identity(signingSecret: Bytes32(seed, 2, 3, 4), agreementSecret: Bytes32(5, 6, 7, 8))
        let (id, generator) = (identity.nodeID, SeededGenerator(seed: 1))
        let card = ContactCard(
            nodeID: id, agreementKey: .zero, network: id, version: 1, name: "attic", endpoints: [],
            url: "http://192.0.2.1", place: nil, share: Self.limits.share, period: .month, certificate: nil)
        self.folder = folder
        overlay = Mutex(
            OverlayNode(
                membership: MembershipProtocol(
                    own: Verified(checked: card), known: [], lastVersion: 0, settings: MembershipProtocol.Settings(),
                    generator: generator),
                catalogue: FileCatalogue(own: id, holdings: [], policy: HoldingPolicy(), generator: generator),
                ledger: Ledger(limits: Self.limits, period: Self.period, restored: nil), limits: Self.limits))
        handle(.start(Self.now))
    }

    func operations(with library: Library) -> NodeOperations {
        NodeOperations(
            status: self, publishing: library, members: NoNetwork(), moderation: NoNetwork(), limits: self,
            routes: NoNetwork(), lifecycle: NoNetwork(), notifications: self, readers: NoReaders())
    }

    func sendTest(to address: String?) {}

    func reading() -> NodeSnapshot {
        var facts = NodeFacts(
            id: identity.nodeID, name: "attic", url: "http://192.0.2.1", listen: "0.0.0.0:80", dataDirectory: "/data",
            software: PotluckVersion.version, place: nil, network: identity.nodeID, isOpen: false, replicas: 3,
            freeDisk: .gigabytes(40), allowance: .gigabytes(10), share: Self.limits.share, period: Self.period,
            startedAt: Self.now, wallClock: Self.now, now: .zero, troubles: [])
        amendFacts.withLock { $0(&facts) }
        return NodeSnapshot(facts: facts, overlay: overlay.withLock { $0 }, usage: usage())
    }

    func usage() -> AllowanceSnapshot { AllowanceMeter(limits: Self.limits, spent: .zero, durable: .zero).usage }
    func withholdsWithdrawals() -> Bool { isSpent.withLock(\.self) }
    func repeatFailedChecks() {}
    func open(_ file: FileID) throws -> BlockingReader { try folder.blockingReader(of: file) }

    func wouldSilence(_ values: [String: String]) -> Bool { false }

    func save(_ change: ListChange) throws { throw AdminError(.conflict, "This node has no lists.") }

    func change(_ values: [String: String]) throws -> LimitChange {
        guard values["daily"] != "much" else { throw AdminError(.unusable, "--daily: “much” is not an amount.") }
        changes.withLock { $0.append(values) }
        return LimitChange()
    }

    func catalogue() -> FileCatalogue { overlay.withLock { $0.catalogue } }
    func sign(_ draft: Posting) -> Verified<Posting> { identity.sign(draft) }
    func pieces(of file: FileID) -> [Bytes32] { hashes.withLock { $0[file] ?? [] } }
    func note(names: [FileID: [String]]) {}
    func checkRoom(forBudgetsOf files: Set<FileID>) {}
    func set(_ budgets: [BudgetPlan]) {}
    func isIntact(_ file: FileID) throws -> Bool {
        guard let posting = reading().posting(here: file), let pieces = hashes.withLock({ $0[file] }) else {
            return false
        }
        return try folder.examine(Manifest(posting: posting, pieces: pieces)).damaged.isEmpty
    }

    func isKeptBySource(_ file: FileID) -> Bool { false }

    func accepting<Value: Sendable>(batch: Int?, _ post: (PieceFolder) async throws -> Value) async throws -> Value {
        try await post(folder)
    }

    func keep(_: [(file: IngestedFile, manifest: Manifest)], commit: @escaping @Sendable () async throws -> Void)
        async throws
    {
        try await transfer.withLock { $0.take() }?()
        try await commit()
    }

    func store(_ files: [(file: IngestedFile, manifest: Verified<Manifest>)], post: () async throws -> Void)
        async throws
    {
        try folder.commit(files.map { ($0.file, $0.manifest.value.file) })
        try await post()
    }

    func hastenCopies(of files: [FileID]) { handle(.file(.copiesWanted(files))) }

    func post(_ manifests: [Verified<Manifest>]) {
        for manifest in manifests {
            hashes.withLock { $0[manifest.value.file] = manifest.value.pieces }
            handle(.file(.posted(manifest, sha256: manifest.value.posting.sha256)))
        }
    }

    func withdraw(_ files: [FileID], names: [FileID: String]) throws {
        for file in files {
            guard !refusesWithdrawals.withLock({ $0 }) else { throw AdminError(.failed, "The disk is full.") }
            handle(.file(.withdraw(file)))
        }
    }

    private func handle(_ event: OverlayNode.Event) {
        var actions: [OverlayNode.Action] = []
        overlay.withLock { $0.handle(event, at: .zero, into: &actions) }
        for case .sign(let draft) in actions { handle(.signed(identity.sign(draft))) }
    }
}

private struct NoNetwork: MemberOperations, ModerationOperations, RouteOperations, LifecycleOperations {
    private let absent = AdminError(.failed, "This node has no network.")

    func invite(uses: Int, lifetime: Duration, for purpose: InvitePurpose?) -> String { "potluck1sample" }
    func invites() -> [InviteUsageView] { [] }
    func revoke(_ words: [String]) throws -> [InviteUsageView] { throw absent }
    func join(_ peer: String, isFromWebsite: Bool) throws -> JoinResult { throw absent }
    func publish(_ draft: NetworkStatement) throws { throw absent }
    func leave(within: Duration) throws -> HandoverProgress { throw absent }
    func deny(_ denial: DenyRule, for reason: DenialReason) throws { throw absent }
    func allow(_ denial: DenyRule) throws { throw absent }
    func lookUp(_ file: FileID) throws { throw absent }
    func report(_: FileID, because: String, to: [NodeReference]) throws -> [ReportRecipientView] { throw absent }
    func why(_ file: FileID, at: StableName?, from: IPAddress) throws -> Explanation { throw absent }
    func place(of address: IPAddress) -> Place? { nil }
    func restart() throws { throw absent }
    func renewIdentity() throws -> IdentityRenewalView { throw absent }
}

private struct NoReaders: ReaderOperations {
    func heaviest() -> HeavyReadersView { HeavyReadersView(HeavyReaders(), BlockList(), at: .latest) }

    func blocks() -> BlocksView { BlocksView(BlockList(), missingAt: []) }

    func change(_ request: BlockRequest) -> BlocksView { blocks() }
}
