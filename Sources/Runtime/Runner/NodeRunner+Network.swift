import Allowance
import Edge
import Library
import Membership
import NodeSettings
import Operations
import Overlay
import Primitives
import ServiceLifecycle
import Storage
import Transport
import Workers

extension NodeRunner {
    /// The open sockets, and the parts that need them and that several services share.
    struct Network {
        let httpClient: HTTPClient
        let client: PeerClient
        let peerRequests: PeerRequestService
        let server: PublicServer
        let buckets: BucketService
        let datagrams: DatagramTransport
        let networkName: NetworkName?
        let budgets: FileBudgetService
        let bill: BillService
        let liveSettings: LiveSettings
        let reach: ReachService
        let readers: ReaderService
        let memberURLs: MemberURLs
        let vault: VaultService
        /// Nil if the network has no name.
        let names: NameService?
        let recovery: Recovery
        let joiner: Joiner
        let applicant: Applicant
        let follower: Follower
        let mirrors: MirrorCommands
        let support: SupportService

        var services: [any Service] {
            [
                reach, readers, buckets, vault.catchUp, vault, applicant, MoveService(follower: follower), support,
                mirrors.service,
            ]
                + (names.map { [$0] } ?? [])
        }
    }

    var context: NodeContext {
        NodeContext(
            identity: identity, verifier: statementVerifier, inbox: inbox, writeQueue: writeQueue,
            allowance: allowance, alerts: alerts, clock: clock)
    }

    var cardUpdater: ContactCardUpdater {
        ContactCardUpdater(inbox: inbox, writeQueue: writeQueue, currentNetwork: currentNetwork, card: card)
    }

    var advertised: @Sendable () -> AdvertisedAddressSnapshot {
        { [card, settings] in AdvertisedAddressSnapshot(url: card.url, endpoints: card.endpoints, settings: settings) }
    }

    func openNetwork() async throws -> Network {
        let httpClient = try HTTPClient()
        var client = PeerClient(
            httpClient: httpClient, fileClient: try HTTPClient(), identity: identity,
            statementVerifier: statementVerifier, allowance: allowance,
            refusesPrivate: !settings.isPrivate, authority: settings.tlsAuthority, now: { SystemClock.wallTime })
        (client.hasProof, client.receivers) = (inbox.hasProof, receivers)
        let dialBack = DialBackService(client: client)
        let applications = try ApplicationInbox(
            context, database, settings, card: card, currentNetwork: currentNetwork, locator: locator,
            supporters: SupporterAdmission(context, roster: roster, library: library, routing: routing))
        let moves = try MoveDesk(
            context, database, currentNetwork: currentNetwork, follows: settings.followsBans,
            hasMembers: overlay.initial.membership.memberCount > 0)
        let peerRequests = PeerRequestService(
            inbox: inbox, identity: identity, statementVerifier: statementVerifier, currentNetwork: currentNetwork,
            fileStore: fileStore, writeQueue: writeQueue, archive: try WithdrawalArchive(database), dialBack: dialBack,
            reports: FileReportInbox(try database.setting(.reports)),
            applications: applications, moves: moves, supporters: roster,
            gate: library.gate,
            routing: routing, clock: clock,
            refusesPrivate: !settings.isPrivate,
            admitsNewcomers: settings.admitsNewcomers)
        let buckets = try buckets(client)
        let indexes = try IndexContext(
            context, database, store: self.indexes, library: library, folder: folder, client: client, limits: limits,
            networkName: settings.networkName)
        let networkName = try settings.networkName.map {
            NetworkName(
                $0, certificates, client: client, inbox: inbox, writeQueue,
                isDoubtful: try database.setting(.doubtfulNetworkName) != nil)
        }
        let catchUp = try CatchUpService(
            indexes, database, in: data, state: vaultState, overlay: overlay.initial, buckets: buckets,
            restart: innerRestart)
        let vault = VaultService(catchUp, held: HeldIndexes(context: indexes, moves: moves))
        let names = networkName.map {
            NameService(
                indexes, name: $0, catchUp: catchUp, host: MemberFiles(indexes, routing: routing, peers: peerRequests))
        }
        let support = SupportDesk(
            roster: roster, publishers: supportedPublishers, copies: supportedCopies, card: card,
            secureAddress: secureAddress, inbox: inbox, routing: routing, allowance: allowance, library: library,
            website: website, folder: folder, settings: settings, clock: clock, client: client)
        let mirrors = MirrorDesk(
            roster: try MirrorRoster(
                context, database, library: library, routing: routing,
                periodStart: overlay.initial.ledger.state.period.starts),
            library: library, budgets: budgets, allowance: allowance, locator: locator)
        let checker = LinkChecker(
            MemberURLs(client: client, routing: routing, inbox: inbox, isPrivate: settings.isPrivate), client: client,
            verifier: statementVerifier)
        let readers = try ReaderLimits(of: identity, in: database, settings)
        let server = try await server(
            peerRequests, client, buckets, IndexReceiver(catchUp, moves: moves), support, mirrors, checker,
            readers)
        let datagrams = try await listening {
            try await DatagramTransport.bind(
                to: [datagramEndpoint(beside: server.endpoint)], on: EventLoops.datagrams, identity: identity,
                statementVerifier: statementVerifier, networkKey: currentNetwork.membership.networkKey,
                allowance: allowance,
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
        let bill = BillService(
            bill, limits: limits, inbox: inbox, allowance: allowance, writeQueue: writeQueue, alerts: alerts
        ) { server.counts.connections }
        let joiner = Joiner(
            inbox: inbox, client: client, statementVerifier: statementVerifier, datagrams: datagrams,
            currentNetwork: currentNetwork, writeQueue: writeQueue, card: card, library: library, leaving: leaving,
            advertised: advertised
        )
        let liveSettings = LiveSettings(
            settings, limits: limits, bill: bill, inbox: inbox, allowance: allowance, server: server,
            cardUpdater: cardUpdater, alerts: alerts, restart: innerRestart, logger: logger)
        return Network(
            httpClient: httpClient, client: client, peerRequests: peerRequests, server: server, buckets: buckets,
            datagrams: datagrams,
            networkName: networkName,
            budgets: FileBudgetService(
                budgets: budgets, identity: identity, library: library, inbox: inbox, routing: routing, client: client,
                writeQueue: writeQueue,
                alerts: alerts, clock: clock),
            bill: bill,
            liveSettings: liveSettings,
            reach: ReachService(
                context, client, liveSettings,
                ports: ExtraPorts(server, beside: settings.listen.port, keeping: settings.keptPorts),
                urls: secureAddress, card: card, routing: routing),
            readers: try ReaderService(
                context, database, client, liveSettings, limits: readers, server: server, routing: routing,
                roster: roster, gate: library.gate),
            memberURLs: checker.urls, vault: vault, names: names,
            recovery: try Recovery(vault, buckets, database, innerRestart), joiner: joiner,
            applicant: try Applicant(joiner, database, logger: logger),
            follower: Follower(
                change: NetworkChange(desk: moves, joiner: joiner, settings: liveSettings, logger: logger)),
            mirrors: MirrorCommands(
                service: MirrorService(
                    desk: mirrors, client: client, card: card, allowance: allowance, auditor: auditor(client, buckets),
                    locator: locator),
                library: library, routing: routing, isPrivate: settings.isPrivate),
            support: SupportService(
                desk: support, offers: SupportOffers(desk: support, sender: ApplicationSender(joiner: joiner)),
                context: SupporterLink.Context(
                    identity: identity,
                    choice: SupportedFileChoice(
                        inbox: inbox, library: library, allowance: allowance, roster: roster, budgets: budgets,
                        archive: peerRequests.archive),
                    client: client, routing: routing, auditor: auditor(client, buckets), clock: clock,
                    address: { support.address }, alerts: alerts, logger: logger)))
    }

    private func auditor(_ client: PeerClient, _ buckets: BucketService) -> Auditor {
        Auditor(
            inbox: inbox, client: client, folder: folder, fileStore: fileStore, buckets: buckets,
            currentNetwork: currentNetwork, own: identity.nodeID,
            whole: WholeAudits(inbox: inbox, client: client, card: card, allowance: allowance))
    }

    private func buckets(_ peers: PeerClient) throws -> BucketService {
        var (client, free, connections) = (peers, peers, HTTPClient.Settings())
        // Each source can have all its connections, so that one that hangs delays no other.
        connections.connectionsPerHost = 2 * PieceCache.fetchLimit
        connections.connections = (Source.limit + 1) * connections.connectionsPerHost
        connections.transfers = 4 * connections.connections
        (client.httpClient, client.fileClient) = (try HTTPClient(settings: connections), nil)
        (free.httpClient, free.fileClient) = (try HTTPClient(settings: connections), nil)
        let context = BucketContext(
            own: identity.nodeID, siteSecret: Base32.encode(identity.secret(for: "potluck sites 1").array),
            folder: folder, fileStore: fileStore, inbox: inbox, routing: routing,
            writeQueue: writeQueue, allowance: allowance, settings: limits, alerts: alerts, client: client,
            freeClient: free
        ) { [replacement] in replacement.remaining != nil }
        return try BucketService(context, database, library: library)
    }

    func executor(_ network: Network) -> ActionExecutor {
        let client = network.client
        return ActionExecutor(
            inbox: inbox, identity: identity, statementVerifier: statementVerifier, allowance: allowance,
            datagrams: network.datagrams, client: client, calls: CallBatcher(inbox: inbox, send: client.call),
            fileStore: fileStore,
            fetcher: Fetcher(
                inbox: inbox, client: client, folder: folder, fileStore: fileStore, alerts: alerts,
                supported: supportedCopies),
            auditor: auditor(client, network.buckets), routing: routing,
            peerRequests: network.peerRequests, writeQueue: writeQueue,
            leaving: leaving, memberURLs: network.memberURLs, library: library, alerts: alerts,
            logger: logger)
    }

    /// The endpoint at which this node receives datagrams. A node behind a proxy on the same machine usually listens
    /// for HTTP on loopback. Datagrams do not come through the proxy, so such a node receives them on every address.
    private func datagramEndpoint(beside server: Endpoint) -> Endpoint {
        // If the card has only loopback addresses, datagrams come only from this machine. But while the host name in
        // --url does not resolve, the loopback address on the card may be just a placeholder.
        guard server.address.isLoopback,
            card.isProvisional || card.endpoints.contains(where: { !$0.address.isLoopback })
        else { return server }
        return Endpoint(address: Settings.listenDefault.address, port: server.port)
    }
}
