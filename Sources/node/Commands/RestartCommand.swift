import ArgumentParser
import Operations
import Primitives

struct RestartCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "restart",
        abstract: "Start the node again without breaking off downloads.",
        discussion: """
            Use this after an update, or after a change in node.yaml. The new process takes over within a second, and the old \
            one ends when the downloads that it has begun are complete.

            This works if the node is a systemd service with `NotifyAccess=main`, such as that of the Debian package.
            """)

    @OptionGroup var data: DataOption

    private static let patience = Duration.seconds(30)
    private static let pollInterval = Duration.milliseconds(50)

    func run() async throws {
        let daemon = try data.daemon()
        let before: StatusView = try await daemon.tell(AdminAPI.Path.restart, EmptyRequest())
        let start = MonotonicClock.now()
        while MonotonicClock.now() - start < Self.patience {
            try await Task.sleep(for: Self.pollInterval)
            // The request fails while neither process answers.
            let now: StatusView? = try? await daemon.ask(AdminAPI.Path.status)
            if let now, now.startedAt != before.startedAt { return Terminal.remark("The node has started again.") }
        }
        throw CommandError("The restarted node does not answer; its log says why.")
    }

    private struct EmptyRequest: Encodable {}
}
