import ArgumentParser
import Foundation
import Operations
import Primitives

struct SourceCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "source",
        abstract: "Serve the files of an existing folder, website or S3 bucket through the network.",
        discussion: """
            The files stay where they are, and get the links /<name>/<path> at your node. A file is posted when a reader \
            first asks for it, and other nodes make copies from its third reader on. Sources are saved in node.yaml.

            Examples:
              \(program) source add downloads /var/www/downloads
              \(program) source add blog https://blog.example/wp-content/uploads/
              \(program) source add archive s3://radio/episodes/ --endpoint https://s3.example --keys /var/lib/potluck/s3.keys
              \(program) source list
              \(program) source check downloads https://anna.example/files/
              \(program) source purge blog/2026/05/
              \(program) source remove blog
            """,
        subcommands: [List.self, Add.self, Check.self, Purge.self, Remove.self], defaultSubcommand: List.self)

    struct List: AsyncParsableCommand {
        static let configuration = CommandConfiguration(abstract: "List the sources, and how much of them is posted.")

        @OptionGroup var commonOptions: CommonOptions

        func run() async throws {
            let option = try commonOptions.data.option()
            try await commonOptions.show(AdminAPI.Path.sources) { (views: [SourceView]) in
                guard !views.isEmpty else {
                    return Terminal.remark(
                        "This node has no sources; add one with `\(program) source add\(option) <name> <folder or URL>`."
                    )
                }
                let rows = views.map { [$0.name, $0.source.place, "\($0.files)", "\($0.size)", "\($0.downloads)"] }
                Terminal.print(
                    Table(
                        ["NAME", .flexible("FROM"), .right("POSTED"), .right("SIZE"), .right("DOWNLOADS")], rows: rows))
                for view in views {
                    if let counts = view.requests, counts != SourceCounts() {
                        Terminal.remark("“\(view.name)” since the node started: \(counts.summary).")
                    }
                    if let names = view.siblings, !names.isEmpty {
                        Terminal.remark("“\(view.name)” is also at \(names.joined(separator: ", ").printable).")
                    }
                }
                for problem in views.compactMap(\.problem) { Terminal.remark(problem) }
            }
        }
    }

    struct Add: AsyncParsableCommand {
        static let configuration = CommandConfiguration(abstract: "Add a source or replace it, and print its link.")

        @Argument(help: "The first part of its links: letters from a to z, digits and hyphens.") var name: String
        @Argument(help: ArgumentHelp("Where its files are.", valueName: "folder or URL"), completion: .directory)
        var place: String
        @Option(
            help: ArgumentHelp(
                "For a URL or a bucket: how much disk its files may fill. Default: 2GB.", valueName: "bytes"))
        var cache: String?
        @Flag(help: "For a folder or a bucket: show no index pages.") var noIndex = false

        @Option(help: ArgumentHelp("For a bucket: its server. Default: AWS_ENDPOINT_URL, or Amazon.", valueName: "url"))
        var endpoint: String?

        @Option(help: ArgumentHelp("For a bucket: its region. Default: AWS_REGION, or us-east-1.", valueName: "name"))
        var region: String?

        @Option(
            help: ArgumentHelp(
                "For a bucket: a file with its keys. Default: the AWS_… variables of the node.", valueName: "path"),
            completion: .file())
        var keys: String?

        @Flag(help: "For a bucket: your provider does not bill traffic with it.")
        var free = false

        @Flag(help: "For a URL: share its files although they come with a cookie, as from a load balancer.")
        var ignoreCookies = false
        @Option(
            help: ArgumentHelp("For a URL: another host to which it may redirect. Can be repeated.", valueName: "host"))
        var follow: [String] = []
        @Flag(help: "For a URL: pass the query of a link on, so that each query names another file.")
        var query = false
        @Option(
            help: ArgumentHelp("Let only the pages of this site use its files. Can be repeated.", valueName: "host"))
        var embed: [String] = []
        @Option(
            help: ArgumentHelp(
                "How long browsers may keep its files. Default: what the origin says.", valueName: "time"))
        var lifetime: String?
        @Flag(help: "It has live streams in the format HLS: keep playlists fresh, and copy segments as they appear.")
        var live = false
        @Flag(
            help:
                "For old links: the site has no rules that go by a reader's address, so no member has to try its files."
        )
        var noOutsideCheck = false

        @OptionGroup var commonOptions: CommonOptions

        func run() async throws {
            var source = Source()
            if place.contains("://") {
                let url = place.trimmingCharacters(in: .whitespacesAndNewlines).withoutOuterQuotes
                if url.lowercased().hasPrefix("s3:") { source.s3 = url } else { source.url = url }
            } else {
                guard !place.isEmpty, access(place + "/", F_OK) == 0 || errno == EACCES else {
                    throw CommandError(
                        "There is no folder “\(place.printable)”; give a folder, or a URL that begins with https://.")
                }
                source.folder = URL(fileURLWithPath: place).absoluteURL.standardized.path
            }
            source.cache = try cache.map { text in
                guard let size = ByteCount(text) else {
                    throw CommandError("“\(text.excerpt)” is not a size; give one such as 10GB with --cache.")
                }
                return size
            }
            source.lifetime = try lifetime.map { text in
                guard let seconds = Int64(text) ?? Duration(text.asciiFolded)?.components.seconds else {
                    throw CommandError("“\(text.excerpt)” is not a time; give one such as 1h with --lifetime.")
                }
                return seconds
            }
            (source.index, source.cookies, source.query) = (
                noIndex ? false : nil, ignoreCookies ? .ignore : nil, query ? true : nil
            )
            (source.follow, source.embed, source.live) = (Self.hosts(follow), Self.hosts(embed), live ? true : nil)
            source.outsideCheck = noOutsideCheck ? false : nil
            (source.endpoint, source.region, source.free) = (endpoint, region, free ? true : nil)
            if let keys, access(keys, F_OK) != 0, errno != EACCES {
                throw CommandError("--keys names no file; write the keys into one, and give its path.")
            }
            source.keys = keys.map { URL(fileURLWithPath: $0).absoluteURL.standardized.path }
            let view: SourceView = try await commonOptions.data.daemon().tell(
                AdminAPI.Path.sources, SourceRequest(name: name.lowercased(), source: source))
            try commonOptions.show(view) { Terminal.print($0.link) }
            if let problem = view.problem {
                throw CommandError("The source is saved, but serves nothing yet. \(problem)")
            }
            Terminal.remark(
                source.url != nil
                    ? "Use this link in place of \(source.place), with the same paths after it."
                    : "Everybody can now open the files in \(source.place), except hidden ones and programs such as PHP."
                        + (source.folder == nil
                            ? ""
                            : " New private keys, password files, database dumps and folders named private are held back too.")
            )
            let option = try commonOptions.data.option()
            for remark in view.remarks ?? [] { Terminal.remark(DataOption.adding(option, to: remark)) }
        }

        private static func hosts(_ given: [String]) -> [String]? {
            given.isEmpty ? nil : given.flatMap { $0.asciiFolded.split(separator: ",") }.map { Source.host(String($0)) }
        }
    }

    struct Check: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Try whether your site hands its old links to this node rightly.",
            discussion: """
                The node asks your site for some large files as a stranger, with and without the lines for old links. A member asks \
                from outside too. The command says what differs and which line to change, and then ends with an error.
                """)

        @Argument(help: "The source's name.") var name: String
        @Argument(
            help: "Your site's link of the source's folder, or of one file. Default: the site that the node knows.")
        var link: String?
        @OptionGroup var commonOptions: CommonOptions

        func run() async throws {
            let view: SiteCheckView = try await commonOptions.data.daemon().tell(
                AdminAPI.Path.siteChecks, SiteCheckRequest(source: name.lowercased(), link: link))
            try commonOptions.show(view) { view in
                for finding in view.findings {
                    Terminal.print(finding.link.printable)
                    Terminal.print("  " + finding.sentence.printable)
                }
                guard !view.findings.allSatisfy(\.isFault) else { return }
                Terminal.remark(
                    view.member.map { "\($0.printable) has asked from outside too." }
                        ?? "No member has asked from outside; that needs one of version 0.6, and a site at this node's address."
                )
            }
            if view.findings.contains(where: \.isFault) { throw CommandError("The site's lines need a change.") }
        }
    }

    struct Purge: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Fetch files of a source anew, whatever their origin has said about them.",
            discussion: "Copies at other nodes end if the bytes have changed. What browsers keep is not affected.")

        @Argument(
            help: ArgumentHelp("A link, or the source's name with the beginning of paths.", valueName: "path or prefix")
        )
        var path: String
        @OptionGroup var commonOptions: CommonOptions

        func run() async throws {
            let view: PurgeView = try await commonOptions.data.daemon().tell(
                AdminAPI.Path.purges, PurgeRequest(path: path))
            try commonOptions.show(view) {
                Terminal.print(
                    $0.files == 0
                        ? "The node has no file whose path begins with “\($0.path.printable)”."
                        : "Purged \($0.files) \($0.files == 1 ? "file" : "files"); the next readers get what the source has now."
                )
            }
        }
    }

    struct Remove: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Remove a source. Other nodes delete their copies of its files.")

        @Argument(help: "The source's name.") var name: String
        @OptionGroup var commonOptions: CommonOptions

        func run() async throws {
            let view: SourceView = try await commonOptions.data.daemon().tell(
                AdminAPI.Path.sources, SourceRequest(name: name.lowercased(), source: nil))
            try commonOptions.show(view) {
                Terminal.print("The source “\($0.name)” is removed; \($0.source.place) is unchanged.")
                Terminal.remark("Its paths stop working, and any copies of its files on other nodes are deleted.")
            }
        }
    }
}
