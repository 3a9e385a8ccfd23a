import ArgumentParser
import Indexes
import Operations
import Primitives

struct RecoveryKeyCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "recovery-key",
        abstract: "Print the secret with which this node can be made again.",
        discussion: """
            The node keeps its identity, settings, accounts and links, encrypted, at three members and in its store. With this key, \
            `\(program) restore --from` makes the node again on an empty machine.

            Keep the key away from this machine, for example in a password manager. Whoever has it can act as this node. It stays the \
            same until `\(program) renew-identity`.
            """)

    @OptionGroup var commonOptions: CommonOptions

    @Flag(
        help:
            "Ask for the key that you have kept, and try whether it would restore this node. The node goes on as it is."
    )
    var check = false

    func run() async throws { try await check ? tryKey() : printKey() }

    private func tryKey() async throws {
        let request = RecoveryCheckRequest(key: try RecoveryKey.read()?.text)
        let view: RecoveryCheckView = try await commonOptions.data.daemon().tell(
            AdminAPI.Path.recoveryChecks, request, timeLimit: .seconds(1800))
        if request.key == nil {
            Terminal.remark("You gave no key, so this does not show that the one you have kept is right.")
        }
        try commonOptions.show(view) {
            Terminal.print(
                "The key restores this node as it was on \(HumanReadable.time($0.savedAt)), \($0.hasAllChanges ? "with all" : "without") your latest changes. "
                    + "\(HumanReadable.count($0.places, "place has", "places have")) these records.")
            guard $0.recovery.filesOnlyHere > 0 else { return }
            Terminal.print(
                "\(HumanReadable.count($0.recovery.filesOnlyHere, "file", "files")) (\($0.recovery.bytesOnlyHere)) could not be fetched from anywhere now; make a backup."
            )
        }
    }

    private func printKey() async throws {
        let view: RecoveryKeyView = try await commonOptions.data.daemon().tell(
            AdminAPI.Path.recoveryKey, [String: String]())
        try commonOptions.show(view) {
            Terminal.print($0.key)
            Terminal.remark(
                "Keep this key away from this machine, and show it to nobody. Without it, the node cannot be made again from its members."
            )
            if !$0.recovery.wasSaved {
                Terminal.remark(
                    "No member or store has the node's records yet, so the key alone restores nothing; make a backup too."
                )
            }
        }
    }
}
