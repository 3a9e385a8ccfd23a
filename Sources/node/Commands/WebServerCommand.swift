import ArgumentParser
import Operations
import Primitives

struct WebServerCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "web-server",
        abstract: "Print a configuration that puts nginx, Apache or Caddy in front of this node.",
        discussion: """
            The configuration is for the host name in the node's setting `url`. If that begins with https, nginx and Apache \
            expect a certificate where certbot puts it.

            With --old-links, the command instead prints lines for the configuration of an existing site. They hand that \
            site's large files to this node's sources, so that links which people already have use the network.

            Examples:
              \(program) web-server nginx | sudo tee /etc/nginx/sites-enabled/potluck
              \(program) web-server apache | sudo tee /etc/apache2/sites-enabled/potluck.conf
              \(program) web-server caddy | sudo tee --append /etc/caddy/Caddyfile
              \(program) web-server nginx --old-links
              \(program) web-server nginx --old-links downloads=/files
            """)

    @Argument(help: ArgumentHelp("The web server.", valueName: "server"))
    var server: WebServer

    @Flag(help: "Print the lines for an existing site.")
    var oldLinks = false

    @Argument(
        help: ArgumentHelp(
            "With --old-links: a source, and its folder in the site's links. Default: all but buckets, with guessed folders.",
            valueName: "source[=/folder]"))
    var sources: [String] = []

    @OptionGroup var commonOptions: CommonOptions

    private struct Output: Codable { let configuration: String }

    func validate() throws {
        guard oldLinks || sources.isEmpty else { throw ValidationError("Name sources only together with --old-links.") }
    }

    func run() async throws {
        let daemon = try commonOptions.data.daemon()
        let status: StatusView = try await daemon.ask(AdminAPI.Path.status)
        let views: [SourceView] = try await daemon.ask(AdminAPI.Path.sources)
        let node = status.listen.replacing(#/^(\[::\]|0\.0\.0\.0):/#, with: "127.0.0.1:")
        let text = try oldLinks ? lines(for: views, node: node) : configuration(for: status, views, node: node)
        try commonOptions.show(Output(configuration: text)) { output in
            // `print` would replace its tabs and line breaks.
            _ = Array(output.configuration.utf8).withUnsafeBytes(Terminal.print(bytes:))
        }
    }

    private func configuration(for status: StatusView, _ views: [SourceView], node: String) throws -> String {
        guard let site = WebServer.Site(status.url), !node.hasSuffix(":\(site.port)") else {
            throw CommandError(
                "This node's links begin with \(status.url), which is its own port and not a web server's. Write the web "
                    + "server's address into \(status.dataDirectory)/node.yaml, as in `url: https://files.example.org`, and add "
                    + "`trustedProxies: [127.0.0.1]`. Then run `\(program) restart`, and this command again.")
        }
        let guessed = views.compactMap(WebServer.OldLinks.init).filter(\.isPlain)
        guard !guessed.isEmpty else { return server.configuration(of: site, node: node) }
        let lines = server.lines(for: guessed, node: node, secret: try secret(in: views)).split(separator: "\n").map {
            "#   \($0)\n"
        }
        return server.configuration(of: site, node: node) + """

            # These lines belong into the configuration of your existing site, where they hand its large files to this node.
            # `\(program) web-server \(server) --old-links` prints them alone.
            #

            """ + lines.joined()
    }

    private func lines(for views: [SourceView], node: String) throws -> String {
        let all = try sources.isEmpty ? views.compactMap(WebServer.OldLinks.init) : sources.map { try links($0, views) }
        guard !all.isEmpty else {
            throw CommandError("This node has no folder or website as a source; add one with `\(program) source add`.")
        }
        if let odd = all.first(where: { !$0.isPlain }) {
            throw CommandError(
                "The folder “\(odd.folder.excerpt)” may have only letters from A to Z, digits and . _ ~ -; name another "
                    + "one as in `\(odd.source)=/files`.")
        }
        guard Set(all.map(\.folder)).count == all.count, Set(all.map(\.source)).count == all.count else {
            throw CommandError(
                "Each source needs a folder of its own; name them once each, as in `\(all[0].source)=/files`.")
        }
        for links in all {
            Terminal.remark(
                "Links below \(links.folder)/ go to the source “\(links.source)”. For another folder, add `\(links.source)=/other`."
            )
        }
        if server == .nginx {
            Terminal.remark("Each location that sends these files needs one further line, which the first comment has.")
        }
        Terminal.remark(
            "Once the web server has them, `\(program) source check \(all[0].source) <link of that folder>` tries them."
        )
        // The first rule that matches counts.
        return server.lines(for: all.sorted { $0.folder > $1.folder }, node: node, secret: try secret(in: views))
    }

    private func secret(in views: [SourceView]) throws -> String {
        guard let secret = views.first?.siteSecret else {
            throw CommandError("The running node has an older version; run `\(program) restart`.")
        }
        return secret
    }

    private func links(_ text: String, _ views: [SourceView]) throws -> WebServer.OldLinks {
        let name = text.prefix { $0 != "=" }.lowercased()
        guard let view = views.first(where: { $0.name == name }) else {
            throw CommandError("There is no source “\(name.excerpt)”; `\(program) source list` shows all.")
        }
        if text.contains("=") {
            let folder = text.drop { $0 != "=" }.dropFirst().split(separator: "/").map { "/" + $0 }.joined()
            return WebServer.OldLinks(folder: folder, source: name, disk: view.source.folder)
        }
        guard let guessed = WebServer.OldLinks(guessedFor: view) else {
            throw CommandError("Say where this bucket's files are in the site's links, as in `\(name)=/files`.")
        }
        return guessed
    }
}
