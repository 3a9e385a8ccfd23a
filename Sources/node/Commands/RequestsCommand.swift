import ArgumentParser
import Operations
import Primitives

struct RequestsCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "requests",
        abstract: "Let strangers ask to join this node's network, and accept or decline them.",
        discussion: """
            With --on, anybody who has a link of this node can ask with `\(program) join --ask <link>`. `\(program) status`, the \
            website and notifications then tell you. A request waits for 14 days.

            A node that you accept becomes a full member, like one with an invite: it holds copies, also of private files, \
            publishes, and can invite others. Its name, message and offer are only its own claims. Offers to be a \
            supporter, which `\(program) supporters --on` allows, are answered here too.

            Examples:
              \(program) requests --on
              \(program) requests
              \(program) requests --accept cellar
              \(program) requests --decline all
            """)

    @Flag(help: "Take requests.")
    var on = false

    @Flag(help: "Take no new requests.")
    var off = false

    @Option(help: ArgumentHelp("Let a node join, given by its name or ID.", valueName: "node"))
    var accept: String?

    @Option(help: ArgumentHelp("Turn a node down, or all that wait.", valueName: "node"))
    var decline: String?

    @OptionGroup var commonOptions: CommonOptions

    func validate() throws {
        guard !(on && off), accept == nil || decline == nil else { throw ValidationError("Make one change at a time.") }
    }

    func run() async throws {
        let change = ApplicationsChange(isOn: on ? true : off ? false : nil, accept: accept, decline: decline)
        let (daemon, option) = try (commonOptions.data.daemon(), commonOptions.data.option())
        let before: ApplicationsView? = accept == nil ? nil : try await daemon.ask(AdminAPI.Path.requests)
        let view: ApplicationsView =
            change == ApplicationsChange()
            ? try await daemon.ask(AdminAPI.Path.requests) : try await daemon.tell(AdminAPI.Path.requests, change)
        try commonOptions.show(view) { view in
            for line in view.requests.flatMap(Self.lines) { Terminal.print(line) }
            // An accepted supporter leaves the list at once, while accepted members stay until they have joined.
            let listed = Set(view.requests.map(\.id))
            if before?.requests.contains(where: { $0.support != nil && !listed.contains($0.id) }) == true {
                Terminal.print("The supporter is accepted; `\(program) supporters\(option)` shows what it holds.")
                return Terminal.print(SupportTerms.risk)
            }
            Terminal.print(
                view.isOn
                    ? "Others can ask to join with `\(program) join --ask` and any link of this node."
                        + (view.requests.contains(where: \.isWaiting) ? "" : " No request waits now.")
                    : "This node takes no new requests to become a member; `\(program) requests\(option) --on` changes that."
            )
        }
    }

    private static func lines(_ request: ApplicationView) -> [String] {
        var sheet = FactSheet()
        sheet.append("Node", "\(request.name) (\(request.id.short)), at \(request.url)")
        sheet.append("Asked", "\(HumanReadable.time(request.askedAt)), from \(request.origin)")
        sheet.append("Wants to", request.support == nil ? "become a member" : request.wish)
        sheet.append("Offers", request.offer)
        if !request.message.isEmpty { sheet.append("Message", "“\(request.message)”") }
        sheet.append("State", request.progress)
        sheet.append("Expires", HumanReadable.time(request.expires))
        return sheet.lines + [""]
    }
}
