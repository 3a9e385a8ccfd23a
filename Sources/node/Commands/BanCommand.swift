import ArgumentParser
import Operations
import Primitives

struct BanCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "ban",
        abstract: "Exclude a member from the network.",
        discussion: """
            This node then refuses the member's requests, sends no readers to it, and deletes its copies of files that the \
            member posted. If this node founded the network, or is a deputy of the one that did, all other members do the \
            same, unless their operators have set "followBans: no". Otherwise, the others only see the ban.

            A banned operator can start a new node. It can join again only with an invite, or if the network is open: see \
            `\(program) help invite`.

            Examples:
              \(program) ban cellar --reason "posts spam"
              \(program) ban cellar --with-invited     also all nodes that cellar has invited
              \(program) ban --undo cellar
              \(program) ban --list
            """)

    @Argument(
        help: ArgumentHelp(
            "A node: its name, or the first letters of its ID, as `\(program) peers` shows them.", valueName: "member"))
    var word: String?

    @Argument(help: .hidden)
    var furtherWords: [String] = []

    /// A name with spaces that was typed without quotes arrives as several words.
    var node: String? { word.map { ([$0] + furtherWords).joined(separator: " ") } }

    @Option(help: ArgumentHelp("Tell the members why, in at most 200 bytes.", valueName: "text"))
    var reason: String?

    @Flag(help: "Also ban all nodes that the member has invited, directly or through others.")
    var withInvited = false

    @Flag(help: "Lift the ban.")
    var undo = false

    @Flag(help: "List all bans: who, by whom, since when and why.")
    var list = false

    @OptionGroup var commonOptions: CommonOptions

    func validate() throws {
        if list, undo || withInvited || reason != nil || node != nil {
            throw ValidationError("--list shows all bans; use it alone.")
        }
        if undo, withInvited || reason != nil {
            throw ValidationError("--undo lifts the whole ban; use it without --reason and --with-invited.")
        }
        if !list, node == nil {
            throw ValidationError("Say which member to ban; --list shows all bans.")
        }
    }

    func run() async throws {
        guard let node else {
            return try await commonOptions.show(AdminAPI.Path.bans) { (bans: [BanView]) in
                guard !bans.isEmpty else { return Terminal.remark("Nobody is banned.") }
                Terminal.print(Self.table(bans))
            }
        }
        let request = BanRequest(
            node: node, isUndone: undo, reason: reason, withInvited: withInvited ? true : nil)
        let ban: BanView = try await commonOptions.data.daemon().tell(AdminAPI.Path.bans, request)
        try commonOptions.show(ban) { view in Terminal.print(Self.sentence(view, isUndone: undo)) }
    }

    static func sentence(_ ban: BanView, isUndone: Bool) -> String {
        let node = "“\(ban.node.shown)”"
        guard isUndone else {
            let invited = ban.withInvited ? ", and so are the nodes that it has invited" : ""
            return ban.isForAll
                ? "\(node) is banned from the network\(invited)."
                : "\(node) is banned here\(invited). The other members only see the ban, because this node is neither the "
                    + "founder nor a deputy."
        }
        guard let other = ban.stillBannedBy else { return "\(node) is no longer banned." }
        return "This node's ban of \(node) is lifted, but “\(other.shown)” has banned it too."
    }

    static func table(_ bans: [BanView]) -> Table {
        Table(
            [.flexible("MEMBER"), "BY", "SINCE", "IN EFFECT HERE", .flexible("REASON"), "ID"],
            rows: bans.map { ban in
                [
                    ban.node.shown + (ban.withInvited ? " and invited" : ""), ban.by.shown,
                    HumanReadable.time(ban.since), ban.isInEffect ? "yes" : "no", ban.reason ?? "–",
                    ban.node.id.short.description,
                ]
            })
    }
}
