import ArgumentParser
import Operations
import Primitives

struct StandardPortsCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "standard-ports",
        abstract: "Serve readers on ports 80 and 443 too.",
        discussion: """
            Many offices, schools and hotels allow no other ports. Open both in your firewall first. The node keeps its own port \
            as well, so the links that you have given away go on working.

            Examples:
              \(program) standard-ports
              \(program) standard-ports --behind https://files.example.org
            """)

    @Flag(help: "Close these ports again. Links that have them then fail.")
    var off = false

    @Option(
        help: ArgumentHelp(
            "A web server on this machine has these ports, and is to pass this address on to the node.",
            valueName: "url"))
    var behind: String?

    @OptionGroup var commonOptions: CommonOptions

    func validate() throws {
        guard !off || behind == nil else { throw ValidationError("Use either --off or --behind.") }
    }

    func run() async throws {
        let daemon = try commonOptions.data.daemon()
        let request: StandardPortsRequest = try await daemon.tell(
            AdminAPI.Path.standardPorts, StandardPortsRequest(isOn: !off && behind == nil, behind: behind))
        guard !request.isOn else {
            Terminal.remark("The node now listens on the standard ports too. New links need port 443 to be open.")
            return try await CheckCommand.show(CheckCommand.check(daemon), commonOptions)
        }
        let steps =
            "Saved. Now run `\(program) restart\(daemon.option)`, give your web server the configuration that `\(program) "
            + "web-server\(daemon.option) \(WebServer.installed ?? .nginx)` prints, and run `\(program) check\(daemon.option)`. "
            + "If earlier links have https and another host, that server also has to pass /.well-known/acme-challenge/ for that host on to the node."
        let closed =
            "The node no longer listens on these ports. If its links lead to a web server, change “url” in node.yaml as well."
        try commonOptions.show(request) { _ in Terminal.print(off ? closed : steps)
        }
    }
}
