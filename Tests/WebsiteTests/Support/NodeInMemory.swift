import Allowance
import Catalogue
import Membership
import Operations
import Overlay
@_spi(Verification) import Primitives
import Routing
import Storage
import Synchronization
import Testing
import Transport

/// A node without members or sockets. Its overlay is the real one.
final class NodeInMemory: StatusOperations, PublishingOperations, LimitOperations {
    static let now = WallTime(milliseconds: 1_777_636_800_000)
    private static let period = Period(starts: now + .seconds(-86_400), ends: now + .seconds(864_000))
    private static let limits = AllowanceLimits(share: .gigabytes(8))

    let identity = Identity(signingSecret: Bytes32(1, 2, 3, 4), agreementSecret: Bytes32(5, 6, 7, 8))
    let fields = [(key: "daily", label: "Daily limit", hint: "Such as 5GB.", value: "unlimited")]
    let changes = Mutex<[[String: String]]>([])
    private let overlay: Mutex<OverlayNode>
    private let folder: PieceFolder

    init(folder: PieceFolder) {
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

    var operations: NodeOperations {
        NodeOperations(
            status: self, publishing: self, members: NoNetwork(), moderation: NoNetwork(), limits: self,
            routes: NoNetwork(), lifecycle: NoNetwork())
    }

    func reading() -> NodeSnapshot {
        let facts = NodeFacts(
            id: identity.nodeID, name: "attic", url: "http://192.0.2.1", listen: "0.0.0.0:80", dataDirectory: "/data",
            software: PotluckVersion.version, place: nil, network: identity.nodeID, isOpen: false, replicas: 3,
            freeDisk: .gigabytes(40), allowance: .gigabytes(10), share: Self.limits.share, period: Self.period,
            startedAt: Self.now, wallClock: Self.now, now: .zero, troubles: [])
        return NodeSnapshot(facts: facts, overlay: overlay.withLock { $0 }, usage: usage())
    }

    func usage() -> AllowanceSnapshot { AllowanceMeter(limits: Self.limits, spent: .zero, durable: .zero).usage }
    func repeatFailedChecks() {}
    func open(_ file: FileID) throws -> BlockingReader { try folder.blockingReader(of: file) }
    func withdraw(_ file: FileID) { handle(.file(.withdraw(file))) }

    func change(_ values: [String: String]) throws -> [String] {
        guard values["daily"] != "much" else { throw AdminError(.unusable, "--daily: “much” is not an amount.") }
        changes.withLock { $0.append(values) }
        return []
    }

    func post(_ request: PostRequest, body: any AsyncSequence<[UInt8], any Error> & Sendable) async throws -> Verified<
        Manifest
    > {
        let ingest = try folder.ingest(expecting: request.length)
        for try await chunk in body { try await ingest.write(chunk) }
        let (file, catalogue) = (try await ingest.finish(), overlay.withLock { $0.catalogue })
        let id = file.digests.fileID
        try file.commit()
        let request = catalogue.posting(here: id).map(request.keeping) ?? request
        let posting = Posting(
            file: id, publisher: identity.nodeID, length: request.length, name: request.name,
            mediaType: request.mediaType, sha256: file.sha256, audience: .network, keyHash: nil,
            replicas: UInt8(request.replicas ?? 3), postedAt: Self.now + .seconds(-1), expires: request.expires,
            sequence: catalogue.nextSequence(for: id, at: Self.now))
        let manifest = Verified(checked: Manifest(posting: try #require(posting), pieces: file.digests.pieces))
        handle(.file(.posted(manifest, sha256: file.sha256)))
        return manifest
    }

    private func handle(_ event: OverlayNode.Event) {
        var actions: [OverlayNode.Action] = []
        overlay.withLock { $0.handle(event, at: .zero, into: &actions) }
        for case .sign(let draft) in actions { handle(.signed(identity.sign(draft))) }
    }
}

private struct NoNetwork: MemberOperations, ModerationOperations, RouteOperations, LifecycleOperations {
    private let absent = AdminError(.failed, "This node has no network.")

    func invite(uses: Int, lifetime: Duration) -> String { "potluck1sample" }
    func invites() -> [InviteUsageView] { [] }
    func revoke(_ words: [String]) throws -> [InviteUsageView] { throw absent }
    func join(_ peer: String) throws -> JoinResult { throw absent }
    func publish(_ draft: NetworkStatement) throws { throw absent }
    func leave(within: Duration) throws -> HandoverProgress { throw absent }
    func deny(_ denial: DenyRule, for reason: DenialReason) throws { throw absent }
    func allow(_ denial: DenyRule) throws { throw absent }
    func lookUp(_ file: FileID) throws { throw absent }
    func report(_: FileID, because: String, to: [NodeReference]) throws -> [ReportRecipientView] { throw absent }
    func why(_ file: FileID, from: IPAddress) throws -> Decision { throw absent }
    func refusal(of file: FileID, to address: IPAddress) -> WallTime? { nil }
    func place(of address: IPAddress) -> Place? { nil }
    func restart() throws { throw absent }
    func renewIdentity() throws -> IdentityRenewalView { throw absent }
}

extension NodeInMemory {
    func post(_ files: [(request: PostRequest, content: [UInt8])]) async throws -> [Verified<Manifest>] {
        throw AdminError(.failed, "The website posts one file at a time.")
    }
}
