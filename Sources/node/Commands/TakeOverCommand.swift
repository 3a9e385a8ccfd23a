import ArgumentParser
import Operations
import Primitives

struct TakeOverCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "take-over",
        abstract: "Let this restored or moved node delete in its bucket.",
        discussion: """
            A node that was restored from a backup, or whose data directory was copied, reads and writes the bucket of its \
            setting “store”, but deletes nothing there. So trying out a backup cannot harm the node in service.

            Run this command once this node is the one in service. All other copies of it then stop deleting.
            """)

    @OptionGroup var commonOptions: CommonOptions

    func run() async throws {
        let view: TakeoverView = try await commonOptions.data.daemon().tell(AdminAPI.Path.takeovers, [String: String]())
        try commonOptions.show(view) {
            Terminal.print("Only this node now deletes its objects in \($0.buckets.joined(separator: " and ")).")
        }
    }
}
