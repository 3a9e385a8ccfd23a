import ArgumentParser
import NodeSettings
import Primitives
import Runtime

struct RunCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "run",
        abstract: "Run the node in the foreground until you press Ctrl-C.",
        discussion: """
            Logs go to standard error. The other commands talk to the running node; use them in another terminal.

            Ctrl-C stops the node without losing anything, and `\(program) run` starts it again. Use `\(program) leave` only to leave \
            the network.

            With --create, one command does for every start of a container. It asks no questions. The node joins with the invite \
            in NODE_INVITE, and supports the publisher whose link is in NODE_SUPPORT. Once that has worked, it does not use the \
            same invite or link again.
            """)

    @Flag(help: "Create the node if there is none, and use NODE_INVITE and NODE_SUPPORT once.")
    var create = false

    @OptionGroup var options: SettingsOptions

    func run() async throws {
        if create { return try await options.data.addingOptionToErrors { try await UnattendedStart(options).run() } }
        let settings = try options.settings()
        // A user might think that the flags are saved. A system service passes them at each start and needs no
        // reminder.
        if Terminal.rewritesLines, let reminder = Self.reminder(of: options.overrides, settings) {
            Terminal.remark(reminder)
        }
        try await options.data.addingOptionToErrors { try await LocalNode.run(settings) }
    }

    /// Explains how to save the flags whose values differ from `node.yaml`. Nil if none differ.
    static func reminder(of overrides: [String: String], _ settings: Settings) -> String? {
        let new = Settings.unsaved(overrides, in: settings.data)
        guard !new.isEmpty else { return nil }
        return "These flags apply only until the node stops; to keep them, write \(Settings.lines(saying: new)) into "
            + "\(settings.file)."
    }
}
