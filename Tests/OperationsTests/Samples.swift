import Allowance
import Catalogue
import Membership
import Operations
import Overlay
@_spi(Verification) import Primitives
import Routing
import Serving
import Synchronization

/// The sample data of these tests.
enum Sample {
    static let own = NodeID(Bytes32(1, 1, 1, 1))
    static let founder = NodeID(Bytes32(2, 2, 2, 2))
    static let other = NodeID(Bytes32(3, 3, 3, 3))
    static let noon = WallTime(milliseconds: 1_777_636_800_000)
    static let period = Period(starts: noon + .seconds(-86_400), ends: noon + .seconds(864_000))
    static let berlin = Place(latitude: 52.52, longitude: 13.4)

    static func card(_ id: NodeID, _ name: String, invitedBy issuer: NodeID? = nil) -> Verified<ContactCard> {
        let certificate = issuer.map {
            MembershipCertificate(subject: id, issuer: $0, network: founder, issuedAt: noon)
        }
        let endpoint = Endpoint(address: .v4(0xC000_0200 | UInt32(id.bytes.words.0)), port: 8080)
        return Verified(
            checked: ContactCard(
                nodeID: id, agreementKey: .zero, network: founder, version: 1, name: name, endpoints: [endpoint],
                url: "http://\(endpoint)", place: berlin, share: .gigabytes(8), period: .month,
                certificate: certificate))
    }

    static let facts = NodeFacts(
        id: own, name: "attic", url: "http://192.0.2.1:8080", listen: "0.0.0.0:8080", dataDirectory: "/var/lib/potluck",
        software: "0.1.0", place: berlin, network: founder, isOpen: false, replicas: 3,
        lists: ["friends": [other], "all": [own, founder, other]], freeDisk: .gigabytes(40),
        allowance: .gigabytes(10), share: .gigabytes(8), period: period, startedAt: noon + .seconds(-60),
        wallClock: noon, now: .zero,
        troubles: [Alert(kind: .diskFull, sentence: "There is no room.", since: noon + .seconds(-9))])

    static let invite = InviteUsageView(
        id: "abcdefghij", uses: 5, usesLeft: 4, expires: noon + .seconds(3600),
        joined: [NodeReference(id: other, name: "cellar")])

    static let limits = AllowanceLimits(share: .gigabytes(8))

    static let usage = AllowanceSnapshot(
        limits: limits, spent: ClassTotals(serving: .gigabytes(1), replication: .megabytes(200)),
        reserved: ClassTotals(serving: .megabytes(50)),
        durable: ClassTotals(serving: .gigabytes(1) + .megabytes(1), replication: .megabytes(201)), wanted: .zero,
        periodNumber: 0)

    /// The link to the sample file if it is private.
    static func privateLink(_ seed: UInt64 = 1) throws -> PrivateLink {
        var generator = SeededGenerator(seed: seed)
        return PrivateLink(content: try manifest().value.file, key: LinkKey(using: &generator))
    }

    /// A file that has a single piece.
    /// - Parameter link: the file's link if it is private.
    static func manifest(
        _ number: UInt64 = 9, name: String = "夏祭り.mp4", publisher: NodeID = own, length: ByteCount = .kibibytes(100),
        expires: WallTime? = nil, audience: PermittedHolders = .network, at link: PrivateLink? = nil
    ) throws -> Verified<Manifest> {
        let piece = Bytes32(number, number, number, number)
        let geometry = PieceGeometry(length: length)
        let pieces = [Bytes32](repeating: piece, count: geometry.count)
        let posting = Posting(
            file: link?.file ?? FileID(geometry: geometry, pieces: pieces), publisher: publisher, length: length,
            name: name, mediaType: "video/mp4", sha256: piece, audience: audience, keyHash: link?.key.sha256,
            replicas: 3, postedAt: noon, expires: expires, sequence: 1)
        guard let posting else { throw AdminError(.unusable, "the sample is not a posting") }
        return Verified(checked: Manifest(posting: posting, pieces: pieces))
    }

    /// A node with one file of its own. Its network has a founder and another member, unless other members are given.
    static func overlay(
        _ manifest: Verified<Manifest>? = nil, withdrawals: [Withdrawal] = [],
        denials: [DenyRule: DenialReason] = [:],
        members: [Verified<MemberNews>]? = nil
    ) throws -> OverlayNode {
        let manifest = try manifest ?? Sample.manifest()
        let holding = Holding(
            manifest: manifest, pieces: Bitfield(count: 1, full: true), sha256: manifest.value.posting.sha256,
            isOwn: manifest.value.posting.publisher == own)
        let known =
            members ?? [card(founder, "kitchen"), card(other, "cellar")].map { $0.part { MemberNews.card($0) } }
        let membership = MembershipProtocol(
            own: card(own, "attic"), known: known, lastVersion: 0, settings: MembershipProtocol.Settings(),
            generator: SeededGenerator(seed: 1))
        let catalogue = FileCatalogue(
            own: own, holdings: [holding],
            withdrawals: withdrawals.map { RememberedWithdrawal(Verified(checked: $0), isEffective: true) },
            denials: denials, policy: HoldingPolicy(), generator: SeededGenerator(seed: 2))
        let ledger = Ledger(limits: limits, period: period, restored: nil)
        var overlay = OverlayNode(membership: membership, catalogue: catalogue, ledger: ledger, limits: limits)
        var actions: [OverlayNode.Action] = []
        overlay.handle(.start(noon), at: .zero, into: &actions)
        return overlay
    }

    /// The same node, which has also heard of a file that `other` has posted and `founder` holds.
    static func overlay(knowing manifest: Verified<Manifest>) throws -> OverlayNode {
        let posting = manifest.value.posting
        let holders = [other, founder].map { holder in
            HolderAnnouncement(file: posting.file, holder: holder, version: 1, state: .complete)
        }
        let request = PeerRequest.catalogue(.announce(holders, [posting]))
        var overlay = try Sample.overlay()
        var actions: [OverlayNode.Action] = []
        overlay.handle(
            .asked(Verified(checked: request), from: other, IncomingRequestID(1)), at: .zero, into: &actions)
        return overlay
    }
}

/// A mock node that records the requests it gets.
final class SampleOperator: StatusOperations, PublishingOperations, MemberOperations, ModerationOperations,
    LimitOperations, RouteOperations, LifecycleOperations
{
    struct State {
        var posted: [(PostRequest, [UInt8])] = []
        var privateLinks: [FileID: PrivateLink] = [:]
        var invites: [(Int, Duration)] = []
        var revoked: [[String]] = []
        var joined: [String] = []
        var withdrawn: [FileID] = []
        var denied: [DenyRule: DenialReason] = [:]
        var allowed: [DenyRule] = []
        var published: [NetworkStatement] = []
        var lookedUp: [FileID] = []
        var reported: [FileID: String] = [:]
        var left: [Duration] = []
        var restarts = 0
    }

    let state = Mutex(State())
    private let overlay: OverlayNode
    private let decision: Decision

    init(overlay: OverlayNode, decision: Decision = Decision(choice: .here, candidates: [], exclusions: [])) {
        self.overlay = overlay
        self.decision = decision
    }

    var operations: NodeOperations {
        NodeOperations(
            status: self, publishing: self, members: self, moderation: self, limits: self, routes: self, lifecycle: self
        )
    }

    func reading() async -> NodeSnapshot {
        var facts = Sample.facts
        facts.privateLinks = state.withLock(\.privateLinks)
        return NodeSnapshot(facts: facts, overlay: overlay, usage: usage())
    }

    func repeatFailedChecks() async {}
    func usage() -> AllowanceSnapshot { Sample.usage }
    func withholdsWithdrawals() -> Bool { false }

    func post(
        _ request: PostRequest, body: any AsyncSequence<[UInt8], any Error> & Sendable
    ) async throws -> PostedLink {
        var bytes: [UInt8] = []
        for try await chunk in body { bytes += chunk }
        state.withLock { $0.posted.append((request, bytes)) }
        guard request.isPrivate else { return try PostedLink(Sample.manifest(name: request.name).value.posting) }
        let link = try Sample.privateLink()
        state.withLock { $0.privateLinks[link.file] = link }
        var posted = try PostedLink(Sample.manifest(name: request.name, at: link).value.posting)
        if request.isReplacing {
            posted.replacedFiles = [link.content]
            _ = withdraw(link.content, as: WithdrawalRequest(file: "\(link.content)"))
        }
        return posted
    }

    func invite(uses: Int, lifetime: Duration, for purpose: InvitePurpose?) async throws -> String {
        state.withLock { $0.invites.append((uses, lifetime)) }
        return "potluck1sample"
    }

    func invites() async throws -> [InviteUsageView] { [Sample.invite] }

    func revoke(_ words: [String]) async throws -> [InviteUsageView] {
        state.withLock { $0.revoked.append(words) }
        return [Sample.invite]
    }

    func join(_ peer: String, isFromWebsite: Bool) async throws -> JoinResult {
        guard peer == "192.0.2.9:8080" else {
            throw AdminError(.conflict, "This node belongs to a network already; leave it first.")
        }
        state.withLock { $0.joined.append(peer) }
        return JoinResult(
            network: Sample.founder, peer: Sample.other, peerName: "cellar", memberCount: 3, wasMember: false)
    }

    func restart() throws { state.withLock { $0.restarts += 1 } }

    func renewIdentity() async throws -> IdentityRenewalView {
        IdentityRenewalView(id: Sample.other, previous: Sample.own, postedFiles: 1, privateFiles: 0, wasDeputy: false)
    }

    func hastenCopies(of file: FileID) {}

    func claims(on file: FileID) async -> [ClaimView] {
        let snapshot = await reading()
        guard let posting = snapshot.posting(here: file), !state.withLock({ $0.withdrawn.contains(file) }) else {
            return []
        }
        return [ClaimView(.link, account: nil, name: posting.name, link: snapshot.link(to: posting))]
    }

    var holdsWithdrawals: Bool { false }

    func withdraw(_ file: FileID, as request: WithdrawalRequest) -> [ClaimView] {
        state.withLock { $0.withdrawn.append(file) }
        return []
    }

    func deny(_ denial: DenyRule, for reason: DenialReason) async throws {
        state.withLock { $0.denied[denial] = reason }
    }

    func allow(_ denial: DenyRule) async throws {
        state.withLock { $0.allowed.append(denial) }
    }

    func publish(_ draft: NetworkStatement) async throws { state.withLock { $0.published.append(draft) } }

    func lookUp(_ file: FileID) async throws {
        state.withLock { $0.lookedUp.append(file) }
    }

    func report(
        _ file: FileID, because reason: String, to members: [NodeReference]
    ) async throws -> [ReportRecipientView] {
        state.withLock { $0.reported[file] = reason }
        return members.map { ReportRecipientView(node: $0, outcome: $0.id == Sample.founder ? .unreached : .told) }
    }

    let fields = [SettingField(key: "share", label: "Share", hint: "Such as 80GB.", value: "8.0 GB", in: .allowance)]

    func change(_ values: [String: String]) async throws -> LimitChange {
        LimitChange(notes: values.map { "\($0) is \($1)." })
    }

    func wouldSilence(_ values: [String: String]) -> Bool { false }

    func save(_ change: ListChange) throws { throw AdminError(.conflict, "This node has no settings.") }

    func leave(within: Duration) async throws -> HandoverProgress {
        state.withLock { $0.left.append(within) }
        return HandoverProgress(left: 1, of: 3)
    }

    func why(_ file: FileID, at: StableName?, from: IPAddress) async throws -> Explanation {
        Explanation(decision, limitedFor: .seconds(60))
    }
    func place(of address: IPAddress) async -> Place? { Sample.berlin }
}

extension SampleOperator {
    func post(_ files: [(request: PostRequest, content: [UInt8])]) async throws -> [PostedLink] {
        var links: [PostedLink] = []
        for (request, content) in files {
            let (body, sender) = AsyncThrowingStream.makeStream(of: [UInt8].self)
            sender.yield(content)
            sender.finish()
            links.append(try await post(request, body: body))
        }
        return links
    }
}

extension SampleOperator {
    func open(_ file: FileID) throws -> BlockingReader { throw AdminError(.failed, "The API reads no files.") }
}

extension NodeSnapshot {
    func files() -> [FileView] {
        let list = fileList()
        return list.views(of: list.ids)
    }
}
