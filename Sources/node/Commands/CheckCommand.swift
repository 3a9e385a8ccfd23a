import ArgumentParser
import Operations

struct CheckCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "check",
        abstract: "Let other members try this node's links as a reader would.",
        discussion: """
            They try each address that the node announces, with http and https, and over IPv4 and IPv6. If the node has a public \
            file, they download 128 KiB of it at each. The command ends with an error if an address fails.
            """)

    @OptionGroup var commonOptions: CommonOptions

    private static let untried =
        "No member could try this node's links, so try one yourself from another network. A check needs a running member of "
        + "version 0.5 or later; after many checks, wait two minutes."

    func run() async throws {
        let view = try await Self.check(commonOptions.data.daemon())
        guard view.wasTried else { throw CommandError(Self.untried) }
        try Self.show(view, commonOptions)
    }

    static func check(_ daemon: DaemonClient) async throws -> LinkCheckView {
        try await daemon.tell(AdminAPI.Path.linkChecks, [String: String]())
    }

    /// Throws if a trial has failed.
    static func show(_ view: LinkCheckView, _ options: CommonOptions) throws {
        let option = try options.data.option()
        try options.show(view) { for line in lines($0, option: option) { Terminal.print(line) } }
        if view.trials.contains(where: \.hasFailed) { throw CommandError("Some readers cannot reach this node.") }
    }

    static func lines(_ view: LinkCheckView, option: String) -> [String] {
        (view.wasTried ? view.trials.map(\.sentence) : [untried])
            + view.cannotServe.map {
                "This node cannot serve \($0.readers); to mend that, \($0.remedy(option: option))."
            }
    }
}
