import Allowance
import ArgumentParser
import Operations
import Primitives

struct StatusCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "status",
        abstract: "Show how this node is doing: problems, network, files and allowance.",
        discussion: """
            The first lines say what needs attention, and what to do about it. In the output of --json, that list is \
            "problems". Faults of the node itself are also in "troubles", members that do not answer in "silentMembers", \
            the forecast for the allowance in "outlook", and what holds readers back in "line".
            """)

    @OptionGroup var commonOptions: CommonOptions

    func run() async throws {
        let option = try commonOptions.data.option()
        let parameters = commonOptions.json ? [:] : [AdminAPI.repeatFailedChecks: "yes"]
        let status: StatusView = try await commonOptions.data.daemon().ask(AdminAPI.Path.status, parameters)
        try commonOptions.show(StatusWithProblems(status, Self.problems(of: status, option))) { _ in
            for line in Self.lines(status, option: option) { Terminal.print(line) }
        }
    }

    private static func problems(of status: StatusView, _ option: String) -> [Problem] {
        status.problems(option: option) { DataOption.adding(option, to: $0) }
    }

    /// The output: a summary, the problems that need attention, and the details.
    static func lines(_ status: StatusView, option: String = "") -> [String] {
        let attention = problems(of: status, option).map(\.sentence)
        let head =
            attention.isEmpty
            ? ["Nothing needs attention."]
            : ["\(HumanReadable.count(attention.count, "thing needs", "things need")) attention:"]
                + attention.map { "- \($0)" }
        let savings = status.savings.flatMap { $0.sentence(period: status.outlook?.period) }
        return [summary(status)] + head + [savings].compactMap(\.self) + [""] + sheet(status, option).lines
    }

    private static func summary(_ status: StatusView) -> String {
        let supported = status.support?.supported.reduce(0) { $0 + $1.files } ?? 0
        let count = status.files.own + status.files.held + supported
        let whole = status.files.filling == 0 ? "no files yet" : "no complete file"
        let none = status.files.unconfirmed == nil ? whole : "no files that it may serve yet"
        let files = count == 0 ? none : HumanReadable.count(count, "file for readers", "files for readers")
        let others = answering(status.members)
        let company =
            status.members.known == 0
            ? "its network has no other member yet"
            : others == 0
                ? silence(status) : HumanReadable.count(others, "other member answers", "other members answer")
        return "\(status.name) is running: it has \(files), and \(company)."
    }

    /// Describes the other members if none answers. Says “no other member answers” only if this node is banned, or if
    /// `SilentMemberAdvice` has advice for the operator. Members that are only slow usually answer again, so there is
    /// nothing to do.
    private static func silence(_ status: StatusView) -> String {
        if let count = status.members.withoutHTTP, count > 0 {
            return HumanReadable.count(count, "other member does not", "other members do not") + " answer over HTTP"
        }
        guard status.ban == nil, !status.hasAdviceOnSilentMembers else {
            return "no other member answers"
        }
        let slow = status.members.suspect
        return slow == 0
            ? status.members.banned == nil ? "all other members have left" : "no other member takes part"
            : HumanReadable.count(slow, "other member is slow to answer", "other members are slow to answer")
    }

    /// The number of members that answer both datagrams and HTTP.
    private static func answering(_ members: MemberCounts) -> Int { members.alive - (members.withoutHTTP ?? 0) }

    private static func sheet(_ status: StatusView, _ option: String) -> FactSheet {
        var sheet = FactSheet()
        sheet.append("Node", "\(status.name) (\(status.id))")
        sheet.append(
            "Reached at", Set([status.url, status.secureURL].compactMap(\.self)).sorted().joined(separator: " and "))
        if let name = status.networkName { sheet.append("Links begin with", links(name)) }
        if let names = status.names?.sentence(at: status.secureURL ?? status.url) { sheet.append("Names", names) }
        sheet.append("Listens on", status.listen)
        sheet.append("Place", status.place?.description ?? unknownPlace(status))
        sheet.append("Network", network(status))
        sheet.append("Members", members(status, option))
        for (label, text) in status.reach?.facts(option: option) ?? [] { sheet.append(label, text) }
        if status.needsDeputy == true {
            sheet.append(
                "Deputies",
                "none, so nobody could exclude a member if this node were gone; name one with `\(program) network\(option) --add-deputy <member>`"
            )
        }
        for (label, text) in (status.move?.facts(option: option) ?? []) + (status.support?.facts(option: option) ?? [])
        { sheet.append(label, text) }
        if let request = status.ownRequest, !request.hasEnded {
            sheet.append("Joining", request.sentence(option: option))
        }
        sheet.append("Files", files(status.files))
        sheet.append(
            "Disk",
            "\(status.stored) stored\(status.store == nil ? "" : " here or in a bucket"), \(status.freeDisk) free")
        if let store = status.store { sheet.append("Store", store.summary) }
        if let recovery = status.recovery { sheet.append("If the disk died", recovery.sentence(option: option)) }
        for (name, counts) in (status.sources ?? [:]).sorted(by: { $0.key < $1.key }) {
            sheet.append("Source", "\(name): \(counts.summary)")
        }
        if let room = status.roomForOthers {
            sheet.append("Room", "\(room) for copies of other members' files")
        }
        sheet.append(
            "Share",
            status.share >= BillingTerms.unlimited
                ? "\(status.used) used, without a limit"
                : "\(status.used) of \(status.share) used (\(HumanReadable.percent(status.used, of: status.share)))")
        if let outlook = status.outlook, let others = outlook.parts?.usedByOthers, others > .zero {
            sheet.append("Other programs", "\(others) of the allowance of \(outlook.allowance) used")
        }
        let left = AllowanceCommand.left(
            status.remaining, of: status.share, used: status.used, today: status.today, parts: status.outlook?.parts)
        let end = status.today.flatMap { $0.isBinding ? $0.ends : nil } ?? status.periodEnds
        sheet.append("Left", "\(left), until \(HumanReadable.time(end))")
        AllowanceCommand.lending(status.outlook, in: &sheet)
        if let forecast = status.reassurance { sheet.append("Forecast", forecast) }
        AllowanceCommand.limits(status.today, status.rateBitsPerSecond, in: &sheet)
        if let line = status.line { sheet.append("Speed", line.speed?.shown ?? "not measured yet") }
        if let median = status.savings?.medianBitsPerSecond {
            let time = SavingsView.time(of: status.outlook?.period)
            sheet.append(
                "Your readers", "typically got \(HumanReadable.speed(bitsPerSecond: median)) \(time), from all nodes")
        }
        if status.datagrams.isAttacked {
            sheet.append(
                "Datagrams",
                "\(status.datagrams.doubted) of \(status.datagrams.received) received were forged, altered or repeated; this node "
                    + "ignored them, and is safe")
        }
        if !status.liars.isEmpty { sheet.append("Caught lying", liars(status.liars)) }
        sheet.append("Running since", HumanReadable.time(status.startedAt))
        sheet.append("Data", status.dataDirectory)
        sheet.append("Version", status.software)
        return sheet
    }

    /// Says which nodes answer at the network's domain name, and which nodes could be added to the DNS.
    private static func links(_ name: NetworkNameView) -> String {
        guard name.isForeign != true else {
            return "the address of this node, since \(name.name) leads to other nodes than members"
        }
        let working = name.addresses.filter { $0.answer == .secure }
        let nodes = working.map { "\(($0.node?.name ?? "").printable) (\($0.address))" }
        guard !nodes.isEmpty else { return "the address of this node, since no node answers at \(name.name) yet" }
        let others = name.candidates.map { "\(($0.node?.name ?? "").printable) (\($0.address))" }
        return "https://\(name.name), where \(nodes.joined(separator: ", ")) \(nodes.count == 1 ? "answers" : "answer")"
            + (others.isEmpty ? "" : "; the DNS could also list \(others.joined(separator: ", "))")
    }

    /// Says how to set the place, because nearby readers are not sent to a node whose place is unknown.
    private static func unknownPlace(_ status: StatusView) -> String {
        "unknown; write its country into \(status.dataDirectory)/node.yaml, as in “location: DE”, and restart the node"
    }

    private static func network(_ status: StatusView) -> String {
        let kind = status.isOpen ? "open to everybody" : "by invitation"
        return status.isFounder ? "founded here, \(kind)" : "\(status.network), \(kind)"
    }

    private static let namedLiars = 3

    private static func liars(_ liars: [FalseDataView]) -> String {
        var parts = liars.prefix(namedLiars).map { liar in
            "\((liar.node.name ?? "").printable) (\(liar.node.id.short)) with \(HumanReadable.misdeeds(liar.misdeeds))"
        }
        if liars.count > namedLiars { parts.append(HumanReadable.count(liars.count - namedLiars, "other", "others")) }
        return parts.joined(separator: "; ") + "; this node rejected the false data"
    }

    private static func members(_ status: StatusView, _ option: String) -> String {
        let members = status.members
        guard members.known > 0 else { return "this node only; `\(program) invite\(option)` lets others join" }
        // Members that have been slow for a long time count as not answering.
        let silent = max(members.dead, (status.silentMembers ?? []).count { !$0.answersDatagrams })
        let slow = members.suspect + members.dead - silent
        var parts = ["this node and \(HumanReadable.count(answering(members), "other", "others"))"]
        if slow > 0 { parts.append("\(slow) slow to answer") }
        if let count = members.withoutHTTP, count > 0 { parts.append("\(count) not answering over HTTP") }
        if silent > 0 { parts.append("\(silent) not answering") }
        if members.left > 0 { parts.append("\(members.left) left") }
        if let count = members.banned, count > 0 { parts.append("\(count) banned") }
        return parts.joined(separator: ", ")
    }

    private static func files(_ files: FileCounts) -> String {
        var parts = ["\(files.own) posted here", "\(files.held) held for others"]
        if files.filling > 0 { parts.append("\(files.filling) being copied here") }
        if files.known > 0 { parts.append("\(files.known) on other nodes only") }
        return parts.joined(separator: ", ")
    }
}
