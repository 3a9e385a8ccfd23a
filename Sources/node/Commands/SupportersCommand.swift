import ArgumentParser
import Operations
import Primitives

struct SupportersCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "supporters",
        abstract: "Let readers lend their servers to this node's files, and show whom this node supports.",
        discussion: """
            A supporter holds and serves public files of this node, or of one of its accounts. It is no member: it cannot \
            publish in your network, invite or vote, and never gets private files.

            With --on, this node's pages say "Help serve this", and anybody can offer a server with `\(program) join --support \
            <link>`. You decide on each offer with `\(program) requests`, or on the website.

            Examples:
              \(program) supporters --on
              \(program) supporters
              \(program) supporters --remove cellar
              \(program) supporters --stop anna          on a supporter
            """)

    @Flag(help: "Ask for help on this node's pages, and take offers.")
    var on = false

    @Flag(help: "Take no new offers. Supporters stay.")
    var off = false

    @Option(help: ArgumentHelp("Send a supporter no more readers, and let it delete its copies.", valueName: "node"))
    var remove: String?

    @Option(help: ArgumentHelp("Stop supporting a publisher, and delete its files here.", valueName: "node"))
    var stop: String?

    @OptionGroup var commonOptions: CommonOptions

    func validate() throws {
        guard [on, off, remove != nil, stop != nil].count(where: \.self) < 2 else {
            throw ValidationError("Make one change at a time.")
        }
    }

    func run() async throws {
        let change = SupportChange(wantsHelp: on ? true : off ? false : nil, remove: remove, stop: stop)
        let (daemon, option) = try (commonOptions.data.daemon(), commonOptions.data.option())
        let view: SupportView =
            change == SupportChange()
            ? try await daemon.ask(AdminAPI.Path.supporters) : try await daemon.tell(AdminAPI.Path.supporters, change)
        try commonOptions.show(view) { view in
            for supporter in view.supporters {
                Terminal.print(
                    "\(supporter.node.shown) (\(supporter.node.id.short)), at \(supporter.url): \(supporter.summary).")
            }
            for publisher in view.supported {
                Terminal.print(publisher.sentence(option: option))
                for link in publisher.links ?? [] { Terminal.print("  " + link) }
            }
            if stop != nil {
                return Terminal.print("This node has stopped supporting that publisher, and has deleted its files.")
            }
            Terminal.print(
                (view.supporters.isEmpty ? "This node has no supporters. " : "")
                    + (view.wantsHelp
                        ? "Its pages ask for help; `\(program) requests\(option)` shows the offers."
                        : "It takes no offers of help; `\(program) supporters\(option) --on` changes that."))
        }
    }
}
