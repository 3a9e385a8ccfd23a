import ArgumentParser
import Operations
import Primitives

struct InviteCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "invite",
        abstract: "Print an invite that lets others join this node's network, or revoke invites.",
        discussion: """
            Anybody who has the invite can join, until it expires or has been used as often as --uses allows, so send it \
            privately. The other side runs `\(program) join` with it.

            If an invite has reached the wrong people, revoke it: no further node can then join with it. Nodes that \
            have joined already stay members. Give the ID that --list shows, or the invite's text as you sent it. Text \
            around the invite does no harm, nor do line breaks that a mail program has added.

            Examples:
              \(program) invite --uses 5 --expires 7d
              \(program) invite --supporter --account anna
              \(program) invite --merge
              \(program) invite --list
              \(program) invite --revoke k5zqm3ha
              \(program) invite --revoke potluck1…
              \(program) invite --revoke all
            """)

    @Option(help: ArgumentHelp("How many nodes may join with it.", valueName: "number"))
    var uses = 1

    @Option(help: ArgumentHelp("How long it is valid: a number followed by s, m, h or d.", valueName: "time"))
    var expires = "1d"

    @Flag(help: "Invite a supporter, which serves this node's public files and does not become a member.")
    var supporter = false

    @Option(help: ArgumentHelp("With --supporter: only the files of this account.", valueName: "name"))
    var account: String?

    @Flag(help: "Let the founder of another network bring all its members along.")
    var merge = false

    @Flag(help: "List the invites of this node that can still be used, with the nodes that have joined with them.")
    var list = false

    @Option(
        parsing: .upToNextOption,
        help: ArgumentHelp("Revoke invites, each given by its ID or its text, or all of them.", valueName: "invite"))
    var revoke: [String] = []

    @OptionGroup var commonOptions: CommonOptions

    func validate() throws {
        guard !(supporter && merge) else {
            throw ValidationError("An invite is for supporters or for a network, not both.")
        }
        guard account == nil || supporter else { throw ValidationError("--account is only for --supporter.") }
        if list, !revoke.isEmpty {
            throw ValidationError("--list shows what can be revoked; use it without --revoke.")
        }
    }

    func run() async throws {
        if list { return try await listInvites() }
        if !revoke.isEmpty { return try await revokeInvites() }
        guard let lifetime = Self.seconds(in: expires) else {
            throw CommandError(
                "“\(expires.printable)” is not a valid time; give one such as 30m, 12h or 7d with --expires.")
        }
        let purpose = merge ? InvitePurpose(.merge) : supporter ? InvitePurpose(.supporter, account: account) : nil
        let invite: InviteView = try await commonOptions.data.daemon().tell(
            AdminAPI.Path.invites, InviteRequest(uses: uses, lifetimeSeconds: lifetime, purpose: purpose))
        try commonOptions.show(invite) { invite in
            Terminal.print(invite.invite)
            let nodes = HumanReadable.count(invite.uses, "node", "nodes")
            let (what, command) =
                merge
                ? ("bring a whole network here", "network --merge")
                : supporter
                    ? ("serve the public files of \(account ?? "this node")", "join --support") : ("join", "join")
            Terminal.remark(
                "This invite lets \(nodes) \(what) until \(HumanReadable.time(invite.expires)), with `\(program) \(command) <invite>`."
            )
            if supporter { Terminal.remark(SupportTerms.risk) }
        }
    }

    private func listInvites() async throws {
        let option = try commonOptions.data.option()
        try await commonOptions.show(AdminAPI.Path.invites) { (invites: [InviteUsageView]) in
            guard !invites.isEmpty else {
                return Terminal.remark(
                    "This node has no invite that can still be used; make one with `\(program) invite\(option)`.")
            }
            Terminal.print(Self.table(invites))
        }
    }

    private func revokeInvites() async throws {
        let revoked: [InviteUsageView] = try await commonOptions.data.daemon().tell(
            AdminAPI.Path.revocations, RevocationRequest(invites: revoke))
        try commonOptions.show(revoked) { revoked in
            for line in Self.lines(revoked: revoked) { Terminal.print(line) }
        }
    }

    static func table(_ invites: [InviteUsageView]) -> Table {
        Table(
            ["ID", .right("USES LEFT"), "EXPIRES", .flexible("JOINED")],
            rows: zip(invites, shortIDs(invites)).map { invite, id in
                [
                    id + (invite.purpose.map { " (for \($0))" } ?? ""), "\(invite.usesLeft) of \(invite.uses)",
                    HumanReadable.time(invite.expires),
                    invite.joined.isEmpty ? "–" : HumanReadable.list(invite.joined.map(\.shown)),
                ]
            })
    }

    /// Says what was revoked, and who had joined before.
    static func lines(revoked invites: [InviteUsageView]) -> [String] {
        guard !invites.isEmpty else {
            return ["There was nothing to revoke: this node had no invite that could still be used."]
        }
        let lines = zip(invites, shortIDs(invites)).map { invite, id in
            let joined = invite.joined.isEmpty ? "No node" : HumanReadable.list(invite.joined.map(\.shown))
            return "Invite \(id) is revoked. \(joined) had joined with it."
        }
        let hasMembers = invites.contains { !$0.joined.isEmpty }
        return lines + (hasMembers ? ["Nodes that have joined already stay members."] : [])
    }

    /// Shortens each ID of 52 letters to its first eight, or to more letters if eight do not distinguish the invites.
    private static func shortIDs(_ invites: [InviteUsageView]) -> [String] {
        var ids = invites.map { String($0.id.prefix(8)) }
        for count in 9...52 where Set(ids).count < ids.count {
            ids = invites.map { String($0.id.prefix(count)) }
        }
        return ids
    }

    /// Reads a time such as `"90s"`, `"10min"`, `"1.5h"` or `"7d"`. Returns nil for other texts, and below a second.
    static func seconds(in text: String) -> Int? {
        if let seconds = Duration(text)?.components.seconds { return seconds > 0 ? Int(seconds) : nil }
        // A `Duration` has at most thirty years. Longer times must be a whole number with a one-letter unit.
        let factors: [Character: Int] = ["s": 1, "m": 60, "h": 3600, "d": 86_400]
        guard let unit = text.last, let factor = factors[unit], let number = Int(text.dropLast()), number > 0
        else { return nil }
        let (seconds, overflow) = number.multipliedReportingOverflow(by: factor)
        return overflow ? nil : seconds
    }
}
