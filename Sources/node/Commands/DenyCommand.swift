import ArgumentParser
import Operations
import Primitives

struct DenyCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "deny",
        abstract: "Refuse to hold or serve a file, or all files that a node posts.",
        discussion: """
            This node deletes its copies, takes no new ones, and does not send readers to other nodes for them: links that \
            lead here answer "410 Gone". Other nodes decide for themselves. To withdraw a file that you posted here, use \
            `\(program) unpost`.

            With --legal, links answer "451 Unavailable For Legal Reasons" instead, also those to a file that you posted \
            here. Use the command again with or without --legal to change the reason.

            Examples:
              \(program) deny holiday.mp4             a file, by its link, its name or its ID
              \(program) deny cellar                  a node, by its name or its ID
              \(program) deny --legal holiday.mp4     by order of a court, for example
              \(program) deny --undo cellar
              \(program) deny --list
            """)

    @Argument(
        help: ArgumentHelp(
            "A file or a node: a link, a name, or the first letters of an ID, as `\(program) list` and `\(program) peers` show them.",
            valueName: "file|node"))
    var word: String?

    @Argument(help: .hidden)
    var furtherWords: [String] = []

    /// A name with spaces that was typed without quotes arrives as several words.
    var what: String? { word.map { ([$0] + furtherWords).joined(separator: " ") } }

    @Flag(help: "Tell readers that this is for legal reasons.")
    var legal = false

    @Flag(help: "Allow the file or node again, whatever the reason was.")
    var undo = false

    @Flag(help: "List what is denied here.")
    var list = false

    @OptionGroup var commonOptions: CommonOptions

    func validate() throws {
        if list, undo || legal || what != nil {
            throw ValidationError("--list shows everything that is denied; use it alone.")
        }
        if !list, what == nil {
            throw ValidationError("Say what to deny, a file or a node; --list shows what is denied.")
        }
    }

    func run() async throws {
        guard let what else {
            return try await commonOptions.show(AdminAPI.Path.denials) { (denials: [DenialView]) in
                guard !denials.isEmpty else { return Terminal.remark("Nothing is denied here.") }
                Terminal.print(Self.table(denials))
            }
        }
        let daemon = try commonOptions.data.daemon()
        let meant = try await StableNameLookup.resolve(what, at: daemon)
        let denial: DenialView = try await daemon.tell(
            AdminAPI.Path.denials, DenialRequest(what: meant, isUndone: undo, forLegalReasons: legal ? true : nil))
        let option = try commonOptions.data.option()
        try commonOptions.show(denial) { view in
            Terminal.print(Self.sentence(view, isUndone: undo, option: option))
        }
    }

    static func sentence(_ view: DenialView, isUndone: Bool, option: String = "") -> String {
        let effect = effect(view, isUndone: isUndone, option: option)
        guard view.forLegalReasons == true, !isUndone else { return effect }
        return effect + " Readers are told that this is for legal reasons."
    }

    private static func effect(_ view: DenialView, isUndone: Bool, option: String) -> String {
        switch (view.kind, isUndone) {
        case (.file, false) where view.isPostedHere == true:
            "This node no longer serves “\(view.name ?? view.id)”. It was posted here, so other nodes still do; "
                + "`\(program) unpost\(option) \(view.id.prefix(ItemLookup.shownLetters))` withdraws it."
        case (.file, false): "This node no longer holds or serves “\(view.name ?? view.id)”."
        case (.file, true): "This node may hold and serve “\(view.name ?? view.id)” again."
        case (.publisher, false):
            "This node no longer holds or serves files that “\(view.name ?? view.id)” posts. This applies until "
                + "\(view.name ?? "it") takes a new identity."
        case (.publisher, true): "This node may again hold and serve files that “\(view.name ?? view.id)” posts."
        }
    }

    static func table(_ denials: [DenialView]) -> Table {
        Table(
            ["DENIED", .flexible("NAME"), "ID"],
            rows: denials.map { denial in
                let what = denial.kind == .file ? "file" : "all files of a node"
                return [what + (denial.forLegalReasons == true ? " (legal)" : ""), denial.name ?? "–", denial.id]
            })
    }
}
