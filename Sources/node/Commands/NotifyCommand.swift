import ArgumentParser
import Operations

struct NotifyCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "notify",
        abstract: "Send a test notification.",
        discussion: """
            The running node sends a message to the webhook, mail address or command that "notify" in node.yaml names, just as \
            it reports a problem. If that fails, the command says why.
            """)

    @OptionGroup var data: DataOption

    func run() async throws {
        let _: StatusView = try await data.daemon().tell(AdminAPI.Path.testNotifications, [String: String]())
        Terminal.remark("The test notification was delivered.")
    }
}
