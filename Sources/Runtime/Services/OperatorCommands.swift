import Allowance
import Catalogue
import Console
import Dispatch
import Edge
import Geography
import Logging
import Membership
import Overlay
import Primitives
import Routing
import Storage
import Transport

/// Carries out the operator's commands on the running node.
struct OperatorCommands: NodeAdministration {
    let inbox: Inbox
    let identity: Identity
    let statementVerifier: StatementVerifier
    let currentNetwork: CurrentNetwork
    let folder: PieceFolder
    let fileStore: FileStore
    let writeQueue: DurableWriteQueue
    let account: LockedAllowance
    let routing: Edge.RoutingTable
    let peers: PeerRequestService
    let client: PeerClient
    let joiner: Joiner
    let leaver: Leaver
    let locator: AddressLocator
    let settings: Settings
    let card: OwnContactCard
    let limits: SendingLimits
    let replacement: ProcessReplacement
    let pendingRenewal: PendingIdentityRenewal
    let limitChanges: LiveSettings
    let clock: SystemClock
    let startedAt: WallTime
    let alerts: ActiveAlerts
    let server: PublicServer
    let leaving: LeavingGate
    let secureAddress: OwnHTTPSURL
    let networkName: NetworkName?
    let networkNameChecks: CheckTimer
    let withdrawnNames: FileNameHistory
    let postedFileNames: FileNameHistory
    let privateLinks: PrivateLinks
    let leftNetworks: [LeftNetwork]
    let reachabilityChecks: CheckTimer
    let proxyChecks: CheckTimer
    let budgets: FileBudgetService
    /// The overlay's state when the node started. It is shown once the driver has stopped, since no newer state is
    /// available then.
    let initial: OverlayNode
    private let order = PostingLocks()

    func about() async -> NodeFacts {
        let overlay = await snapshot()
        let (limits, current) = (limits.current, limitChanges.current)
        var facts = NodeFacts(
            id: identity.nodeID, name: settings.name, url: card.url, listen: settings.listen.description,
            dataDirectory: settings.data, software: PotluckVersion.version, place: card.place,
            network: currentNetwork.membership.founder,
            isOpen: overlay.membership.rules.isOpen ?? currentNetwork.isOpen, replicas: Int(current.replicas),
            lists: current.lists,
            freeDisk: (try? folder.freeDisk()) ?? overlay.freeDisk, allowance: limits.quota.limit,
            share: limits.share,
            period: overlay.ledger.state.period, startedAt: startedAt, wallClock: SystemClock.wallTime,
            now: clock.now, troubles: alerts.current, door: PublicServerView(server.counts),
            datagrams: DatagramsView(
                joiner.datagrams.counts, inboxFull: inbox.dropped, disbelieved: statementVerifier.rejections),
            withdrawnNames: withdrawnNames.all.compactMapValues(\.last), rate: limits.rate,
            dayEnds: overlay.ledger.state.day?.period.ends,
            history: NodeHistory(
                hadMembers: !statementVerifier.certificates.isEmpty, leftNetworks: leftNetworks,
                postedFileNames: postedFileNames.all, ends: withdrawnNames.ends))
        facts.secureURL = secureAddress.url
        facts.networkURL = networkName?.url
        facts.networkName = networkName?.report
        facts.reports = receivedReports(naming: overlay.membership)
        facts.privateLinks = privateLinks.all
        facts.budgets = budgets.views
        return facts
    }

    /// Repeats checks for an operator who looks at the node's status. The checks of the proxy and of this node's
    /// reachability are repeated only if they have raised an alert. The network's name is always checked again.
    func repeatFailedChecks() async {
        async let nameCheck: Void = recheckNetworkName()
        if alerts.current.contains(where: { [.proxyPaths, .proxySilent, .proxyBuffering].contains($0.kind) }) {
            await proxyChecks.hasten(within: Self.checkPatience)
        }
        if alerts.current.contains(where: { [.portBlocked, .datagramsBlocked].contains($0.kind) }) {
            await reachabilityChecks.hasten(within: Self.checkPatience)
        }
        await nameCheck
    }

    private func recheckNetworkName() async {
        guard networkName != nil else { return }
        await networkNameChecks.hasten(within: Self.checkPatience)
    }

    func setLimits(_ question: LimitsRequest) async throws -> [String] { try await limitChanges.change(question) }

    func restart() throws {
        try limitChanges.check()
        try replacement.request()
    }

    func snapshot() async -> OverlayNode {
        await inbox.ask { $0 } ?? initial
    }

    func usage() -> AllowanceSnapshot { account.usage }

    func post(
        _ request: PostRequest, body: any AsyncSequence<[UInt8], any Error> & Sendable
    ) async throws -> Verified<Manifest> {
        if let alert = alerts.diskAlert ?? (writeQueue.isRefused ? alerts.databaseAlert : nil) {
            throw AdminError(.failed, "The file was not posted: \(alert.sentence)")
        }
        try leaving.enter()
        defer { leaving.exit() }
        do {
            let ingest = try folder.ingest(expecting: request.length)
            for try await chunk in body { try await ingest.write(chunk) }
            let file = try await ingest.finish()
            let content = file.digests.fileID
            return try await order.perform(for: content) {
                try await refuseBlocked(content)
                let id = try await request.isPrivate ? privateLink(to: content, request).file : content
                try await refuseBlocked(id)
                await noteLink(request.name, to: id)
                let manifest = try await manifest(of: file, as: id, request)
                try await setBudget(of: id, request)
                try await store(file, as: manifest)
                await noteEnd(of: manifest.value.posting)
                return manifest
            }
        } catch let error as StorageError {
            alerts.raise(error)
            throw AdminError(.failed, "The file was not posted: \(error)")
        }
    }

    /// A file that is posted again keeps its budget, unless the request has one or replaces the posting.
    private func setBudget(of file: FileID, _ request: PostRequest) async throws {
        guard
            let (wasPosted, period) = await inbox.ask({ ($0.catalogue.isPosted(here: file), $0.ledger.state.period) }),
            request.budget != nil || request.isReplacing || !wasPosted
        else { return }
        try await budgets.set(request.budget, for: file, in: period)
    }

    /// Refuses a file that is denied for legal reasons: its link would not work.
    private func refuseBlocked(_ file: FileID) async throws {
        guard await snapshot().catalogue.reason(for: .file(file)) == .legal else { return }
        throw AdminError(
            .conflict,
            "The file was not posted: it is denied here for legal reasons; `\(program) deny --undo \(file)` allows it again."
        )
    }

    /// Returns once the file is in the catalogue and its record is on disk. Its link must not be given out earlier.
    private func store(_ file: IngestedFile, as manifest: Verified<Manifest>) async throws {
        let id = manifest.value.file
        let wasPosted = await inbox.ask { $0.catalogue.isPosted(here: id) } ?? false
        try await writeQueue.perform { try $0.noteLeftover(id) }
        let placing: Result<Void, any Error>
        do {
            placing = .success(try await fileStore.store(file, as: manifest))
        } catch {
            placing = .failure(error)
        }
        var isHeld = await inbox.ask { $0.catalogue.holds(id) }
        let isKept = await writeQueue.settled(within: Self.diskPatience)
        if !isKept, !wasPosted { isHeld = await takeBack(id) }
        fileStore.release(id, isHeld: isHeld ?? true)
        try placing.get()
        guard isKept else { throw AdminError(.failed, "The file was not posted: \(slowDisk)") }
        guard isHeld != nil else {
            throw AdminError(.failed, "The node is stopping; post the file again when it runs.")
        }
    }

    /// Withdraws a new posting that could not be saved in time, and that no member knows of yet. The file is deleted
    /// once the disk accepts writes again.
    /// - Returns: whether the catalogue still holds the file. It does if the node also keeps a copy for another
    ///   publisher. Nil if the node is stopping.
    private func takeBack(_ file: FileID) async -> Bool? {
        inbox.post(.file(.withdraw(file)))
        _ = try? await Polling.wait { await inbox.ask { $0.catalogue.isPosted(here: file) } != true }
        return await inbox.ask { $0.catalogue.holds(file) }
    }

    private var slowDisk: String {
        alerts.diskAlert?.sentence
            ?? "The disk did not write it within \(Self.diskPatience.components.seconds) seconds; check the disk, and "
            + "try again."
    }

    /// The link to a private file. If the same content is already posted privately, the existing link is reused, unless
    /// the request replaces that posting.
    private func privateLink(to content: FileID, _ request: PostRequest) async throws -> PrivateLink {
        let catalogue = await snapshot().catalogue
        let known = privateLinks.all.values.filter { $0.content == content && catalogue.isPosted(here: $0.file) }
        if !request.isReplacing, let link = known.min(by: { $0.file < $1.file }) { return link }
        var generator = SystemRandomNumberGenerator()
        let link = PrivateLink(content: content, key: LinkKey(using: &generator))
        try await writeQueue.perform { try $0.write(link) }
        privateLinks.add(link)
        return link
    }

    /// - Parameter id: the ID by which the nodes will know the file.
    private func manifest(
        of file: IngestedFile, as id: FileID, _ request: PostRequest
    ) async throws -> Verified<Manifest> {
        let digests = file.digests
        let now = SystemClock.wallTime
        let catalogue = await snapshot().catalogue
        let sequence = catalogue.nextSequence(for: id, at: now)
        let before = request.isReplacing ? nil : catalogue.posting(here: id)
        let request = before.map { request.keeping($0) } ?? request
        let audience = request.audience ?? .network
        let replicas = audience.limit(request.replicas ?? Int(limitChanges.current.replicas), beside: identity.nodeID)
        let draft = Posting(
            file: id, publisher: identity.nodeID, length: digests.length, name: request.name,
            mediaType: request.mediaType, sha256: file.sha256, audience: audience,
            keyHash: privateLinks.all[id]?.key.sha256, replicas: UInt8(clamping: replicas),
            postedAt: before?.postedAt ?? now, expires: request.expires, sequence: sequence)
        guard let draft else {
            throw AdminError(
                .unusable, "This name or media type cannot be posted; give others with --name and --type.")
        }
        let posting = identity.sign(draft)
        return try statementVerifier.verify(Manifest(posting: posting.value, pieces: digests.pieces))
    }

    /// Records the earlier name of a file that is posted under a new name, so that links with the earlier name still
    /// work. Call this before giving out a link to the file.
    private func noteLink(_ name: String, to file: FileID) async {
        let posted = await inbox.ask { $0.catalogue.posting(here: file)?.name } ?? nil
        guard let earlier = posted ?? withdrawnNames.all[file]?.last, earlier != name else { return }
        await save(postedFileNames.add([earlier, name], of: file), as: FileNameHistory.posted)
    }

    /// Saves the time at which a posting expires, if an earlier posting of the same file was withdrawn. Without this
    /// time, the expired file would be listed as withdrawn after a restart.
    private func noteEnd(of posting: Posting) async {
        let file = posting.file
        guard let expires = posting.expires, await inbox.ask({ $0.catalogue.hasWithdrawn(file) }) == true else {
            return
        }
        await save(withdrawnNames.set(posting.name, of: file, until: expires), as: FileNameHistory.withdrawn)
    }

    /// Saves the names of files in the database. If this fails, the only loss is that files lack some names after a
    /// restart.
    private func save(_ names: String?, as key: String) async {
        guard let names else { return }
        try? await writeQueue.perform { try $0.set(names, for: key) }
    }

    func join(_ peer: String) async throws -> JoinResult { try await joiner.join(peer) }

    func leave(within limit: Duration) async throws -> HandoverProgress { try await leaver.leave(within: limit) }

    func withdraw(_ file: FileID) async throws {
        let name = await snapshot().catalogue.posting(here: file)?.name
        inbox.post(.file(.withdraw(file)))
        try await confirm("withdrawn") { !$0.catalogue.isPosted(here: file) }
        if let name { await save(withdrawnNames.set(name, of: file), as: FileNameHistory.withdrawn) }
    }

    func deny(_ denial: DenyRule, for reason: DenialReason) async throws {
        inbox.post(.file(.deny(denial, reason: reason)))
        try await confirm("noted") { $0.catalogue.reason(for: denial) == reason }
    }

    func allow(_ denial: DenyRule) async throws {
        inbox.post(.file(.allow(denial)))
        try await confirm("noted") { $0.catalogue.reason(for: denial) == nil }
    }

    func publish(_ draft: NetworkStatement) async throws {
        let statement =
            switch draft {
            case .ban(let ban): identity.sign(ban).part(NetworkStatement.ban)
            case .charter(let charter): identity.sign(charter).part(NetworkStatement.charter)
            case .revocation(let revocation): identity.sign(revocation).part(NetworkStatement.revocation)
            }
        inbox.post(.rules([statement]))
        try await confirm("noted") { $0.membership.rules.contains(statement.value) }
    }

    /// Waits until the overlay has carried out a command and the result is on disk. This takes a moment if the overlay
    /// needs a signature first.
    private func confirm(_ what: String, _ isSo: @escaping @Sendable (borrowing OverlayNode) -> Bool) async throws {
        guard try await Polling.wait(until: { await inbox.ask(isSo) ?? false }) else {
            throw AdminError(.failed, "This was not \(what): the node is stopping or too busy; try again.")
        }
        guard await writeQueue.settled(within: Self.diskPatience) else {
            throw AdminError(.failed, "This was \(what), but not saved, so a restart undoes it: \(slowDisk)")
        }
    }

    /// How long a command waits for a write to the disk before it reports a failure.
    private static let diskPatience = Duration.seconds(15)
    /// How long `node status` waits for the checks that it repeats.
    private static let checkPatience = Duration.seconds(3)

    func why(_ file: FileID, from address: IPAddress) async throws -> Decision {
        if routing.file(file) == nil { _ = await peers.resolve(file) }
        // If this node has a certificate, the links that it prints begin with https. So the decision is explained for a
        // reader who uses HTTPS.
        let query = RoutingQuery(
            file: file, client: locator.place(of: address), family: AddressFamilies(address),
            isSecure: secureAddress.url != nil, ownRemaining: account.remaining)
        return routing.explain(query, at: clock.now)
    }

    func refusal(of file: FileID, to address: IPAddress) async -> WallTime? {
        guard let length = routing.file(file)?.length else { return nil }
        return server.refusal(of: file, length, to: address).map { SystemClock.wallTime + $0 }
    }

    func place(of address: IPAddress) async -> Place? { locator.place(of: address) }
}

extension DatagramsView {
    /// - Parameter inboxFull: datagrams that were dropped because the driver was too busy.
    init(_ counts: DatagramCounts, inboxFull: UInt64, disbelieved: Int) {
        var dropped = Dictionary(uniqueKeysWithValues: counts.dropped.map { ($0.key.rawValue, $0.value) })
        dropped["inboxFull"] = Int(clamping: inboxFull)
        self.init(sent: counts.sent, received: counts.received, dropped: dropped, disbelieved: disbelieved)
    }
}

extension PublicServerView {
    init(_ counts: EdgeCounts) {
        self.init(
            connections: counts.connections, memberConnections: counts.memberConnections, responses: counts.responses,
            refused: Dictionary(uniqueKeysWithValues: EdgeCounts.Reason.allCases.map { ($0.rawValue, counts[$0]) }))
    }
}
