import ArgumentParser
import Foundation
import NodeSettings
import Operations
import Primitives
import Runtime

struct AllowanceCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "allowance",
        abstract: "Show what this node has sent in this period and what is left, or change its limits.",
        discussion: """
            The allowance is how much your provider lets you send in a period. The share is the part of it for the network, \
            and the node never sends more than that. It pays for "serving" (downloads), "replication" (copies to other \
            nodes), "overlay" (messages between nodes) and "answers" (redirects and errors). Each of these has a guaranteed \
            part, so that none can starve the others. LEASED bytes count as spent if the node crashes.

            New limits and ways to count apply at once and are saved in node.yaml. \
            Downloads and copies in progress that no longer fit are ended before they exceed the new limit; readers can \
            resume them from other nodes that have the file. Bytes already sent still count towards a new limit.
            """)

    @OptionGroup var commonOptions: CommonOptions

    @Option(
        name: .customLong("set"),
        help: ArgumentHelp("A new allowance, such as 200GB/month.", valueName: "bytes/period"))
    var allowance: String?

    @Option(help: ArgumentHelp("A new share for the network, such as 150GB.", valueName: "bytes"))
    var share: String?

    @Option(help: ArgumentHelp("How much to keep for your own files, such as 2GB, 0, or auto.", valueName: "bytes"))
    var keep: String?

    @Option(help: ArgumentHelp("Whether to send other members' files to readers.", valueName: "on|off"))
    var lend: String?

    @Option(
        name: .customLong("for"),
        help: ArgumentHelp("With --lend off: lend again after a time such as 12h or 7d.", valueName: "time"))
    var pause: String?

    @Option(help: ArgumentHelp("A new daily limit, such as 5GB, or unlimited.", valueName: "bytes"))
    var daily: String?

    @Option(help: ArgumentHelp("A new speed limit, such as 100Mbit, or unlimited.", valueName: "bits"))
    var rate: String?

    @Option(
        help: ArgumentHelp("The day on which the provider's period begins: 1 to 31, or a weekday.", valueName: "day"))
    var periodStarts: String?

    @Option(
        help: ArgumentHelp("The time zone for --period-starts and --daily, such as Europe/Berlin.", valueName: "zone"))
    var timeZone: String?

    @Option(help: ArgumentHelp("Which directions the provider counts.", valueName: "out|in+out|max"))
    var counts: String?

    @Option(help: ArgumentHelp("Whether the provider grants the allowance hour by hour.", valueName: "yes|no"))
    var accrues: String?

    @Option(
        help: ArgumentHelp(
            "Count the whole machine on these interfaces, such as eth0,eth1 or auto; or none.", valueName: "name"))
    var interface: String?

    @Option(
        help: ArgumentHelp(
            "What the machine had used in this period before Potluck counted, or auto.", valueName: "bytes"))
    var spent: String?

    @Option(
        help: ArgumentHelp(
            "What your provider shows for this period now. It replaces the count of the machine.", valueName: "bytes"))
    var providerShows: String?

    @Option(
        help: ArgumentHelp(
            "What the node has really sent in this period, if a restore has estimated it.", valueName: "bytes"))
    var used: String?

    @Option(
        help: ArgumentHelp("Show what this node gave and received in this period.", valueName: "member|file|day|reader")
    )
    var by: String?

    @Flag(help: "With --by: print CSV.")
    var csv = false

    private var changes: [String: String] {
        [
            "allowance": allowance, "share": share, "keep": keep, "daily": daily, "rate": rate,
            "periodStarts": periodStarts, "timeZone": timeZone,
            "counts": counts, "accrues": accrues, "interface": interface, "spent": spent,
            "providerShows": providerShows, "lend": pauseEnd?.iso8601 ?? lend,
        ].compactMapValues(\.self)
    }

    private var pauseEnd: WallTime? {
        let now = WallTime(milliseconds: Int64(Date.now.timeIntervalSince1970) * 1000)
        return pause.flatMap { ExpiryParser.time(in: $0, after: now) }.flatMap { $0 > now ? $0 : nil }
    }

    func validate() throws {
        if let by, by != "reader", ExchangeView.Grouping(rawValue: by) == nil {
            throw ValidationError("--by takes member, file, day or reader.")
        }
        if pause != nil, lend?.lowercased() != "off" { throw ValidationError("--for needs --lend off.") }
        if let pause, pauseEnd == nil {
            throw ValidationError(
                "“\(pause.printable)” is not a length of time; write for example --for 12h or --for 7d.")
        }
        if by != nil, !changes.isEmpty {
            throw ValidationError("--by only shows figures; change limits with a command of its own.")
        }
        if used != nil, by != nil || !changes.isEmpty { throw ValidationError("--used needs a command of its own.") }
        if csv, by == nil || commonOptions.json { throw ValidationError("--csv needs --by, and excludes --json.") }
    }

    func run() async throws {
        if let used { return try await correct(UsedRequest(used: used)) }
        if by == "reader" {
            let option = try commonOptions.data.option()
            return try await commonOptions.show(AdminAPI.Path.heavyReaders) { (view: HeavyReadersView) in
                guard csv else { return view.print(option: option) }
                for line in view.csv.split(separator: "\r\n") { Terminal.print(String(line)) }
            }
        }
        if let by {
            return try await commonOptions.show(AdminAPI.Path.exchange, ["by": by]) { (view: ExchangeView) in
                guard csv else { return Terminal.print(view.table) }
                for line in view.csv.split(separator: "\r\n") { Terminal.print(String(line)) }
            }
        }
        guard !changes.isEmpty else {
            let daemon = try commonOptions.data.daemon()
            try show(try await daemon.ask(AdminAPI.Path.allowance))
            guard !commonOptions.json else { return }
            let days: ExchangeView = try await daemon.ask(AdminAPI.Path.exchange, ["by": "day"])
            Terminal.print("")
            return Terminal.print(days.chart)
        }
        let (data, option) = (try commonOptions.data.directory(), try commonOptions.data.option())
        guard LocalNode.exists(in: data), !LocalNode.isRunning(in: data) else {
            let daemon = try commonOptions.data.daemon()
            let before: AllowanceView = try await daemon.ask(AdminAPI.Path.allowance)
            let status: StatusView? = providerShows == nil ? nil : try await daemon.ask(AdminAPI.Path.status)
            var view: AllowanceView = try await daemon.tell(AdminAPI.Path.allowance, changes)
            let notes = view.notes ?? []
            if let status, view.startsAgain == true {
                try await daemon.waitForStart(after: status)
                view = try await daemon.ask(AdminAPI.Path.allowance)
            }
            view.notes = notes + [remark(before.limits, view.limits, option)].compactMap(\.self)
            return try show(view)
        }
        let notes = try changeStopped(in: data, option, environment: ProcessInfo.processInfo.environment)
        Terminal.remark("Saved in node.yaml; the new limits apply when the node starts.")
        for note in notes { Terminal.remark(note) }
    }

    private func correct(_ request: UsedRequest) async throws {
        let data = try commonOptions.data.directory()
        let view: AllowanceView
        if LocalNode.exists(in: data), !LocalNode.isRunning(in: data) {
            let settings = try Settings(environment: ProcessInfo.processInfo.environment, data: data)
            try LocalNode.correct(request, settings)
            view = try LocalNode.allowance(settings)
        } else {
            let daemon = try commonOptions.data.daemon()
            let status: StatusView = try await daemon.ask(AdminAPI.Path.status)
            let _: UsedRequest = try await daemon.tell(AdminAPI.Path.used, request)
            Terminal.remark("The node starts again for this, which takes a few seconds, and ends its longer downloads.")
            try await daemon.waitForStart(after: status)
            view = try await daemon.ask(AdminAPI.Path.allowance)
        }
        try commonOptions.show(request) { _ in Terminal.print("\(view.spent) count as sent in this period.") }
    }

    /// Changes the limits of a node that does not run.
    /// - Returns: the same notes for the operator that a running node would give.
    func changeStopped(in data: String, _ option: String, environment: [String: String]) throws -> [String] {
        let before = try? Settings(environment: environment, data: data)
        let notes = try LocalNode.setLimits(changes, in: data, environment: environment)
        guard let after = try? Settings(environment: environment, data: data) else { return notes }
        let note = before.flatMap {
            remark(($0.allowance.limit, $0.share), (after.allowance.limit, after.share), option)
        }
        let advice = (try? LocalNode.allowance(after)).flatMap { $0.advice(option: option) }
        return notes + [note, advice].compactMap(\.self)
    }

    /// Points out that changing only the allowance leaves the share as it is.
    private func remark(_ before: AllowanceView.Limits, _ after: AllowanceView.Limits, _ option: String) -> String? {
        share == nil ? Self.remark(before, after, option: option) : nil
    }

    static func remark(_ before: AllowanceView.Limits, _ after: AllowanceView.Limits, option: String = "") -> String? {
        guard before.allowance != after.allowance, before.share == after.share else { return nil }
        let verb = before.allowance < after.allowance ? "raise" : "lower"
        return "The share is still \(after.share), and the node sends no more than that for the network; to "
            + "\(verb) it, use `\(program) allowance\(option) --share …`."
    }

    private func show(_ view: AllowanceView) throws {
        for note in view.notes ?? [] { Terminal.remark(note) }
        let option = try commonOptions.data.option()
        try commonOptions.show(view) { view in
            Terminal.print(Self.summary(view, option: option))
            Terminal.print("")
            for line in Self.sheet(view).lines { Terminal.print(line) }
            Terminal.print("")
            Terminal.print(Self.table(view))
        }
    }

}

extension AllowanceView {
    /// The operator's limits for a period: the bytes that the machine may send in total, and the node's share of them.
    typealias Limits = (allowance: ByteCount, share: ByteCount)

    fileprivate var limits: Limits { (allowance, share) }
}
