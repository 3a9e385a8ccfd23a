import Console
import Edge
import NodeSettings
import Operations
import ServiceLifecycle
import Website
import Workers

/// Builds the operations, one part for each subject.
extension NodeRunner {
    var leaver: Leaver {
        Leaver(inbox: inbox, library: library, writeQueue: writeQueue, leaving: leaving, clock: clock)
    }

    func operations(_ network: Network) throws -> NodeOperations {
        try NodeOperations(
            status: status(network), publishing: library, members: members(network),
            moderation: moderation(network), limits: network.liveSettings, routes: routes(network),
            lifecycle: lifecycle(network),
            notifications: NotificationSender(settings: limits, client: network.client, card: card),
            recovery: network.recovery,
            applications: Applications(inbox: network.peerRequests.applications, applicant: network.applicant),
            moves: MoveCommands(follower: network.follower), support: network.support.offers, reach: network.reach,
            readers: network.readers, mirrors: network.mirrors)
    }

    /// The website, notifications and the metrics. The console starts earlier, and stops later.
    func adapters(_ operations: NodeOperations, _ network: Network, _ publisher: FilePublisher) -> [any Service] {
        let metrics = settings.metrics.map {
            MetricsServer(of: operations, on: $0, logger: logger) { [alerts] in alerts.raise(.metrics, $0) }
        }
        let interval = settings.pulse ?? WebsiteService.usualInterval
        let sources = SourceService(
            library, publisher: publisher, routing: routing, allowance: allowance, settings: network.liveSettings,
            client: network.client,
            every: interval)
        let website = WebsiteService(
            website: website, folder: folder, inbox: inbox, client: network.client, card: card,
            supported: supportedPublishers,
            interval: interval)
        let notifier = Notifier(
            status: operations.status, sender: NotificationSender(settings: limits, client: network.client, card: card),
            writeQueue: writeQueue, alerts: alerts,
            interval: settings.pulse.map { min($0, Notifier.usualInterval) } ?? Notifier.usualInterval)
        return [sources, website, notifier] + (metrics.map { [$0] } ?? [])
    }

    private var commands: DurableCommands { DurableCommands(inbox: inbox, alerts: alerts) }

    private func status(_ network: Network) throws -> StatusReader {
        StatusReader(
            inbox: inbox, statementVerifier: statementVerifier, currentNetwork: currentNetwork, folder: folder,
            allowance: allowance, card: card, liveSettings: network.liveSettings, clock: clock, alerts: alerts,
            serverCounts: { network.server.counts }, datagrams: network.datagrams,
            reports: network.peerRequests.reports, secureAddress: secureAddress, networkName: network.networkName,
            withdrawnNames: withdrawnNames, postedFileNames: postedFileNames, library: library,
            leftNetworks: try LeftNetwork.all(in: database), budgets: network.budgets, checks: repeatableChecks,
            bill: network.bill, savings: { [website] in website.savings },
            buckets: network.buckets, recovery: network.recovery, names: network.names,
            applications: network.peerRequests.applications, applicant: network.applicant,
            moves: network.peerRequests.moves, support: network.support.desk, mirrors: network.mirrors,
            readers: network.readers, parked: overlay,
            routing: routing)
    }

    func publishing(_ network: Network) -> FilePublisher {
        FilePublisher(
            inbox: inbox, commands: commands, identity: identity, statementVerifier: statementVerifier,
            readers: ReadersFirst { network.server.counts.responses }, folder: folder,
            fileStore: fileStore, buckets: network.buckets, writeQueue: writeQueue, alerts: alerts, leaving: leaving,
            withdrawnNames: withdrawnNames, postedFileNames: postedFileNames,
            budgets: network.budgets, replicas: { Int(network.liveSettings.current.replicas) })
    }

    private func members(_ network: Network) -> MemberAdmission {
        MemberAdmission(
            inbox: inbox, commands: commands, identity: identity, currentNetwork: currentNetwork,
            writeQueue: writeQueue, card: card, joiner: network.joiner, leaver: leaver,
            admitsNewcomers: settings.admitsNewcomers)
    }

    private func moderation(_ network: Network) -> FileModerator {
        FileModerator(
            inbox: inbox, commands: commands, library: library, routing: routing, peers: network.peerRequests,
            client: network.client, fileStore: fileStore)
    }

    private func routes(_ network: Network) -> RouteExplainer {
        RouteExplainer(
            routing: routing, peers: network.peerRequests, server: network.server, locator: locator,
            secureAddress: secureAddress, mirrors: network.mirrors.service.desk)
    }

    private func lifecycle(_ network: Network) -> NodeRestarter {
        NodeRestarter(
            inbox: inbox, identity: identity, writeQueue: writeQueue, liveSettings: network.liveSettings,
            replacement: replacement, pendingRenewal: pendingRenewal)
    }
}
