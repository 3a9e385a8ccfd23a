import Allowance
import Catalogue
import Edge
import Library
import Membership
import NodeSettings
import Operations
import Overlay
import Primitives
import Routing
import Storage
import Synchronization
import Transport
import Workers

/// Collects what the services of a running node know about it.
struct StatusReader: StatusOperations {
    let inbox: Inbox
    let statementVerifier: StatementVerifier
    let currentNetwork: CurrentNetwork
    let folder: PieceFolder
    let allowance: LockedAllowance
    let card: OwnContactCard
    let liveSettings: LiveSettings
    let clock: SystemClock
    let alerts: ActiveAlerts
    let serverCounts: @Sendable () -> EdgeCounts
    let datagrams: DatagramTransport
    let reports: FileReportInbox
    let secureAddress: OwnURLs
    let networkName: NetworkName?
    let withdrawnNames: FileNameHistory
    let postedFileNames: FileNameHistory
    let library: Library
    let leftNetworks: [LeftNetwork]
    let budgets: FileBudgetService
    let checks: RepeatableChecks
    let bill: BillService
    let savings: @Sendable () -> SavingsView?
    let buckets: BucketService
    let recovery: Recovery
    let names: NameService?
    let applications: ApplicationInbox
    let applicant: Applicant
    let moves: MoveDesk
    let support: SupportDesk
    let mirrors: MirrorCommands
    let readers: ReaderService
    let parked: ParkedOverlay
    let routing: Edge.RoutingTable
    private let startedAt = SystemClock.wallTime

    /// How long `node status` waits for the checks that it repeats.
    private static let checkPatience = Duration.seconds(3)

    func reading() async -> NodeSnapshot {
        let overlay = if let running = await inbox.ask({ $0 }) { running } else { await parked.final() }
        let settings = liveSettings.current
        var facts = NodeFacts(
            id: card.identity.nodeID, name: settings.name, url: card.url, listen: settings.listen.description,
            dataDirectory: settings.data, software: PotluckVersion.version, place: card.place,
            network: currentNetwork.membership.founder,
            isOpen: overlay.membership.rules.isOpen ?? currentNetwork.isOpen, replicas: Int(settings.replicas),
            lists: settings.lists,
            freeDisk: (try? folder.freeDisk()) ?? overlay.freeDisk, allowance: settings.allowance.limit,
            share: settings.share,
            period: overlay.ledger.state.period, startedAt: startedAt, wallClock: SystemClock.wallTime,
            now: clock.now, troubles: alerts.current)
        facts.freeForUploads = (try? PieceFolder(reading: settings.data).freeDisk()) ?? .max
        facts.door = PublicServerView(serverCounts())
        facts.datagrams = DatagramsView(
            datagrams.counts, inboxFull: inbox.dropped, disbelieved: statementVerifier.rejections)
        facts.withdrawnNames = withdrawnNames.all.compactMapValues(\.last)
        (facts.rate, facts.dayEnds) = (settings.rate, overlay.ledger.state.day?.period.ends)
        facts.uplink = settings.uplink
        facts.history = NodeHistory(
            hadMembers: statementVerifier.hasCertificates, leftNetworks: leftNetworks,
            postedFileNames: postedFileNames.all, ends: withdrawnNames.ends)
        facts.secureURL = secureAddress.url
        facts.gaps = routing.withRouter { $0.gaps }
        facts.networkURL = networkName?.url
        facts.networkName = networkName?.report
        facts.reports = receivedReports(naming: overlay.membership)
        (facts.privateLinks, facts.deniedFiles) = (library.privateLinks, library.deniedFiles)
        facts.ownersInLinks = library.ownersOfRemainingLinks
        facts.budgets = budgets.views
        facts.billing = bill.bill.facts(settings, in: facts.period, at: facts.wallClock)
        facts.savings = savings()
        facts.store = buckets.mover.view(posted: overlay.catalogue.postedCount)
        facts.sources = library.sources.counts
        facts.lostFiles = buckets.store.lost
        facts.offersTorrents = settings.torrents
        (facts.recovery, facts.names) = (await recovery.view(of: overlay), names?.view)
        facts.namesOfMembers = library.names.ofMembers.union(facts.names?.taken ?? [])
        (facts.applications, facts.ownApplication) = (applications.view, applicant.view)
        facts.unusualReaders = readers.unusual.withLock { $0 }
        (facts.move, facts.support) = (moves.view(of: overlay.membership), support.view)
        if case let views = mirrors.views(), !views.isEmpty { facts.support.mirrors = views }
        addReceivers(among: overlay.membership, to: &facts)
        return NodeSnapshot(facts: facts, overlay: overlay, usage: usage())
    }

    private func addReceivers(among membership: MembershipProtocol, to facts: inout NodeFacts) {
        guard case let troubled = currentNetwork.receivers.troubled, !troubled.isEmpty else { return }
        let partners = facts.support.supporters.map(\.node) + facts.support.supported.map(\.node)
        let isSynchronised = SystemClock.isSynchronised
        facts.refusals = troubled.compactMapValues(\.refusal)
        facts.clocks = (membership.members.filter(\.isPresent).map { NodeReference($0) } + partners).compactMap {
            node in
            guard let receiver = troubled[node.id.short], let lead = receiver.lead else { return nil }
            return ClockDifferenceView(
                node, lead: lead, isBridged: receiver.isLeadBridged, isSynchronisedHere: isSynchronised)
        }.sorted { abs($0.leadSeconds) > abs($1.leadSeconds) }
    }

    func usage() -> AllowanceSnapshot { allowance.usage }

    func withholdsWithdrawals() async -> Bool { allowance.canPayForWithdrawal ? false : await inbox.hasMembers() }

    /// Repeats checks for an operator who looks at the node's status. The checks of the proxy and of this node's
    /// reachability are repeated only if they have raised an alert. The network's name is always checked again.
    func repeatFailedChecks() async {
        buckets.report()
        liveSettings.maintainFile()
        async let nameCheck: Void = recheckNetworkName()
        if alerts.current.contains(where: { [.proxyPaths, .proxySilent, .proxyBuffering].contains($0.kind) }) {
            await checks.proxy.hasten(within: Self.checkPatience)
        }
        if alerts.current.contains(where: { [.portBlocked, .datagramsBlocked].contains($0.kind) }) {
            await checks.reachability.hasten(within: Self.checkPatience)
        }
        await FolderChoices(of: library).reportAgain()
        if applicant.view?.hasEnded == false { await applicant.worker.hasten(within: Self.checkPatience) }
        await recovery.lookForForks()
        await nameCheck
    }

    private func recheckNetworkName() async {
        guard networkName != nil else { return }
        await checks.networkName.hasten(within: Self.checkPatience)
    }

    /// The reports that this node has received, in the form that `NodeFacts` needs.
    private func receivedReports(naming membership: MembershipProtocol) -> [FileID: [ReceivedReportView]] {
        Dictionary(grouping: reports.all(at: SystemClock.wallTime), by: \.file).mapValues { reports in
            reports.map { report in
                let name = membership[report.reporter]?.card.value.name
                return ReceivedReportView(
                    reporter: NodeReference(id: report.reporter, name: name), at: report.at, reason: report.reason)
            }
        }
    }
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
