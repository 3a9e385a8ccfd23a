import ArgumentParser
import Operations
import Primitives

struct TakeOverCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "take-over",
        abstract: "Make this restored or moved node the one in service.",
        discussion: """
            A node that was restored from a backup, or whose data directory was copied, reads and writes the bucket of its \
            setting “store”, but deletes nothing there. So trying out a backup cannot harm the node in service. Such a node also takes \
            no changes while it cannot find out whether members have newer records of it.

            Run this command once this node is the one in service. Its records then count, and all other copies of it stop deleting.
            """)

    @OptionGroup var commonOptions: CommonOptions

    func run() async throws {
        let view: TakeoverView = try await commonOptions.data.daemon().tell(AdminAPI.Path.takeovers, [String: String]())
        try commonOptions.show(view) {
            if $0.keepsRecords {
                Terminal.print(
                    "This node goes on with its own records. Revoke again the tokens that were revoked after its backup."
                )
            }
            guard !$0.buckets.isEmpty else { return }
            Terminal.print("Only this node now deletes its objects in \($0.buckets.joined(separator: " and ")).")
        }
    }
}
