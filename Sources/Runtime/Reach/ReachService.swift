import Catalogue
import Edge
import Membership
import NodeSettings
import Operations
import Overlay
import Primitives
import Routing
import ServiceLifecycle
import Synchronization
import Transport
import Workers

/// Keeps this node's further URLs open and checked, and tells the operator of readers who cannot be served. See
/// Sources/Design/Routing.md#reach.
final class ReachService: Service, ReachOperations {
    private static let tick = Duration.seconds(5)
    private static let longestPause = Duration.seconds(86_400)
    /// How long an alert about refused readers stays after the last one.
    private static let memory = Duration.seconds(6 * 3600)

    let ports: ExtraPorts
    private let urls: OwnURLs
    private let card: OwnContactCard
    private let settings: LiveSettings
    private let client: PeerClient
    private let inbox: Inbox
    private let routing: Edge.RoutingTable
    private let verifier: StatementVerifier
    private let alerts: ActiveAlerts
    private let clock: SystemClock
    private let checking = Worker(spacing: .seconds(10))
    private let failures = Mutex<[LinkCheckView.Trial]>([])

    init(
        _ node: NodeContext, _ client: PeerClient, _ settings: LiveSettings, ports: ExtraPorts, urls: OwnURLs,
        card: OwnContactCard, routing: Edge.RoutingTable
    ) {
        (inbox, alerts, clock, verifier) = (node.inbox, node.alerts, node.clock, node.verifier)
        (self.client, self.settings, self.ports) = (client, settings, ports)
        (self.urls, self.card, self.routing) = (urls, card, routing)
    }

    func run() async throws {
        await cancelWhenGracefulShutdown { [self] in
            async let checks: Void = checkRegularly()
            var (missedAt, doubts) = (Instant?.none, Backoff(from: .seconds(60)))
            await Worker().run {
                await follow()
                // Crawlers go missing too, so these checks become rare.
                if let last = await inbox.ask({ $0.readersMissedAt }), last != missedAt,
                    doubts.takeTurn(atLeastEvery: Self.longestPause, at: clock.now)
                {
                    missedAt = last
                    checking.wake()
                }
                return Self.tick
            }
            await checks
        }
        await ports.closeAll()
    }

    func change(_ request: StandardPortsRequest) async throws {
        let before = settings.current
        var wishes = [Settings.Key.standardPorts: "\(request.isOn && request.behind == nil)"]
        if let url = request.behind {
            guard NodeURL(url) != nil else {
                throw AdminError(
                    .unusable,
                    "--behind needs an address without a path, such as https://files.example.org; “\(url.excerpt)” is none."
                )
            }
            wishes[Settings.Key.url] = url
            if !before.trustedProxies.contains(where: { $0.contains(.v4(0x7F00_0001)) }) {
                wishes[Settings.Key.trustedProxies] = (before.trustedProxies.map(\.description) + ["127.0.0.1"]).joined(
                    separator: ",")
            }
        } else if request.isOn {
            guard urls.direct != nil else {
                throw AdminError(
                    .conflict,
                    "This node's links begin with \(card.url), which is a web server's or a router's port; change the port there, and in “url”."
                )
            }
            guard await ports.open(443) else { throw AdminError(.conflict, await closedPort) }
        }
        try await settings.edit { data throws(SettingsError) in
            while try !SettingsEdit(wishes, in: data, before.launchOptions).write() {}
        }
        await follow()
    }

    // MARK: This node's URLs

    private var all: Set<String> { Set([card.url, urls.url ?? card.url] + urls.further) }

    private var closedPort: String {
        get async {
            await ports.obstacle(at: 443) == .rights
                ? "This program may not open port 443; allow it with `sudo setcap cap_net_bind_service=+ep <program>`, and start it again."
                : "Another program uses port 443. If it is a web server, put the node behind it with `\(program) standard-ports --behind https://<name>`."
        }
    }

    private func follow() async {
        let (settings, own) = (settings.current, card.identity.nodeID)
        let open = await ports.keep(settings.keptPorts)
        urls.ways.withLock { ($0.ports, $0.linksUsePorts) = (open, settings.standardPorts) }
        urls.findIPv6(settings)
        let (all, blocked) = (all, urls.ways.withLock(\.blocked))
        routing.apply(.secureURL(own, urls.url))
        routing.apply(.furtherURLs(own, urls.further.filter { !blocked.contains($0) }))
        checking.wake(ifChanged: all.sorted() + ["\(verifier.founder) \(verifier.hasCertificates)"])

        // The check of reachability covers the usual URL, and an IPv6 address is an extra that nobody has asked for.
        let failures = failures.withLock(\.self).filter { all.contains($0.url) }
        let ofOneFamily = failures.first { $0.url == urls.url ?? card.url && !blocked.contains($0.url) }
        routing.apply(.silentFamily(own, ofOneFamily.map { $0.isIPv6 ? .v6 : .v4 } ?? []))
        var sentences = failures.filter {
            settings.standardPorts && $0.url != card.url && !$0.isIPv6 || $0 == ofOneFamily
        }.map(\.sentence)
        if settings.standardPorts, !open.contains(443) { sentences.append(await closedPort) }
        if let sentence = settings.warning(onLinksWith: card.url) { sentences.append(sentence) }
        alerts.update(.links, sentences.isEmpty ? nil : sentences.joined(separator: " "))
        alerts.update(.membersWithoutHTTPS, sentenceOnRefusals)
    }

    private var sentenceOnRefusals: String? {
        guard let (holders, time) = routing.lastRefusalForHTTPS, clock.now - time < Self.memory else { return nil }
        let names = holders.filter { routing.url(of: $0, isSecure: true)?.hasPrefix("http:") == true }
            .map { verifier.card(of: $0)?.name.printable ?? "\($0.short)" }
        guard !names.isEmpty else { return nil }
        return
            "Readers who use https are turned away, although allowance is left at \(HumanReadable.names(names)), where a certificate "
            + "is missing. Ask the operator to \(ReaderGap.https.remedy())."
    }

    // MARK: Checks by members

    /// This also tells these members of new URLs.
    private func checkRegularly() async {
        var backoff = Backoff(from: .seconds(20))
        await checking.run(after: .seconds(2)) {
            let hasBothFamilies = Set(card.endpoints.map(\.address.isIPv4)).count == 2
            guard !urls.further.isEmpty || hasBothFamilies else { return Self.longestPause }
            let trials = await check(LinkCheck(of: nil))
            guard !trials.isEmpty, !trials.contains(where: \.hasFailed) else {
                return backoff.next(upTo: Self.longestPause)
            }
            backoff.reset()
            return Self.longestPause
        }
    }

    func checkLinks() async -> LinkCheckView {
        await follow()
        var (view, file) = (LinkCheckView(), FileID?.none)
        await inbox.ask({ $0.catalogue })?.entries.summarise { [routing] id, summary in
            if file == nil, !id.isPrivate, summary.length >= LinkCheck.size, let known = routing.file(id),
                known.own == .complete,
                known.permittedServers == .network
            {
                file = id
            }
        }
        (view.trials, view.hasDownloaded) = (await check(LinkCheck(of: file)), file != nil)
        view.cannotServe = routing.withRouter { $0.gaps }[card.identity.nodeID] ?? []
        return view
    }

    private func check(_ check: LinkCheck) async -> [LinkCheckView.Trial] {
        var best: [String: LinkCheckView.Trial] = [:]
        await withTaskGroup(of: [LinkCheckView.Trial].self) { [inbox, client] group in
            for member in await inbox.membersToAsk() {
                group.addTask {
                    (try? await client.ask(check, of: member).get())?.trials.map { LinkCheckView.Trial($0, by: member) }
                        ?? []
                }
            }
            // One success outweighs all failures, since a member may have problems of its own.
            for await trials in group {
                for trial in trials where all.contains(trial.url) {
                    let key = "\(trial.url) \(trial.isIPv6)"
                    if [nil, .untried].contains(best[key]?.result) || trial.result == .works { best[key] = trial }
                }
                if !best.isEmpty, best.values.allSatisfy({ $0.result == .works }) { group.cancelAll() }
            }
        }
        let trials = best.sorted { $0.key < $1.key }.map(\.value)
        guard !trials.isEmpty else { return [] }
        let failed = trials.filter(\.hasFailed)
        failures.withLock { $0 = failed }
        urls.ways.withLock {
            $0.blocked = Set(failed.map(\.url)).subtracting(trials.filter { $0.result == .works }.map(\.url))
        }
        await follow()
        return trials
    }
}

extension LinkCheckView.Trial {
    fileprivate init(_ trial: LinkCheck.Trial, by member: ContactCard) {
        let result: LinkCheckView.Result =
            switch trial.outcome {
            case .answered: trial.breaksOff ? .breaksOff : .works
            case .silent: .silent
            case .someoneElse: .otherServer
            case .untried, .busy: .untried
            }
        self.init(at: trial.url, isIPv6: trial.isIPv6, result, by: NodeReference(id: member.nodeID, name: member.name))
    }
}

extension Settings {
    /// The ports on which the node listens besides its own.
    var keptPorts: Set<UInt16> { self.standardPorts || self.networkName != nil ? [80, 443] : [] }

    /// A sentence if the node has had to choose an IPv6 address for its links.
    func warning(onLinksWith url: String) -> String? {
        guard self.url == nil, NodeURL(url)?.authority.address?.isIPv4 == false else { return nil }
        return
            "Links begin with \(url), which readers who have only IPv4 cannot open. If a public IPv4 address leads to this machine, "
            + "set “url” in \(file) to that, or to a name for both; otherwise set it to this one."
    }
}
