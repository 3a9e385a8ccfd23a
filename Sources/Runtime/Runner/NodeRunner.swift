import Allowance
import CLinux
import Catalogue
import Console
import Edge
import Foundation
import Geography
import Indexes
import Library
import Logging
import Membership
import NodeSettings
import Operations
import Overlay
import Primitives
import Routing
import ServiceLifecycle
import Storage
import Transport
import Website
import Workers

/// Builds and runs one node. It creates the parts in this order: storage, identity, state machine (the overlay),
/// allowance, servers.
struct NodeRunner {
    let settings: Settings
    let data: DataDirectory
    let logger: Logger
    let clock = SystemClock()
    let checkedClock: CheckedClock
    let receivers = KnownReceivers()
    let database: Database
    let indexes: IndexStore
    let vaultState: VaultState
    let folder: PieceFolder
    let identity: Identity
    let currentNetwork: CurrentNetwork
    let card: OwnContactCard
    let locator: AddressLocator
    let overlay: ParkedOverlay
    let limits: SendingLimits
    /// The bill when the node starts.
    let bill: Bill
    let statementVerifier: Transport.StatementVerifier
    let inbox = Inbox()
    let fileStore: FileStore
    let allowance: LockedAllowance
    let writeQueue: DurableWriteQueue
    let alerts: ActiveAlerts
    let leaving = LeavingGate()
    let goal: JoinAtStart?
    let replacement: ProcessReplacement
    let pendingRenewal = PendingIdentityRenewal()
    let innerRestart = InnerRestart()
    let ownRequestToken = OwnRequestToken()
    let serverCertificates = ServerCertificates()
    let certificates: CertificatesInUse
    let secureAddress: OwnURLs
    let website: Website
    let roster: SupporterRoster
    let supportedPublishers: SupportedPublishers
    let supportedCopies: SupportedCopies
    let budgets: FileBudgets
    let postedFileNames: FileNameHistory
    let withdrawnNames: FileNameHistory
    let library: Library
    let routing: Edge.RoutingTable
    let repeatableChecks = RepeatableChecks()
    let suspensions: SuspensionWatch

    init(
        _ settings: Settings, in data: DataDirectory, joining goal: JoinAtStart?, _ replacement: ProcessReplacement
    ) throws {
        try settings.refuseEmptyFile()
        clinux_allocate_sparingly()
        self.settings = settings
        self.data = data
        self.goal = goal
        self.replacement = replacement
        suspensions = SuspensionWatch { [inbox] in inbox.post(.file(.wasSuspended)) }
        var logger = Logger(label: "potluck") { StreamLogHandler(label: $0, stream: LogOutput.standardError) }
        logger.logLevel = settings.log
        self.logger = logger
        logger.info("Starting.", metadata: ["version": "\(PotluckVersion.version)", "data": "\(settings.data)"])

        alerts = ActiveAlerts(logger: logger)
        alerts.warn(settings.warnings)
        let survey = FolderSurvey(PieceFolder(reading: data.filesPath))
        let written = Database.lastWritten(at: data.databasePath)
        database = try Database(at: data.databasePath)
        let damage = try database.repair()
        try UsedCorrection.apply(in: database)
        identity = try Identity(in: data, database)
        indexes = IndexStore(at: data.indexesPath)
        let opened = try LocalVault(of: identity, in: indexes, data).open(for: database, settings, logger: logger)
        vaultState = opened.state
        try? database.set(NetworkInterfaces().boot, for: .runningBoot)
        if let sentence = damage.sentence(path: data.databasePath, isRepaired: opened.hasCaughtUp) {
            alerts.raise(.database, sentence)
        }
        if database.isBehind, !opened.hasCaughtUp {
            alerts.raise(
                .database,
                "\(data.databasePath) lacks the latest records, but the allowance record is complete; check the disk, "
                    + "and post again the files that '\(program) list' does not show.")
        }
        let restored = try database.load(withHoldings: false)
        let remote = try RemoteFiles(in: database)
        var samples: [FileID] = []
        try database.visitHoldings { holding in
            if holding.isOwn || !holding.pieces.isEmpty, remote[holding.file] == nil { samples.append(holding.file) }
            return samples.count < FolderMark.sampleLimit
        }
        // If this cannot be written, all sources hold secrets back.
        try? database.noteInheritedSources(
            settings.sources, written: database.setting(.folderMark) == nil ? nil : written)
        folder = try PieceFolder(at: data.filesPath, holding: samples, database)
        do throws(StorageError) { try folder.checkMounted() } catch { alerts.raise(error) }
        let isAfterRestore = vaultState.isRestored || opened.hasCaughtUp
        let reconciliation = DiskReconciliation(
            folder: folder, database: database, logger: logger, survey: survey, remote: remote,
            sourcePaths: isAfterRestore ? try database.pathsInSourceFolders() : [:], isAfterRestore: isAfterRestore)
        try reconciliation.refuseFilesWithoutRecords(at: data)
        var membership = try NetworkMembership(of: identity, in: database)
        let (files, incomplete) = try reconciliation.restoreFiles(of: identity.nodeID)

        locator = try AddressLocator(settings.geo.map { .path($0) } ?? .auto(dataDirectory: settings.data))
        let addresses = try AdvertisedAddresses(
            settings, joinsAtStart: goal != nil, last: restored.card(of: identity.nodeID))
        if let sentence = addresses.waitingReason { alerts.raise(.address, sentence) }
        limits = SendingLimits(settings)
        card = OwnContactCard(
            identity: identity, name: settings.name, limits: limits, at: addresses,
            in: settings.location ?? locator.place(of: addresses))
        certificates = CertificatesInUse(serverCertificates)
        secureAddress = OwnURLs(card, listeningOn: settings.listen, certificates)
        let own = try card.signed(for: membership, at: SystemClock.wallTime)
        membership.cardVersion = own.value.version
        // Nodes need no invite to join an open network. The founder's settings decide whether the network is open.
        // Other members learn this from the charter. A member that joined without an invite assumes an open network
        // until it has the charter.
        let isOpen =
            try membership.certificate == nil ? settings.isOpen : database.setting(.joinedOpenNetwork) != nil
        currentNetwork = CurrentNetwork(
            membership, isOpen: isOpen, seenAs: try database.setting(.seenAs).flatMap { IPAddress($0) },
            receivers: receivers)

        statementVerifier = Transport.StatementVerifier(founder: membership.founder)
        // Certificates of an earlier network stay, and its cards may have been on their way to the disk during the move.
        let memberCertificates = try database.certificates().filter { [membership] in
            $0.value.network == membership.founder
        }
        let news = restored.news.filter { [membership] in
            if case .card(let card) = $0.value { card.network == membership.founder } else { true }
        }
        statementVerifier.learn(restored.withIssuers(memberCertificates.map(\.value)))
        statementVerifier.learn(own)

        let now = SystemClock.wallTime
        let knowsOthers = news.contains {
            if case .card(let card) = $0.value { card.nodeID != own.value.nodeID } else { false }
        }
        checkedClock = try CheckedClock(clock, in: database, restored.ledger)
        let lead = SystemClock.lead(hasNeighbours: knowsOthers || goal != nil || !checkedClock.isPlausible)
        var ledger = Ledger(settings, restored.ledger, at: now, lead: lead)
        bill = try Bill(in: database, limiting: &ledger, settings, at: now) { [alerts] in alerts.raise(.database, $0) }
        if let sentence = ledger.state.period.warning(at: now) { alerts.raise(.clock, sentence) }
        var random = SystemRandomNumberGenerator()
        var generator = SeededGenerator(seed: random.next())
        let initial = OverlayNode(
            membership: MembershipProtocol(
                own: own, known: news, statements: restored.statements, certificates: memberCertificates,
                lastVersion: restored.lastVersion,
                settings: MembershipProtocol.Settings(pulse: settings.pulse, followsBans: settings.followsBans),
                generator: generator.split()),
            catalogue: FileCatalogue(
                own: identity.nodeID, restored: files, withdrawals: restored.withdrawals,
                owed: restored.owed, denials: restored.denials, misbehaviour: restored.misbehaviour,
                hasHolderLists: restored.hasHolderLists, sharesLinks: settings.networkName != nil,
                policy: settings.policy, generator: generator.split()),
            ledger: ledger, limits: ledger.limits, demand: restored.ownDemand, debts: restored.debts,
            speeds: restored.speeds,
            exchange: generator.split())
        overlay = ParkedOverlay(initial)
        let inbox = inbox
        allowance = LockedAllowance(
            AllowanceMeter(limits: ledger.limits, spent: ledger.state.leased, durable: ledger.state.leased),
            onLow: { inbox.post(.leaseLow($0)) })
        writeQueue = DurableWriteQueue(database: database, alerts: alerts) { [allowance, alerts] cannotLease in
            allowance.setCannotLease(cannotLease)
            guard cannotLease else { return alerts.clear(.ledger) }
            alerts.raise(
                .ledger,
                "The allowance record cannot be written to disk, so the node sends only the few bytes that are "
                    + "recorded already, and then tells clients to come back later; check the disk.")
        }
        try? writeQueue.time { [checkedClock, database] in try checkedClock.save(in: database) }
        try database.recoverClaims()
        library = try Library(
            of: identity.nodeID, reading: database, through: writeQueue, denials: restored.denials,
            uploads: UploadFolder(at: data.uploadsPath), now: { SystemClock.wallTime },
            checkedTimes: { [checkedClock] in (checkedClock.known, checkedClock.believed, checkedClock.latest) },
            report: { [alerts] in alerts.update(.background, $0) })
        fileStore = FileStore(
            folder: folder, inbox: inbox, holdings: incomplete, hashes: try PieceHashReader(database), remote: remote,
            logger: logger,
            alerts: alerts, sourceChanged: library.noteChangedAtSource)
        fileStore.manifests.follow(files.entries)
        postedFileNames = FileNameHistory(try database.setting(.postedNames))
        withdrawnNames = FileNameHistory(try database.setting(.withdrawnNames))
        routing = Edge.RoutingTable(Router(own: identity.nodeID, generator: generator.split()))
        budgets = FileBudgets(own: identity.nodeID, stored: try database.storedBudgets())
        roster = try SupporterRoster(in: database, writeQueue)
        supportedPublishers = try SupportedPublishers(in: database, writeQueue)
        supportedCopies = try SupportedCopies(
            in: folder, of: supportedPublishers.all.filter(\.isPartner).map(\.node.id),
            changed: { [routing] in routing.wakeWatchers(of: $0) })
        var site = Website.Settings(settings, node: identity.nodeID, locator, live: limits)
        library.readAppeal { [roster, secureAddress, card] in roster.appeal(at: secureAddress.url ?? card.url) }
        site.mirrorHosts = library.mirrorHosts
        site.reportExposure = { [alerts] in alerts.update(.exposedPassword, $0) }
        website = Website(site, library: library)
    }

    /// - Returns: the settings with which this process has to run the node again, because the operator has asked for a
    ///   new identity; nil if the node has stopped for good.
    func run(_ signals: SignalHandler) async throws -> Settings? {
        for sentence in locator.skipped { logger.warning("\(sentence)") }
        let network = try await openNetwork()
        let publisher = publishing(network)
        let operations = try operations(network)
        library.node.attach(operations, publisher)
        defer { library.node.detach() }
        let checks = try machineChecks(network) + memberChecks(network) + httpsServices(network)
        try await serve(
            operations, network, checks + network.services + adapters(operations, network, publisher), signals)
        await network.datagrams.close()
        network.httpClient.stop()
        network.client.fileClient?.stop()
        network.buckets.close()
        try? await writeQueue.perform { [checkedClock] database in
            try database.atomically {
                try database.set(nil, for: .runningBoot)
                try checkedClock.save(in: database)
            }
        }
        network.liveSettings.maintainFile()
        let settings = network.liveSettings.current
        if let next = try await finish(with: settings) { return next }
        return innerRestart.isWanted ? await restart(after: settings) : nil
    }

    /// The settings with which the node goes on after an `InnerRestart`.
    private func restart(after settings: Settings) async -> Settings {
        await writeQueue.flush()
        let options = settings.launchOptions
        return (try? Settings(overrides: options.overrides, environment: options.environment, data: settings.data))
            ?? settings
    }

    /// Does what has to wait until all services have stopped. Returns what `run` returns.
    private func finish(with settings: Settings) async throws -> Settings? {
        let downloads = replacement.remaining.map(\.count) ?? 0
        if downloads > 0 { logger.notice("Starting again; \(downloads) downloads go on in process \(getpid()).") }
        guard leaving.isOver else {
            let startsAgain = try await pendingRenewal.perform(in: data, writeQueue, logger: logger)
            if startsAgain { return settings }
            logger.info("Stopped.")
            return nil
        }
        // Nothing new is queued any more. This waits for the writes that are queued already.
        await writeQueue.flush()
        try currentNetwork.membership.leave(identity, data, database, folder)
        logger.notice("Left the network; this node is now alone in a network of its own.")
        return nil
    }

    /// Runs the services until the process is told to stop. They stop in the reverse order of their start: the public
    /// server before the driver.
    private func serve(
        _ operations: NodeOperations, _ network: Network,
        _ checks: [any Service], _ signals: SignalHandler
    ) async throws {
        let server = network.server
        let driver = Driver(parked: overlay, inbox: inbox, executor: executor(network), clock: clock)
        let shutdownDeadline = ShutdownDeadline()
        let publicService = PublicServerShutdown(
            server: server, allowance: allowance, settings: limits, inbox: inbox, writeQueue: writeQueue,
            shutdownDeadline: shutdownDeadline,
            replacement: replacement, logger: logger)
        let tasks = PeriodicTasks(
            inbox: inbox, folder: folder, allowance: allowance, settings: settings, limits: limits,
            alerts: alerts, writeQueue: writeQueue, routing: routing, bill: network.bill, clock: clock,
            checkedClock: checkedClock,
            suspensions: suspensions, supported: supportedCopies, gate: library.gate)
        let (opening, opened) = AsyncStream.makeStream(of: Void.self)
        let console = try AdminServer(
            operator: operations, accounts: website, statistics: website, dataDirectory: settings.data, logger: logger
        ) {
            opened.finish()
        }
        let startupTask = JoinAndLeaveTask(
            opening: opening, joiner: network.joiner, applicant: network.applicant, support: network.support.offers,
            leaver: leaver, goal: goal,
            card: card, data: settings.data,
            unfinished: LeavingGate.deadline(try database.setting(.leaving)), logger: logger)
        let group = ServiceGroup(
            configuration: ServiceGroupConfiguration(
                // Each service has a name. The default name would be the service's description, which contains all its
                // properties.
                services: [
                    .init(service: driver, serviceName: "driver"),
                    .init(
                        service: TimeLimitedService(
                            service: CaughtUpService(
                                service: console, gate: vaultState.isRestored ? library.gate : nil),
                            shutdownDeadline: shutdownDeadline),
                        serviceName: "console"),
                    .init(service: tasks, serviceName: "periodic tasks"),
                    .init(
                        service: LineService(
                            server: server, card: card, urls: secureAddress, settings: settings, inbox: inbox),
                        serviceName: "line"),
                ] + checks.map { .init(service: $0, serviceName: "check") } + [
                    .init(service: publicService, serviceName: "public server"),
                    .init(service: SupportFarewell(offers: network.support.offers), serviceName: "farewell"),
                    .init(
                        service: startupTask, successTerminationBehavior: .gracefullyShutdownGroup,
                        failureTerminationBehavior: .gracefullyShutdownGroup, serviceName: "startup"),
                ],
                logger: Logger(label: "quiet") { _ in SwiftLogNoOpLogHandler() }))
        tasks.begin(overlay)
        signCharter()
        replacement.begin { Task { await group.triggerGracefulShutdown() } }
        pendingRenewal.begin { Task { await group.triggerGracefulShutdown() } }
        innerRestart.begin { Task { await group.triggerGracefulShutdown() } }
        signals.begin(
            stop: { Task { await group.triggerGracefulShutdown() } },
            reload: { Task { await network.liveSettings.reload() } })
        try await group.run()
    }

    /// Signs a charter if this node is the founder and a new charter is needed. One is needed if there is none yet, or
    /// if the setting `open` has changed since the last charter. So if a deputy opens or closes the network, a mere
    /// restart of the founder does not undo that.
    private func signCharter() {
        let (rules, setting) = (overlay.initial.membership.rules, settings.isOpen ? "yes" : "no")
        let last = try? database.setting(.signedOpen)
        guard rules.founder == identity.nodeID, rules.foundersCharter == nil || last != setting,
            let charter = rules.draftCharter(
                isOpen: settings.isOpen, deputies: rules.foundersCharter?.deputies ?? [], at: SystemClock.wallTime)
        else { return }
        let signed = identity.sign(charter).part(NetworkStatement.charter)
        // The charter is stored first. If a write fails or the node crashes, the next start signs another charter.
        if (try? database.write([.member(.statement(signed))])) != nil {
            try? database.set(setting, for: .signedOpen)
        }
        inbox.post(.rules([signed]))
    }

}
