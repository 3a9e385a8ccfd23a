import ArgumentParser
import Operations
import Primitives

struct NetworkCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "network",
        abstract: "Show who decides about the network, name deputies or a new founder, or merge it into another.",
        discussion: """
            The node that founded the network decides for all members: with "open: true" in its node.yaml, anybody may join \
            without an invite. Its operator can name up to eight deputies. They may ban others from the whole network with \
            `\(program) ban`, and open or close it.

            With --merge, the founder moves the whole network into another one, whose member has made an invite with \
            `\(program) invite --merge`. Links, copies and bans stay.

            With --founder, the founder hands over to a member. If the founder has left or has been away for 30 days, a deputy \
            takes over by naming itself, or the members vote, each with this command.

            Both first say what will change. Members follow by themselves, unless they have "followBans: no".

            Examples:
              \(program) network
              \(program) network --add-deputy cellar
              \(program) network --close           on a deputy
              \(program) network --merge potluck1…
              \(program) network --founder cellar
            """)

    @Option(help: ArgumentHelp("Make a member a deputy.", valueName: "member"))
    var addDeputy: String?

    @Option(help: ArgumentHelp("Remove a member from the deputies.", valueName: "member"))
    var removeDeputy: String?

    @Flag(help: "Let anybody join without an invite.")
    var open = false

    @Flag(help: "Let nodes join only with an invite.")
    var close = false

    @Option(
        help: ArgumentHelp(
            "Move this network into another; - reads the invite from standard input.", valueName: "invite"))
    var merge: String?

    @Option(help: ArgumentHelp("Hand over to this member, take over, or vote for it.", valueName: "member"))
    var founder: String?

    @Flag(help: "Go where the other members have moved.")
    var follow = false

    @Flag(help: "Take back this node's vote for a founder.")
    var cancel = false

    @Flag(help: "Only say what --merge, --founder or --follow would change.")
    var dryRun = false

    @OptionGroup var commonOptions: CommonOptions

    func validate() throws {
        let changes = [
            addDeputy != nil, removeDeputy != nil, open, close, merge != nil, founder != nil, follow, cancel,
        ]
        .count { $0 }
        guard !dryRun || merge != nil || founder != nil || follow else {
            throw ValidationError("--dry-run is only for --merge, --founder and --follow.")
        }
        guard changes < 2 else { throw ValidationError("Make one change at a time.") }
    }

    func run() async throws {
        if let merge {
            let invite = try JoinCommand.peer(merge, environment: [:]) { JoinCommand.input { readLine() } }
            return try await move(.merge, invite)
        }
        if let founder { return try await move(.founder, founder) }
        if follow || cancel { return try await move(follow ? .follow : .cancel, nil) }
        guard addDeputy != nil || removeDeputy != nil || open || close else {
            return try await commonOptions.show(AdminAPI.Path.charter) { (charter: CharterView) in
                for line in Self.lines(charter) { Terminal.print(line) }
            }
        }
        let request = CharterRequest(
            isOpen: open ? true : close ? false : nil, addedDeputy: addDeputy, removedDeputy: removeDeputy)
        let charter: CharterView = try await commonOptions.data.daemon().tell(AdminAPI.Path.charter, request)
        try commonOptions.show(charter) { charter in
            for line in Self.lines(charter) { Terminal.print(line) }
        }
    }

    private func move(_ step: MoveRequest.Step, _ what: String?) async throws {
        let daemon = try commonOptions.data.daemon()
        if step != .cancel, !dryRun {
            let preview: MoveReport = try await daemon.tell(
                AdminAPI.Path.moves, MoveRequest(step, what, isPreview: true))
            for line in preview.lines { Terminal.remark(line) }
            guard Terminal.confirms("Go ahead?") else { throw CommandError("Nothing was changed.") }
        }
        let report: MoveReport = try await daemon.tell(AdminAPI.Path.moves, MoveRequest(step, what, isPreview: dryRun))
        try commonOptions.show(report) { for line in $0.lines { Terminal.print(line) } }
    }

    static func lines(_ charter: CharterView) -> [String] {
        var sheet = FactSheet()
        sheet.append("Founded by", "\(charter.founder.shown) (\(charter.founder.id.short))")
        sheet.append("Open to", charter.isOpen ? "everybody" : "nodes with an invite")
        sheet.append(
            "Deputies", charter.deputies.isEmpty ? "none" : charter.deputies.map(\.shown).joined(separator: ", "))
        return sheet.lines
    }
}
