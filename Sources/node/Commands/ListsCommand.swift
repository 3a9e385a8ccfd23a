import ArgumentParser
import Operations
import Primitives

struct ListsCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "lists",
        abstract: "Show or change the lists of members to which files can be restricted.",
        discussion: """
            With `\(program) post --to <list>`, only the members on that list hold copies of a file, and know of it. A change \
            applies to the files that you post from then on; to apply it to an earlier one, post that again with --to and --replace.

            Examples:
              \(program) lists
              \(program) lists friends --add cellar barn
              \(program) lists friends --remove barn
              \(program) lists friends --delete
            """)

    @Argument(help: "The list's name. --add makes the list if there is none.")
    var name: String?

    @Option(
        parsing: .upToNextOption, help: ArgumentHelp("Put members on it, given by name or ID.", valueName: "member"))
    var add: [String] = []

    @Option(parsing: .upToNextOption, help: ArgumentHelp("Take members off it.", valueName: "member"))
    var remove: [String] = []

    @Flag(help: "Delete the list.")
    var delete = false

    @OptionGroup var commonOptions: CommonOptions

    private var isChange: Bool { delete || !add.isEmpty || !remove.isEmpty }

    func validate() throws {
        guard name != nil || !isChange else {
            throw ValidationError("Name the list first, as in `\(program) lists friends --add cellar`.")
        }
        guard !delete || add.isEmpty && remove.isEmpty else { throw ValidationError("Use --delete by itself.") }
    }

    func run() async throws {
        let (daemon, option) = try (commonOptions.data.daemon(), commonOptions.data.option())
        let all: [ListView] =
            if let name, isChange {
                try await daemon.tell(
                    AdminAPI.Path.lists, ListRequest(name: name, add: add, remove: remove, delete: delete))
            } else {
                try await daemon.ask(AdminAPI.Path.lists)
            }
        let lists = all.filter { $0.name == name ?? $0.name }
        if let name, lists.isEmpty, !isChange {
            throw CommandError("There is no list “\(name.excerpt)”; `\(program) lists\(option)` shows all.")
        }
        try commonOptions.show(lists) { lists in
            for list in lists {
                let nodes = list.nodes.map { "\($0.name?.printable ?? "no member") (\($0.id.short))" }
                Terminal.print("\(list.name.printable): \(nodes.joined(separator: ", "))")
            }
            if lists.isEmpty {
                Terminal.print(
                    name.map { "The list “\($0.printable)” is deleted." }
                        ?? "There is no list; `\(program) lists\(option) friends --add <member>` makes one.")
            }
            if isChange {
                Terminal.remark(
                    "Files that are posted already keep their holders until you post them again with --to and --replace."
                )
            }
        }
    }
}
