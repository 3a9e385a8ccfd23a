import ArgumentParser
import Foundation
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

            With --set, --share, --keep, --daily or --rate, the new limits apply at once and are saved in node.yaml. \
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

    @Option(help: ArgumentHelp("A new daily limit, such as 5GB, or unlimited.", valueName: "bytes"))
    var daily: String?

    @Option(help: ArgumentHelp("A new speed limit, such as 100Mbit, or unlimited.", valueName: "bits"))
    var rate: String?

    private var changes: [String: String] {
        ["allowance": allowance, "share": share, "keep": keep, "daily": daily, "rate": rate].compactMapValues(\.self)
    }

    func run() async throws {
        guard !changes.isEmpty else {
            return try show(try await commonOptions.data.daemon().ask(AdminAPI.Path.allowance))
        }
        let (data, option) = (try commonOptions.data.directory(), try commonOptions.data.option())
        guard LocalNode.exists(in: data), !LocalNode.isRunning(in: data) else {
            let daemon = try commonOptions.data.daemon()
            let before: AllowanceView = try await daemon.ask(AdminAPI.Path.allowance)
            var view: AllowanceView = try await daemon.tell(AdminAPI.Path.allowance, changes)
            view.notes = (view.notes ?? []) + [remark(before.limits, view.limits, option)].compactMap(\.self)
            return try show(view)
        }
        let notes = try changeStopped(in: data, option, environment: ProcessInfo.processInfo.environment)
        Terminal.remark("Saved in node.yaml; the new limits apply when the node starts.")
        for note in notes { Terminal.remark(note) }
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
        let advice = (try? LocalNode.allowance(after)).flatMap { Self.advice($0, option: option) }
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

    /// Advice if the allowance will not last until its period ends.
    static func advice(_ view: AllowanceView, option: String = "") -> String? {
        view.outlook.flatMap { outlook in
            AllowanceWarning(
                share: view.share, remaining: view.remaining, periodEnds: view.periodEnds, outlook: outlook,
                option: option, today: view.today
            ).sentence
        }
    }

    /// Returns `advice` if there is any. Otherwise says how much of the allowance is left for readers.
    static func summary(_ view: AllowanceView, option: String = "") -> String {
        let end = view.today.flatMap { $0.isBinding ? $0.ends : nil } ?? view.periodEnds
        return advice(view, option: option)
            ?? "\(view.remaining) is left for readers until \(HumanReadable.time(end))."
    }

    static func sheet(_ view: AllowanceView) -> FactSheet {
        var sheet = FactSheet()
        sheet.append(
            "Share",
            "\(view.share) of \(view.allowance) allowed (\(HumanReadable.percent(view.share, of: view.allowance)))"
        )
        sheet.append("Spent", "\(view.spent) (\(HumanReadable.percent(view.spent, of: view.share)))")
        sheet.append("Reserved", "\(view.reserved) for responses under way")
        sheet.append(
            "Left",
            Self.left(
                view.remaining, of: view.share, used: view.spent + view.reserved, today: view.today))
        if let kept = view.kept, let lendable = view.lendable {
            sheet.append("Kept", "\(kept) for readers of the files posted here; \(lendable) can be lent")
        }
        limits(view.today, view.rateBitsPerSecond, in: &sheet)
        sheet.append(
            "Period",
            "\(HumanReadable.time(view.periodStarts)) to \(HumanReadable.time(view.periodEnds)), "
                + "\(HumanReadable.span(view.periodEnds - view.now)) to go")
        return sheet
    }

    /// Adds the daily limit and the speed limit, if there are any.
    static func limits(_ today: DailyLimitView?, _ rateBitsPerSecond: Int64?, in sheet: inout FactSheet) {
        if let today {
            sheet.append(
                "Today",
                "\(today.used) of \(today.limit) used (\(HumanReadable.percent(today.used, of: today.limit))), until "
                    + HumanReadable.time(today.ends))
        }
        if let rateBitsPerSecond {
            sheet.append("Speed", "at most \(BitRate(bitsPerSecond: rateBitsPerSecond)), all downloads together")
        }
    }

    /// How much is left for readers, and how much for other nodes. A part of the share is kept for other nodes, so
    /// readers do not get all that is left.
    static func left(
        _ remaining: ByteCount, of share: ByteCount, used: ByteCount, today: DailyLimitView? = nil
    ) -> String {
        var others = max(.zero, share - used - remaining)
        var readers = "readers"
        if let today, today.isBinding {
            others = min(others, max(.zero, today.limit - today.used - remaining))
            readers += " today"
        }
        return "\(remaining) for \(readers), \(others) for copies and messages to other nodes"
    }

    static func table(_ view: AllowanceView) -> Table {
        Table(
            [
                "TRAFFIC", .right("SPENT"), .right("RESERVED"), .right("LEASED"), .right("GUARANTEED"),
                .right("AT MOST"),
            ],
            rows: view.classes.map { traffic in
                let sizes = [traffic.spent, traffic.reserved, traffic.leased, traffic.guaranteed, traffic.ceiling]
                return [traffic.name] + sizes.map(\.description)
            })
    }
}

extension AllowanceView {
    /// The operator's limits for a period: the bytes that the machine may send in total, and the node's share of them.
    typealias Limits = (allowance: ByteCount, share: ByteCount)

    fileprivate var limits: Limits { (allowance, share) }
}
