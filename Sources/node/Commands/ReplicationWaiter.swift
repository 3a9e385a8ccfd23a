import Operations
import Primitives

/// Waits until a posted file has its copies, and shows their progress.
struct ReplicationWaiter {
    let file: PostedView
    /// Bytes that this node had sent for copies before the file was posted.
    let spentBefore: ByteCount
    /// Whether the user set the number of copies with --replicas. If so, the command fails unless this number is
    /// reached, even if the network has too few members.
    let isStrict: Bool
    let daemon: DaemonClient

    static let pollInterval = Duration.milliseconds(250)
    /// The command ends after this time without progress, if no member can take a copy. If a member can take one, the
    /// command prints a possible reason for the delay and goes on waiting.
    static let patience = Duration.seconds(30)
    /// If no member can take a copy, the command says why after this time without progress.
    private static let noticePatience = Duration.seconds(3)
    /// After this time without progress, the command ends in any case. The node goes on making copies.
    static let longestPatience = Duration.seconds(300)
    /// The exit status if copies are still missing at the end: "try again later" (EX_TEMPFAIL of sysexits.h).
    static let unfinished: Int32 = 75

    /// Bytes that this node has sent for copies in this period.
    static func bytesSent(_ daemon: DaemonClient) async throws -> ByteCount {
        let view: AllowanceView = try await daemon.ask(AdminAPI.Path.allowance)
        return view.classes.first { $0.name == "replication" }?.spent ?? .zero
    }

    func wait() async throws {
        // A file that is replaced often wants its copies only once somebody waits for them.
        let first: FileDetailView = try await daemon.tell(AdminAPI.Path.copies, CopyRequest(file: "\(file.id)"))
        let wanted = first.file.replicasWanted
        guard wanted > 0 else { return }
        let display = ProgressDisplay(
            "Copies of \(file.name)", total: file.length * Int64(wanted), unit: .complete(0, of: wanted))
        defer { display.end() }
        var lastChange = MonotonicClock.now()
        var seen = (copies: -1, sent: ByteCount.zero)
        var (hasExplained, hasComplained) = (false, false)
        while true {
            let detail: FileDetailView = try await daemon.tell(AdminAPI.Path.copies, CopyRequest(file: "\(file.id)"))
            let sent = try await Self.bytesSent(daemon) - spentBefore
            let (copies, outlook) = (detail.file.replicas, MissingCopiesForecast(detail))
            if outlook == .complete || (outlook == .everywhere && !isStrict) {
                display.end()
                return Terminal.remark(
                    Self.sentence(
                        name: file.name, copies: copies, wanted: wanted,
                        returning: MissingCopiesForecast.returning(detail)))
            }
            let reachable = max(1, MissingCopiesForecast.goal(detail))
            let goal = isStrict ? wanted : reachable
            display.update(
                Self.done(copies: copies, wanted: reachable, sent: sent, length: file.length),
                of: file.length * Int64(goal), unit: .complete(copies, of: goal))
            if copies != seen.copies, seen.copies >= 0, !Terminal.rewritesLines {
                Terminal.remark("Copies of \(file.name): \(copies) of \(goal)")
            }
            let quiet = MonotonicClock.now() - lastChange
            if copies != seen.copies || sent > seen.sent {
                lastChange = MonotonicClock.now()
                seen = (copies, sent)
            } else if quiet >= Self.noticePatience, let reason = Self.obstacle(outlook, option: daemon.option) {
                guard quiet < Self.patience else {
                    throw await unfinished(copies, "\(reason); the node makes more copies when that changes")
                }
                if !hasExplained { display.remark("Waiting a little, because \(reason).") }
                hasExplained = true
            } else if quiet >= Self.longestPatience {
                throw await unfinished(
                    copies,
                    "nothing has moved for \(HumanReadable.span(Self.longestPatience)); the node goes on making copies")
            } else if !hasComplained, quiet >= Self.patience {
                hasComplained = true
                display.remark(Self.hint(detail, option: daemon.option))
            }
            try await Task.sleep(for: Self.pollInterval)
        }
    }

    /// The final message, if all wanted copies exist or no other member can take one.
    /// - Parameter returning: a phrase about the copies on silent members, from `MissingCopiesForecast.returning`.
    static func sentence(name: String, copies: Int, wanted: Int, returning: String? = nil) -> String {
        if copies >= wanted { return "\(HumanReadable.count(wanted, "copy", "copies")) of “\(name)” on other nodes." }
        if let returning {
            let made = copies == 0 ? "No copy" : HumanReadable.count(copies, "copy", "copies")
            return "\(made) of “\(name)” on other nodes that answer; \(returning)."
        }
        if copies == 0 { return "“\(name)” is only on this node; other nodes take copies as they join." }
        let made = "\(HumanReadable.count(copies, "copy", "copies")) of “\(name)”, on every other node that may hold it"
        return "\(made); \(HumanReadable.count(wanted - copies, "more follows", "more follow")) as members join."
    }

    /// Why no member can take a copy now. Nil if a member can.
    private static func obstacle(_ outlook: MissingCopiesForecast, option: String) -> String? {
        switch outlook {
        case .complete, .growing: nil
        case .everywhere: "there is no other member to take one"
        case .stuck(let members): MissingCopiesForecast.reasons(members, option: option)
        }
    }

    private func unfinished(_ copies: Int, _ reason: String) async -> CommandError {
        let warning = await Self.warning(daemon)
        return CommandError(
            Self.sentence(file, copies: copies, reason: reason, linkWorks: warning == nil, option: daemon.option),
            status: Self.unfinished)
    }

    /// The error message when copies are still missing.
    static func sentence(
        _ file: PostedView, copies: Int, reason: String, linkWorks: Bool, option: String = ""
    ) -> String {
        let link =
            linkWorks
            ? "is posted and its link works, but it has"
            : "is posted, but its link does not work for others yet (`\(program) status\(option)` says why), and it has"
        return "“\(file.name)” \(link) only \(copies) of \(file.replicasWanted) copies, because \(reason). "
            + "`\(program) show\(option) \(file.link)` shows the progress."
    }

    /// A warning that links to the node do not work; nil unless the node knows that others cannot reach it.
    static func warning(_ daemon: DaemonClient) async -> String? {
        let status: StatusView? = try? await daemon.ask(AdminAPI.Path.status, [AdminAPI.repeatFailedChecks: "yes"])
        return warning(status?.troubles ?? [], option: daemon.option)
    }

    static func warning(_ troubles: [Alert], option: String = "") -> String? {
        guard troubles.contains(where: \.kind.breaksLinks) else { return nil }
        return "Links to this node do not work for others yet; `\(program) status\(option)` says why."
    }

    /// A possible reason why members that can take a copy have not done so.
    private static func hint(_ detail: FileDetailView, option: String) -> String {
        let waiting = (detail.withoutCopy ?? []).filter { $0.state == .waiting && $0.canFinish }.map(\.node.shown)
        let who = (1...3).contains(waiting.count) ? waiting.joined(separator: " and ") : "No further member"
        let verb = (1...3).contains(waiting.count) ? "has not taken a copy yet" : "has taken a copy for a while"
        return
            "\(who) \(verb), and this node does not know why. An operator can refuse files, with `\(program) deny` or in "
            + "node.yaml. You can stop waiting: the node goes on making copies, and `\(program) show\(option)` shows the progress."
    }

    /// Estimates how many bytes all holders together have received. Holders pass pieces on to each other. So all copies
    /// become complete at about the same time, when this node has sent the file about once. Until then, the progress of
    /// every copy is taken as sent / length.
    static func done(copies: Int, wanted: Int, sent: ByteCount, length: ByteCount) -> ByteCount {
        let complete = length * Int64(copies)
        let total = length * Int64(wanted)
        let share = min(1, max(0, sent.fraction(of: length)))
        return max(complete, ByteCount(Int64(Double(total.bytes) * share * 0.99)))
    }
}
