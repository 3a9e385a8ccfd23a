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

            If two copies have been changed, `\(program) status` reports a fork, and this command decides it. The members keep the \
            other side for 30 days; `\(program) restore --from <url> --list` shows it.
            """)

    @OptionGroup var commonOptions: CommonOptions

    @Flag(help: "After a fork: take the other side's records, and drop what was changed only here.")
    var otherRecords = false

    func run() async throws {
        let view: TakeoverView = try await commonOptions.data.daemon().tell(
            otherRecords ? AdminAPI.Path.otherRecords : AdminAPI.Path.takeovers, [String: String]())
        try commonOptions.show(view) {
            if otherRecords {
                Terminal.print(
                    "This node now fetches the other records, and starts again with them. Repeat the changes that you made only here. Files that you have posted only here may keep their links; see `\(program) list`."
                )
            }
            if $0.keepsRecords {
                Terminal.print(
                    "This node goes on with its own records, and drops all changes that it lacks. Revoke again the tokens that were revoked meanwhile."
                )
                Terminal.print(
                    $0.withdrawnFiles == nil
                        ? "Look in `\(program) list` for files that you had withdrawn."
                        : "Files that the other side had withdrawn stay withdrawn.")
            }
            guard !$0.buckets.isEmpty else { return }
            Terminal.print("Only this node now deletes its objects in \($0.buckets.joined(separator: " and ")).")
        }
    }
}
