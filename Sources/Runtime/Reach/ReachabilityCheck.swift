import Catalogue
import Membership
import NodeSettings
import Operations
import Overlay
import Primitives
import ServiceLifecycle
import Transport
import Workers

/// Checks whether others can reach this node, by asking members to contact it. If they cannot, tells the operator what
/// to change. A node without members tries its own URL.
struct ReachabilityCheck: Service {
    let inbox: Inbox
    let client: PeerClient
    let statementVerifier: StatementVerifier
    let node: NodeID
    let currentNetwork: CurrentNetwork
    let advertised: @Sendable () -> AdvertisedAddressSnapshot
    let alerts: ActiveAlerts
    let worker: Worker
    let selfRequest: LocalProxyCheck
    let clock: SystemClock

    /// The pause before the first check, which gives members time to learn of a new node. The same pause applies while
    /// there is no member to ask.
    static let firstPause = Duration.seconds(5)
    /// The first pause while others do not reach this node. The pause doubles each time. The first one is short, so
    /// that an operator who has just opened a port soon sees the result.
    static let shortPause = Duration.seconds(15)
    /// The longest pause while others do not reach this node. At about 3 kB a check, a node that others never reach
    /// spends 26 MB a month on checks, or twice that if the members have to prove their URLs each time.
    static let blockedPause = Duration.seconds(300)
    /// The pause after a check has found this node reachable. If no member answers a check, the pause doubles, up to
    /// this value.
    static let longPause = Duration.seconds(3_600)
    /// How often this node requests its own URL through the proxy on this machine, if there is one. These requests cost
    /// no allowance.
    static let glancePause = Duration.seconds(30)
    /// If this node's own URL gives a different answer than before, the node asks again after this pause. So a short
    /// restart of the proxy in front of this node does not count as a change.
    static let restartPause = Duration.seconds(2)
    /// Other nodes should begin to copy a file within this time after it was posted here. If none does, this node may
    /// be unreachable.
    static let postPatience = Duration.seconds(10)
    /// How many answers are wanted at each check: a single member may have problems of its own.
    static let answersWanted = 2

    private struct Backoffs {
        var silence = Backoff(from: firstPause * 2)
        var blocked = Backoff(from: shortPause)
        var lookedAloneAt: Instant?
        /// Whether the last check has found nothing wrong.
        var isWell = false
    }

    func run() async throws {
        await cancelWhenGracefulShutdown {
            var (pause, backoffs) = (Self.firstPause, Backoffs())
            var early = EarlyReachabilityChecks()
            while let isAwaited = await wait(for: pause, &early) {
                // An operator who asks for the status is probably repairing the node, so the next checks come soon.
                if isAwaited { backoffs = Backoffs() }
                pause = await look(&backoffs)
                worker.noteStep()
            }
        }
    }

    /// Waits for the next check. The check comes early if the answer at this node's URL changes, or no node copies a
    /// new file.
    /// - Returns: whether an operator waits for the check; nil if the node stops.
    private func wait(for pause: Duration, _ early: inout EarlyReachabilityChecks) async -> Bool? {
        let began = clock.now
        var glancedAt = early.isNew ? began - Self.glancePause : began
        var looked = SystemClock.wallTime + (.zero - Self.postPatience)
        while true {
            let rest = pause - (clock.now - began)
            guard rest > .zero else { return false }
            guard let isAwaited = await worker.rest(for: min(rest, Self.postPatience)) else { return nil }
            guard !isAwaited else { return true }
            let posted = looked..<max(looked, SystemClock.wallTime + (.zero - Self.postPatience))
            looked = posted.upperBound
            let isWaiting = await inbox.ask { $0.catalogue.isWaitingForCopies(postedIn: posted) }
            if isWaiting == true, early.spend(at: clock.now) { return false }
            guard clock.now - glancedAt >= Self.glancePause else { continue }
            glancedAt = clock.now
            if await hasChanged(&early) { return false }
        }
    }

    /// Whether the answer at this node's URL has changed, and has not changed back after `restartPause`.
    private func hasChanged(_ early: inout EarlyReachabilityChecks) async -> Bool {
        guard var answer = await selfRequest.ask() else { return false }
        if early.isNews(answer) {
            guard (try? await worker.pause(for: Self.restartPause)) != nil, let again = await selfRequest.ask() else {
                return false
            }
            answer = again
        }
        return early.note(answer, at: clock.now)
    }

    /// Asks members whether they reach this node.
    /// - Returns: how long to wait before the next check.
    private func look(_ backoffs: inout Backoffs) async -> Duration {
        guard let own = statementVerifier.card(of: node) else { return Self.firstPause }
        let members = await inbox.membersToAsk(usualFor: exchange(&backoffs.isWell, with: false) ? node : nil)
        guard !members.isEmpty else {
            if backoffs.lookedAloneAt.map({ clock.now - $0 >= Self.glancePause }) ?? true {
                backoffs.lookedAloneAt = clock.now
                await lookAlone()
            }
            return Self.firstPause
        }
        var reports: [DialBackResult] = []
        for card in members where reports.count < Self.answersWanted {
            if let report = await ask(card, about: own) { reports.append(report) }
        }
        guard !reports.isEmpty else { return backoffs.silence.next(upTo: Self.longPause) }
        let reachability = ReachabilityReport(reports, about: own)
        if !reachability.isBlocked { backoffs = Backoffs(silence: Backoff(from: Self.longPause), isWell: true) }
        let next = reachability.isBlocked ? backoffs.blocked.next(upTo: Self.blockedPause) : Self.longPause
        tell(reachability, next: next)
        return next
    }

    /// Without members, this node can try only a web server on its own machine.
    private func lookAlone() async {
        let advertised = advertised()
        guard advertised.settings.url != nil, !advertised.settings.standardPorts else { return }
        var answer = await selfRequest.ask()
        if answer != nil, answer != .thisNode {
            guard (try? await worker.pause(for: Self.restartPause)) != nil else { return }
            answer = await selfRequest.ask()
        }
        guard let answer else { return }
        guard answer != .thisNode else { return alerts.clear(.portBlocked) }
        let complaint =
            "This node does not reach itself at \(advertised.url), so its links probably fail. Check that your web server runs, "
            + "with the configuration that `\(program) web-server <server>` prints, and with a certificate for that name."
        alerts.raise(.portBlocked, Self.sentence(complaint, next: Self.glancePause))
    }

    /// Adds the time of the next check to a complaint, for operators who have just opened a port.
    static func sentence(_ complaint: String, next: Duration) -> String {
        "\(complaint) This is checked again within \(next.inWords)"
            + (next > shortPause ? ", or sooner if you run `\(program) status`." : ".")
    }

    /// Asks a member to contact this node. Returns the result, or nil if the member does not answer.
    private func ask(_ card: ContactCard, about own: ContactCard) async -> DialBackResult? {
        guard case .success(let answer) = await client.call(.callBack(own), to: card),
            case .dialBack(let dialBack) = answer.value
        else { return nil }
        if let newer = dialBack.newer { inbox.post(.told(answer.part { _ in newer })) }
        return dialBack
    }

    private func tell(_ reachability: ReachabilityReport, next: Duration) {
        let (advertised, seenAs) = (advertised(), currentNetwork.seenAs)
        if let sentence = reachability.complaint(about: advertised, seenAs: seenAs) {
            alerts.raise(.portBlocked, Self.sentence(sentence, next: next))
        } else if reachability.url != nil {
            alerts.clear(.portBlocked)
        }
        if let sentence = reachability.complaintAboutDatagrams(to: advertised, seenAs: seenAs) {
            alerts.raise(.datagramsBlocked, Self.sentence(sentence, next: next))
        } else if !reachability.endpoints.isEmpty {
            alerts.clear(.datagramsBlocked)
        }
    }
}
