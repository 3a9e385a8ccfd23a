import ArgumentParser
import NodeSettings
import Primitives
import Runtime

struct InitCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "init",
        abstract: "Create a node with its own identity, settings and private network.",
        discussion: """
            Writes a data directory with a secret key and a node.yaml that explains every setting; you can change them \
            there later. To join somebody else's network instead, use `\(program) join`.

            Example:
              \(program) init --name attic --allowance 10GB/month --share 8GB --location DE
            """)

    @OptionGroup var options: SettingsOptions

    mutating func run() async throws {
        try PackagedService.expectNode(in: options.data)
        try PackagedService.becomeUser(of: try options.data.directory())
        let terms = try options.askQuestions()
        let settings = try options.settings()
        let new = Settings.unsaved(options.overrides, in: settings.data)
        if LocalNode.exists(in: settings.data), !new.isEmpty {
            throw CommandError(Self.sentence(on: new, settings, option: try options.data.option()))
        }
        if LocalNode.exists(in: settings.data), PackagedService.runs(settings.data) {
            throw CommandError(
                "There is already a node in \(settings.data); `\(program) status` shows how it is doing.")
        }
        let id = try await options.data.addingOptionToErrors {
            try LocalNode.initialise(settings, overrides: options.overrides)
        }
        Terminal.print("Node \(id) is in \(settings.data).")
        Terminal.remark(settings.summary)
        if let terms { Terminal.remark(terms) }
        if let obstacle = await LocalNode.obstacle(settings) { Terminal.remark(obstacle) }
        guard !PackagedService.runs(settings.data) else {
            try await PackagedService.waitUntilItRuns(try options.data.daemon())
            Terminal.remark("It is running; `\(program) status` shows how it is doing.")
            try? await FirstSignIn.waitForCertificate(at: options.data.daemon(), settings)
            return await FirstSignIn.show(through: try options.data.daemon(), settings)
        }
        let run = "\(program) run\(try options.data.option())"
        Terminal.remark("Check the settings in \(settings.data)/node.yaml, then start the node with `\(run)`.")
        try FirstSignIn.show(for: settings)
    }

    /// The error message if there is a node already. This command cannot change the settings of an existing node, so
    /// the message explains how to change them.
    static func sentence(on overrides: [String: String], _ settings: Settings, option: String = "") -> String {
        let restart = PackagedService.runs(settings.data) ? "restart" : "run"
        return
            "There is already a node in \(settings.data); to change its settings, write \(Settings.lines(saying: overrides)) "
            + "into \(settings.file), and restart it with `\(program) \(restart)\(option)`; to create another node, choose another "
            + "directory with --data."
    }
}
