import Edge
import Membership
import NodeSettings
import Operations
import Overlay
import Primitives
import ServiceLifecycle
import Transport
import Workers

/// Checks regularly which nodes answer at the addresses of the network's name, and tells the operator which DNS records
/// to change. Also keeps ports 80 and 443 open for readers who follow links with the name, and runs a name server for
/// the name.
struct NetworkNameService: Service {
    let name: NetworkName
    let client: PeerClient
    let inbox: Inbox
    let card: OwnContactCard
    let settings: Settings
    let ports: ExtraPorts
    let mark: OwnRequestToken
    let alerts: ActiveAlerts
    let worker: Worker
    let allowance: LockedAllowance

    private static let firstPause = Duration.seconds(5)
    /// The pause between checks while everything is in order. It is long, since a check costs about 2 kB for each
    /// address. An operator need not wait for it: `node status` starts a check at once.
    private static let longPause = Duration.seconds(3 * 3600)
    /// The longest pause while something is wrong.
    private static let troubledPause = Duration.seconds(1800)
    private static let answerLimit = Duration.seconds(4)
    /// How many of the name's addresses should lead to a node with a certificate.
    static let wanted = 3
    /// The most members that are tried in one check to find further addresses for the name.
    private static let candidateLimit = 6
    /// How often the name server's addresses are updated, so that the server soon stops returning the address of a dead
    /// node.
    private static let refreshPause = Duration.seconds(2)

    func run() async throws {
        await cancelWhenGracefulShutdown {
            async let answers: Void = answerForName()
            await checkRegularly()
            await answers
        }
    }

    /// Runs a name server for the network's name. The server gets queries only if the name's DNS zone is delegated to
    /// this node.
    private func answerForName() async {
        var server: NameServer?
        var addresses: Set<IPAddress> = []
        await Worker().run {
            let current = AdvertisedAddresses.interfaceAddresses()
            if addresses != Set(current) {
                await server?.close()
                server = await NameServer.open(at: current, for: name.host, allowance) { [name, card] in
                    // A node that has just started knows no addresses of other nodes yet, so it returns its own
                    // addresses.
                    name.live.isEmpty && name.answeredURL != nil ? card.endpoints.map(\.address) : name.live
                } servers: { [name] in
                    name.liveHosts
                }
                addresses = Set(current)
            }
            if await !name.refresh() { worker.wake() }
            return Self.refreshPause
        }
        await server?.close()
    }

    private func checkRegularly() async {
        var (pause, backoff) = (Self.firstPause, Backoff(from: Self.firstPause))
        // The time since which the name has had fewer than two addresses in the DNS.
        var fewSince: ContinuousClock.Instant?
        await worker.run(after: pause) {
            let obstacle = await ports.openKept()
            if let found = await check() {
                let report = await name.note(found)
                let advice = NetworkNameAdvice(
                    report, obstacle: obstacle, own: card.identity.nodeID, listeningOn: settings.listen)
                fewSince = report.addresses.count > 1 ? nil : fewSince ?? .now
                // If the DNS zone is delegated to the nodes, the name has too few addresses until the nodes have found
                // each other. So the alert is delayed.
                let isNew = fewSince.map { .now - $0 < NetworkNameAdvice.patience } ?? false
                if !isNew || obstacle != nil { alerts.update(.networkName, advice.alert(at: SystemClock.wallTime)) }
                if advice.isInOrder { backoff.reset() }
                pause = advice.isInOrder ? Self.longPause : backoff.next(upTo: Self.troubledPause)
            }
            return pause
        }
    }

    /// Finds out which nodes answer at the name's addresses. Nil if no name server answers.
    private func check() async -> NetworkNameView? {
        guard let addresses = await name.addresses() else { return nil }
        let members = await inbox.ask { overlay in
            // The members with the longest uptime come first, so that they are the first to be suggested for the name.
            ([overlay.membership.own] + overlay.membership.members).sorted { ($0.since, $0.id) < ($1.since, $1.id) }
        }
        guard let members else { return nil }
        let answers = await answers(at: addresses, members)
        var candidates: [NetworkNameView.Address] = []
        let missing = Self.wanted - answers.count { $0.answer == .secure }
        if missing > 0 {
            let others = members.filter { $0.isPresent && !$0.isAt(any: addresses) }.prefix(Self.candidateLimit)
                .compactMap { $0.card.value.addresses.first { !$0.isPrivate || settings.isPrivate } }
            candidates = Array(await self.answers(at: others, members).filter { $0.answer != .none }.prefix(missing))
        }
        return NetworkNameView(name: name.host, addresses: answers, candidates: candidates)
    }

    private func answers(at addresses: [IPAddress], _ members: [Member]) async -> [NetworkNameView.Address] {
        await addresses.mapConcurrently { await answer(at: $0, members) }
    }

    private func answer(at address: IPAddress, _ members: [Member]) async -> NetworkNameView.Address {
        let named = members.filter { $0.isAt(any: [address]) }
        var (node, answer) = (named.first { $0.isPresent }?.id ?? named.first?.id, NetworkNameView.Address.Answer.none)
        // A member that is known to be dead is not asked, so that the operator need not wait.
        if named.isEmpty || named.contains(where: \.isPresent) {
            if let found = await self.node(at: address, "https") {
                (node, answer) = (found, .secure)
            } else if let found = await self.node(at: address, "http") {
                (node, answer) = (found, .plain)
            }
        }
        let text = "\(address)"
        let last = name.report.flatMap { report in
            (report.addresses + report.candidates).first { $0.address == text && $0.answer == answer }
        }
        var found = NetworkNameView.Address(
            address: text,
            node: node.map { id in NodeReference(id: id, name: members.first { $0.id == id }?.card.value.name) },
            answer: answer, since: last?.since ?? SystemClock.wallTime)
        let belongs = members.contains { $0.id == node && $0.condition != .left }
        found.isStranger = answer != .none && !belongs ? true : nil
        return found
    }

    /// The node that answers requests for the network's name at this address.
    private func node(at address: IPAddress, _ scheme: String) async -> NodeID? {
        let path = "/.well-known/acme-challenge/" + NetworkNameAnswers.nodeToken
        var request = HTTPClientRequest(
            "GET", "\(scheme)://\(name.host)\(path)",
            fields: [HeaderField(name: OwnRequestToken.field, value: mark.value)])
        request.address = reachable(address)
        request.opensConnection = true
        request.timeLimit = Self.answerLimit
        request.answerLimit = .kibibytes(4)
        guard let answer = try? await client.send(request), answer.status == 200 else { return nil }
        return NodeID(String(decoding: answer.body, as: UTF8.self))
    }

    /// Behind many routers, a machine cannot reach itself at its public address. So this node replaces its own public
    /// address by a local address of its machine.
    private func reachable(_ address: IPAddress) -> IPAddress {
        guard card.endpoints.contains(where: { $0.address == address }),
            !AdvertisedAddresses.interfaceAddresses().contains(address)
        else { return address }
        return settings.listen.onThisMachine.address
    }
}
