import ArgumentParser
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

    func run() async throws {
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
