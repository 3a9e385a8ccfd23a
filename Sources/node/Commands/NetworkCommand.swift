import ArgumentParser
import Operations
import Primitives

struct NetworkCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "network",
        abstract: "Show who decides about the network, name deputies, or open and close it.",
        discussion: """
            The node that founded the network decides for all members: with "open: true" in its node.yaml, anybody may join \
            without an invite. Its operator can name up to eight deputies. They may ban others from the whole network with \
            `\(program) ban`, and open or close it.

            Examples:
              \(program) network
              \(program) network --add-deputy cellar
              \(program) network --close           on a deputy
            """)

    @Option(help: ArgumentHelp("Make a member a deputy.", valueName: "member"))
    var addDeputy: String?

    @Option(help: ArgumentHelp("Remove a member from the deputies.", valueName: "member"))
    var removeDeputy: String?

    @Flag(help: "Let anybody join without an invite.")
    var open = false

    @Flag(help: "Let nodes join only with an invite.")
    var close = false

    @OptionGroup var commonOptions: CommonOptions

    func validate() throws {
        let changes = [addDeputy != nil, removeDeputy != nil, open, close].count { $0 }
        guard changes < 2 else { throw ValidationError("Make one change at a time.") }
    }

    func run() async throws {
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

    static func lines(_ charter: CharterView) -> [String] {
        var sheet = FactSheet()
        sheet.append("Founded by", "\(charter.founder.shown) (\(charter.founder.id.short))")
        sheet.append("Open to", charter.isOpen ? "everybody" : "nodes with an invite")
        sheet.append(
            "Deputies", charter.deputies.isEmpty ? "none" : charter.deputies.map(\.shown).joined(separator: ", "))
        return sheet.lines
    }
}
