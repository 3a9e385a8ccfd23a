import ArgumentParser
import Operations
import Primitives

struct SecretsCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "secrets",
        abstract: "List the keys, passwords and database dumps in your folders, and choose which of them are public.",
        discussion: """
            A folder source holds such files back, and `\(program) post` stops at them, until you choose. The node \
            remembers each choice, also for later files at the same path; the latest one counts.

            A path begins with an account or a source. It also stands for everything below it, and * stands for any text. \
            Your own folders are never changed.

            Examples:
              \(program) secrets
              \(program) secrets --exclude downloads/backup.sql
              \(program) secrets --include 'project/tests/*.pem'
            """)

    @Option(help: ArgumentHelp("This file is meant to be public. Can be repeated.", valueName: "path"))
    var include: [String] = []

    @Option(
        help: ArgumentHelp(
            "Withdraw this file at once, and leave it out from now on. Can be repeated.", valueName: "path"))
    var exclude: [String] = []

    @OptionGroup var commonOptions: CommonOptions

    func run() async throws {
        let daemon = try commonOptions.data.daemon()
        let view: SecretsView =
            include.isEmpty && exclude.isEmpty
            ? try await daemon.ask(AdminAPI.Path.secrets)
            : try await daemon.tell(AdminAPI.Path.secrets, SecretsRequest(include: include, exclude: exclude))
        try commonOptions.show(view) { view in
            let rows =
                view.exposed.map { ["public, unasked", $0.printable] }
                + view.heldBack.map { ["held back", $0.printable] }
                + view.choices.map { [$0.isIncluded ? "included" : "excluded", $0.pattern.printable] }
            guard !rows.isEmpty else { return Terminal.remark("The node has found no such file, and knows no choice.") }
            Terminal.print(Table(["STATE", "PATH"], rows: rows))
            for remark in view.remarks { Terminal.remark(remark) }
        }
    }
}
