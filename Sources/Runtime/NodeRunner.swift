import Allowance
import Catalogue
import Certificates
import Console
import Edge
import Foundation
import Geography
import Logging
import Membership
import Overlay
import Primitives
import Routing
import ServiceLifecycle
import Storage
import Transport
import Website

/// Builds and runs one node. It creates the parts in this order: storage, identity, state machine (the overlay),
/// allowance, servers.
struct NodeRunner {
    let settings: Settings
    private let data: DataDirectory
    let logger: Logger
    let clock = SystemClock()
    private let database: Database
    let folder: PieceFolder
    let identity: Identity
    let currentNetwork: CurrentNetwork
    let card: OwnContactCard
    let locator: AddressLocator
    private let overlay: OverlayNode
    let limits: SendingLimits
    let statementVerifier: Transport.StatementVerifier
    private let inbox = Inbox()
    let fileStore: FileStore
    let account: LockedAllowance
    private let writeQueue: DurableWriteQueue
    let alerts: ActiveAlerts
    private let leaving = LeavingGate()
    let goal: JoinAtStart?
    private let replacement: ProcessReplacement
    private let pendingRenewal = PendingIdentityRenewal()
    let ownRequestToken = OwnRequestToken()
    let serverCertificates = ServerCertificates()
    private let certificates: CertificatesInUse
    let secureAddress: OwnHTTPSURL
    let website: Website
    let budgets: FileBudgets
    let postedFileNames: FileNameHistory

    init(
        _ settings: Settings, in data: DataDirectory, joining goal: JoinAtStart?, _ replacement: ProcessReplacement
    ) throws {
        self.settings = settings
        self.data = data
        self.goal = goal
        self.replacement = replacement
        var logger = Logger(label: "potluck") { StreamLogHandler(label: $0, stream: LogOutput.standardError) }
        logger.logLevel = settings.log
        self.logger = logger
        logger.info("Starting.", metadata: ["version": "\(PotluckVersion.version)", "data": "\(settings.data)"])

        alerts = ActiveAlerts(logger: logger)
        alerts.warn(settings.warnings)
        database = try Database(at: data.databasePath)
        let damage = try database.setDamagedAside()
        if let sentence = damage.sentence(path: data.databasePath) { alerts.raise(.database, sentence) }
        if database.isBehind {
            alerts.raise(
                .database,
                "\(data.databasePath) lacks the latest records, but the allowance record is complete; check the disk, "
                    + "and post again the files that '\(program) list' does not show.")
        }
        identity = try Identity(in: data, database)
        var restored = try database.load()
        let stored = restored.holdings.filter { $0.isOwn || !$0.pieces.isEmpty }
        folder = try PieceFolder(at: data.filesPath, holding: stored.map(\.file), database)
        do throws(StorageError) { try folder.checkMounted() } catch { alerts.raise(error) }
        let reconciliation = DiskReconciliation(folder: folder, database: database, logger: logger)
        try reconciliation.refuseFilesWithoutRecords(at: data)
        var membership = try NetworkMembership(of: identity, in: database)
        try reconciliation.reconcile(&restored.holdings)

        locator = try AddressLocator(settings.geo.map { .path($0) } ?? .auto(dataDirectory: settings.data))
        let addresses = try AdvertisedAddresses(
            settings, joinsAtStart: goal != nil, last: restored.card(of: identity.nodeID))
        if let sentence = addresses.waitingReason { alerts.raise(.address, sentence) }
        limits = SendingLimits(settings)
        card = OwnContactCard(
            identity: identity, name: settings.name, limits: limits, at: addresses,
            in: settings.location ?? locator.place(of: addresses))
        certificates = CertificatesInUse(serverCertificates)
        secureAddress = OwnHTTPSURL(card, listeningOn: settings.listen, certificates)
        let own = try card.signed(for: membership, at: SystemClock.wallTime)
        membership.cardVersion = own.value.version
        // Nodes need no invite to join an open network. The founder's settings decide whether the network is open.
        // Other members learn this from the charter. A member that joined without an invite assumes an open network
        // until it has the charter.
        let isOpen =
            try membership.certificate == nil ? settings.isOpen : database.setting(Joiner.joinedOpenNetwork) != nil
        currentNetwork = CurrentNetwork(
            membership, isOpen: isOpen, seenAs: try database.setting(Joiner.seenAs).flatMap { IPAddress($0) })

        statementVerifier = Transport.StatementVerifier(founder: membership.founder)
        let memberCertificates = try database.certificates()
        statementVerifier.learn(memberCertificates.map(\.value))
        statementVerifier.learn(own)

        let now = SystemClock.wallTime
        let ledger = Ledger(limits.current, restored.ledger, at: now)
        if let sentence = ledger.state.period.warning(at: now) { alerts.raise(.clock, sentence) }
        var random = SystemRandomNumberGenerator()
        var generator = SeededGenerator(seed: random.next())
        overlay = OverlayNode(
            membership: MembershipProtocol(
                own: own, known: restored.news, statements: restored.statements, certificates: memberCertificates,
                lastVersion: restored.lastVersion,
                settings: MembershipProtocol.Settings(pulse: settings.pulse, followsBans: settings.followsBans),
                generator: generator.split()),
            catalogue: FileCatalogue(
                own: identity.nodeID, holdings: restored.holdings, withdrawals: restored.withdrawals,
                owed: restored.owed, denials: restored.denials, misbehaviour: restored.misbehaviour,
                policy: settings.policy, generator: generator.split()),
            ledger: ledger, limits: ledger.limits, demand: restored.ownDemand, exchange: generator.split())
        let inbox = inbox
        account = LockedAllowance(
            AllowanceMeter(limits: ledger.limits, spent: ledger.state.leased, durable: ledger.state.leased),
            onLow: { inbox.post(.leaseLow($0)) })
        writeQueue = DurableWriteQueue(database: database, alerts: alerts) { [account, alerts] cannotLease in
            account.setCannotLease(cannotLease)
            guard cannotLease else { return alerts.clear(.account) }
            alerts.raise(
                .account,
                "The allowance record cannot be written to disk, so the node sends only the few bytes that are "
                    + "recorded already, and then tells clients to come back later; check the disk.")
        }
        fileStore = FileStore(folder: folder, inbox: inbox, holdings: restored.holdings, logger: logger, alerts: alerts)
        postedFileNames = FileNameHistory(try database.setting(FileNameHistory.posted))
        budgets = FileBudgets(
            own: identity.nodeID,
            stored: try database.setting(FileBudgetService.key).flatMap { Base32.decode($0) } ?? [])
        website = Website(
            Website.Settings(settings, node: identity.nodeID, locator), stored: try database.websiteRecords(),
            database: writeQueue, uploads: UploadFolder(at: data.uploadsPath), now: { SystemClock.wallTime })
    }

    /// - Returns: the settings with which this process has to run the node again, because the operator has asked for a
    ///   new identity; nil if the node has stopped for good.
    func run(_ signals: SignalHandler) async throws -> Settings? {
        for sentence in locator.skipped { logger.warning("\(sentence)") }
        let routing = Edge.RoutingTable(
            Router(own: identity.nodeID, generator: SeededGenerator(seed: .random(in: 0 ... .max))))
        let httpClient = try HTTPClient()
        let client = PeerClient(
            httpClient: httpClient, identity: identity, statementVerifier: statementVerifier, account: account,
            refusesPrivate: !settings.isPrivate, authority: settings.tlsAuthority, now: { SystemClock.wallTime })
        let dialBack = DialBackService(client: client)
        let peerRequests = PeerRequestService(
            inbox: inbox, identity: identity, statementVerifier: statementVerifier, currentNetwork: currentNetwork,
            fileStore: fileStore, writeQueue: writeQueue, dialBack: dialBack,
            reports: FileReportInbox(try database.setting(FileReportInbox.key)), refusesPrivate: !settings.isPrivate,
            admitsNewcomers: settings.admitsNewcomers)
        let server = try await server(peerRequests, routing)
        let datagrams = try await listening {
            try await DatagramTransport.bind(
                to: [datagramEndpoint(beside: server.endpoint)], on: EventLoops.shared, identity: identity,
                statementVerifier: statementVerifier, networkKey: currentNetwork.membership.networkKey,
                account: account,
                refusesPrivate: !settings.isPrivate,
                received: { [inbox] in inbox.offer(.datagram($0, from: $1)) },
                onOutage: { [alerts, settings] outage in
                    alerts.update(.network, outage.map(SocketErrorAdvice(settings: settings).silent))
                })
        }
        dialBack.attach(datagrams)
        // The card's version is saved before members can see the card. Otherwise, after a restart, the node could
        // mistake its own card for the card of another process with the same identity.
        try database.write(currentNetwork.membership)
        let executor = ActionExecutor(
            inbox: inbox, identity: identity, statementVerifier: statementVerifier, account: account,
            datagrams: datagrams,
            client: client, fileStore: fileStore,
            fetcher: Fetcher(
                inbox: inbox, client: client, folder: folder, fileStore: fileStore, alerts: alerts),
            auditor: Auditor(
                inbox: inbox, client: client, folder: folder, fileStore: fileStore, currentNetwork: currentNetwork,
                own: identity.nodeID),
            routing: routing, peerRequests: peerRequests, writeQueue: writeQueue, leaving: leaving,
            secureURLs: MemberSecureURLs(client: client), logger: logger)
        let advertised = { @Sendable [card, settings] in
            AdvertisedAddressSnapshot(url: card.url, endpoints: card.endpoints, settings: settings)
        }
        let joiner = Joiner(
            inbox: inbox, client: client, statementVerifier: statementVerifier, datagrams: datagrams,
            currentNetwork: currentNetwork,
            writeQueue: writeQueue, card: card, leaving: leaving, advertised: advertised)
        let leaver = Leaver(
            inbox: inbox, currentNetwork: currentNetwork, writeQueue: writeQueue, leaving: leaving, clock: clock)
        let cardUpdater = ContactCardUpdater(
            inbox: inbox, writeQueue: writeQueue, currentNetwork: currentNetwork, card: card)
        let timer = CheckTimer(shortest: DialBackService.pause)
        let networkName = settings.networkName.map { NetworkName($0, certificates, client: client, inbox: inbox) }
        let proxyTimer = CheckTimer(shortest: .seconds(1))
        let networkNameTimer = CheckTimer(shortest: DialBackService.pause)
        let budgetService = FileBudgetService(
            budgets: budgets, inbox: inbox, routing: routing, client: client, writeQueue: writeQueue, alerts: alerts,
            clock: clock)
        let admin = OperatorCommands(
            inbox: inbox, identity: identity, statementVerifier: statementVerifier, currentNetwork: currentNetwork,
            folder: folder,
            fileStore: fileStore, writeQueue: writeQueue, account: account, routing: routing, peers: peerRequests,
            client: client, joiner: joiner, leaver: leaver, locator: locator, settings: settings, card: card,
            limits: limits,
            replacement: replacement, pendingRenewal: pendingRenewal,
            limitChanges: LiveSettings(
                settings, limits: limits, inbox: inbox, account: account, server: server, cardUpdater: cardUpdater,
                alerts: alerts, logger: logger),
            clock: clock, startedAt: SystemClock.wallTime, alerts: alerts, server: server, leaving: leaving,
            secureAddress: secureAddress, networkName: networkName, networkNameChecks: networkNameTimer,
            withdrawnNames: FileNameHistory(try database.setting(FileNameHistory.withdrawn)),
            postedFileNames: postedFileNames,
            privateLinks: PrivateLinks(try database.keptPrivateLinks()),
            leftNetworks: try LeftNetwork.all(in: database), reachabilityChecks: timer, proxyChecks: proxyTimer,
            budgets: budgetService, initial: overlay)
        let reachabilityCheck = ReachabilityCheck(
            inbox: inbox, client: client, statementVerifier: statementVerifier, node: identity.nodeID,
            currentNetwork: currentNetwork,
            advertised: advertised, alerts: alerts, timer: timer,
            selfRequest: LocalProxyCheck(
                httpClient: httpClient, node: identity.nodeID, advertised: advertised, mark: ownRequestToken),
            clock: clock)
        let identityDetector = DuplicateIdentityDetector(
            inbox: inbox, client: client, statementVerifier: statementVerifier, cardUpdater: cardUpdater,
            node: identity.nodeID,
            account: account, alerts: alerts, clock: clock,
            pulse: settings.pulse ?? DuplicateIdentityDetector.usualPulse)
        let addressWatch = AddressWatch(
            settings: settings, locator: locator, card: card, statementVerifier: statementVerifier,
            cardUpdater: cardUpdater,
            alerts: alerts, logger: logger)
        let locations = LocationDatabaseReloader(locator: locator, alerts: alerts)
        let scan = FileIntegrityScan(
            fileStore: fileStore, folder: folder, writeQueue: writeQueue, own: identity.nodeID
        ) { [inbox] file in await inbox.ask { $0.catalogue.pieces(of: file)?.isFull ?? false } ?? false }
        let ports = ExtraPorts(server, beside: settings.listen.port, keeping: networkName == nil ? [] : [80, 443])
        let certificateUpdates = CertificateUpdates(
            settings: settings, card: card, certificates: certificates, secureAddress: secureAddress,
            networkName: networkName,
            requests: CertificateRequests(
                settings: settings,
                folder: CertificateFolder(path: data.certificatesPath) { [alerts] in
                    alerts.raise(.certificate, "\($0)")
                }, client: client, ports: ports, certificates: serverCertificates, networkName: networkName,
                logger: logger), alerts: alerts, logger: logger,
            publish: { [identity] url in routing.apply(.secureURL(identity.nodeID, url)) },
            checkNetworkName: { await networkNameTimer.hasten(within: .zero) })
        let networkNameCheck = networkName.map {
            NetworkNameService(
                name: $0, client: client, inbox: inbox, card: card, settings: settings, ports: ports,
                mark: ownRequestToken, alerts: alerts, timer: networkNameTimer, account: account)
        }
        let proxySetupCheck = ProxySetupCheck(
            httpClient: httpClient, advertised: advertised, mark: ownRequestToken, alerts: alerts, timer: proxyTimer)
        let certificateExpiry = ExpiredMemberBans(
            inbox: inbox, identity: identity, currentNetwork: currentNetwork, writeQueue: writeQueue,
            saved: CertificateTerms(try database.setting(CertificateTerms.key)),
            interval: settings.pulse ?? ExpiredMemberBans.usualInterval, logger: logger)
        let checks: [any Service] = [
            reachabilityCheck, proxySetupCheck, identityDetector, addressWatch, locations, scan, certificateUpdates,
            certificateExpiry, budgetService,
            MachineCheck(
                settings: admin.limitChanges, card: card, secureAddress: secureAddress, currentNetwork: currentNetwork,
                server: server, alerts: alerts),
            WebsiteService(website: website, node: admin, interval: settings.pulse ?? WebsiteService.usualInterval),
        ]
        try await serve(
            admin, executor, server, routing, checks + (networkNameCheck.map { [$0] } ?? []), signals)
        await datagrams.close()
        httpClient.stop()
        let downloads = replacement.remaining.map(\.count) ?? 0
        if downloads > 0 { logger.notice("Starting again; \(downloads) downloads go on in process \(getpid()).") }
        guard leaving.isOver else {
            let startsAgain = try await pendingRenewal.perform(in: data, writeQueue, logger: logger)
            if startsAgain { return admin.limitChanges.current }
            logger.info("Stopped.")
            return nil
        }
        // Nothing new is queued any more. This waits for the writes that are queued already.
        await writeQueue.flush()
        try currentNetwork.membership.leave(identity, data, database, folder)
        logger.notice("Left the network; this node is now alone in a network of its own.")
        return nil
    }

    /// The endpoint at which this node receives datagrams. A node behind a proxy on the same machine usually listens
    /// for HTTP on loopback. Datagrams do not come through the proxy, so such a node receives them on every address.
    private func datagramEndpoint(beside server: Endpoint) -> Endpoint {
        // If the card has only loopback addresses, datagrams come only from this machine. But while the host name in
        // --url does not resolve, the loopback address on the card may be just a placeholder.
        guard server.address.isLoopback,
            card.isProvisional || card.endpoints.contains(where: { !$0.address.isLoopback })
        else { return server }
        return Endpoint(address: server.address.isIPv4 ? .v4(0) : .v6(high: 0, low: 0), port: server.port)
    }

    /// Runs the services until the process is told to stop. They stop in the reverse order of their start: the public
    /// server before the driver.
    private func serve(
        _ admin: OperatorCommands, _ executor: ActionExecutor, _ server: PublicServer, _ routing: Edge.RoutingTable,
        _ checks: [any Service], _ signals: SignalHandler
    ) async throws {
        let metrics = settings.metrics.map {
            MetricsServer(of: admin, on: $0, logger: logger) { [alerts] in alerts.raise(.metrics, $0) }
        }
        let checks = checks + (metrics.map { [$0] } ?? [])
        let driver = Driver(overlay: overlay, inbox: inbox, executor: executor, clock: clock)
        let shutdownDeadline = ShutdownDeadline()
        let publicService = PublicServerShutdown(
            server: server, account: account, inbox: inbox, writeQueue: writeQueue, shutdownDeadline: shutdownDeadline,
            replacement: replacement, logger: logger)
        let tasks = PeriodicTasks(
            inbox: inbox, folder: folder, server: server, account: account, settings: settings, limits: limits,
            alerts: alerts, writeQueue: writeQueue, routing: routing, clock: clock)
        let (opening, opened) = AsyncStream.makeStream(of: Void.self)
        let console = try AdminServer(operator: admin, accounts: website, dataDirectory: settings.data, logger: logger)
        {
            opened.finish()
        }
        let startupTask = JoinAndLeaveTask(
            opening: opening, joiner: admin.joiner, leaver: admin.leaver, goal: goal, card: card, data: settings.data,
            unfinished: LeavingGate.deadline(try database.setting(LeavingGate.key)), logger: logger)
        let group = ServiceGroup(
            configuration: ServiceGroupConfiguration(
                // Each service has a name. The default name would be the service's description, which contains all its
                // properties.
                services: [
                    .init(service: driver, serviceName: "driver"),
                    .init(
                        service: TimeLimitedService(service: console, shutdownDeadline: shutdownDeadline),
                        serviceName: "console"),
                    .init(service: tasks, serviceName: "periodic tasks"),
                ] + checks.map { .init(service: $0, serviceName: "check") } + [
                    .init(service: publicService, serviceName: "public server"),
                    .init(
                        service: startupTask, successTerminationBehavior: .gracefullyShutdownGroup,
                        failureTerminationBehavior: .gracefullyShutdownGroup, serviceName: "startup"),
                ],
                logger: Logger(label: "quiet") { _ in SwiftLogNoOpLogHandler() }))
        tasks.begin(overlay)
        signCharter()
        replacement.begin { Task { await group.triggerGracefulShutdown() } }
        pendingRenewal.begin { Task { await group.triggerGracefulShutdown() } }
        signals.begin(
            stop: { Task { await group.triggerGracefulShutdown() } },
            reload: { Task { await admin.limitChanges.reload() } })
        try await group.run()
    }

    /// Signs a charter if this node is the founder and a new charter is needed. One is needed if there is none yet, or
    /// if the setting `open` has changed since the last charter. So if a deputy opens or closes the network, a mere
    /// restart of the founder does not undo that.
    private func signCharter() {
        let (rules, setting) = (overlay.membership.rules, settings.isOpen ? "yes" : "no")
        let last = try? database.setting(Self.signedSetting)
        guard rules.founder == identity.nodeID, rules.foundersCharter == nil || last != setting,
            let charter = rules.draftCharter(
                isOpen: settings.isOpen, deputies: rules.foundersCharter?.deputies ?? [], at: SystemClock.wallTime)
        else { return }
        let signed = identity.sign(charter).part(NetworkStatement.charter)
        // The charter is stored first. If a write fails or the node crashes, the next start signs another charter.
        if (try? database.write([.member(.statement(signed))])) != nil {
            try? database.set(setting, for: Self.signedSetting)
        }
        inbox.post(.rules([signed]))
    }

    /// The database key for the value of `open` in the last signed charter.
    private static let signedSetting = "network.signedOpen"
}
