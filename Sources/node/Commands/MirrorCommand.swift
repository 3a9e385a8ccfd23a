import ArgumentParser
import Operations
import Primitives

struct MirrorCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "mirror",
        abstract: "Send readers to plain web servers that have copies of your files.",
        discussion: """
            A mirror is any web server that has the files of a posted folder or of a source. Nothing is installed there, \
            and you fill it yourself. Your node checks each file there before it sends the first reader.

            Examples:
              \(program) mirror add https://ftp.example.edu/pub/project/ --for project
              \(program) mirror add https://bucket.example/ --for downloads/1.0/ --amount 50GB --reserve
              \(program) mirror list
              \(program) mirror remove ftp.example.edu
            """,
        subcommands: [List.self, Add.self, Pause.self, Resume.self, Remove.self], defaultSubcommand: List.self)

    struct List: AsyncParsableCommand {
        static let configuration = CommandConfiguration(abstract: "List the mirrors, and what is wrong with them.")

        @OptionGroup var commonOptions: CommonOptions

        func run() async throws {
            let option = try commonOptions.data.option()
            try await commonOptions.show(AdminAPI.Path.mirrors) { (views: [MirrorView]) in
                if views.isEmpty {
                    Terminal.remark(
                        "This node has no mirrors; add one with `\(program) mirror add\(option) <url> --for <folder>`.")
                }
                for view in views { Terminal.print("\(view.mirror.url) for \(view.mirror.folder): \(view.summary).") }
                for problem in views.compactMap(\.problem) { Terminal.remark(problem) }
            }
        }
    }

    struct Add: AsyncParsableCommand {
        static let configuration = CommandConfiguration(abstract: "Try a mirror, and add it or replace its options.")

        @Argument(help: "The address of the folder at the mirror.") var url: String

        @Option(
            name: .customLong("for"), help: "The posted folder or the source that it has, such as project/releases/.")
        var folder: String

        @Option(help: ArgumentHelp("Ask it for at most this much in a month, such as 50GB.", valueName: "size"))
        var amount: String?

        @Flag(help: "Use it only when this node's share runs low, and nobody else can send the file.")
        var reserve = false

        @Option(help: ArgumentHelp("Let it redirect to this host; may be repeated.", valueName: "host"))
        var follow: [String] = []

        @Option(
            parsing: .unconditional,
            help: ArgumentHelp(
                "Where it answers, if it is behind a CDN: a country such as DE, or 52.52,13.40.", valueName: "place"))
        var location: String?

        @Option(
            help: ArgumentHelp("Send it only the readers in these countries, such as DE,AT.", valueName: "countries"))
        var only: [String] = []

        @Option(help: ArgumentHelp("Send it no readers in these countries.", valueName: "countries"))
        var except: [String] = []

        @Flag(help: "Show it and its state to everybody, on the page /-/mirrors.")
        var listed = false

        @Option(help: ArgumentHelp("Show it there, and thank this sponsor.", valueName: "name"))
        var sponsor: String?

        @Option(help: ArgumentHelp("The sponsor's website.", valueName: "url"))
        var sponsorLink: String?

        @OptionGroup var commonOptions: CommonOptions

        func run() async throws {
            var mirror = MirrorSettings(url, for: folder)
            (mirror.amount, mirror.isReserve, mirror.follow) = (try amount.map(MirrorSettings.amount), reserve, follow)
            (mirror.location, mirror.only, mirror.except) = (location, only, except)
            (mirror.isListed, mirror.sponsor, mirror.sponsorLink) = (listed, sponsor, sponsorLink)
            let view: MirrorView = try await commonOptions.data.daemon().tell(AdminAPI.Path.mirrors, mirror)
            try commonOptions.show(view) { view in
                Terminal.print("\(view.mirror.url) is now a mirror for \(view.mirror.folder).")
                for remark in view.remarks ?? [] { Terminal.print(remark) }
            }
        }
    }

    struct Pause: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Send a mirror no readers and no requests for now. Its checks stay.")

        @Argument(help: "Its URL, or its host.") var mirror: String

        @OptionGroup var commonOptions: CommonOptions

        func run() async throws { try await perform(MirrorPause(mirror, isPaused: true), commonOptions) }
    }

    struct Resume: AsyncParsableCommand {
        static let configuration = CommandConfiguration(abstract: "Use a paused mirror again.")

        @Argument(help: "Its URL, or its host.") var mirror: String

        @OptionGroup var commonOptions: CommonOptions

        func run() async throws { try await perform(MirrorPause(mirror, isPaused: false), commonOptions) }
    }

    private static func perform(_ pause: MirrorPause, _ options: CommonOptions) async throws {
        let view: MirrorView = try await options.data.daemon().tell(AdminAPI.Path.mirrorPauses, pause)
        try options.show(view) { Terminal.print("\($0.mirror.url) is \(pause.isPaused ? "paused" : "in use again").") }
    }

    struct Remove: AsyncParsableCommand {
        static let configuration = CommandConfiguration(abstract: "Send a mirror no more readers.")

        @Argument(help: "Its URL, or its host.") var mirror: String

        @OptionGroup var commonOptions: CommonOptions

        func run() async throws {
            let view: MirrorView = try await commonOptions.data.daemon().tell(
                AdminAPI.Path.mirrorRemovals, MirrorRemoval(mirror))
            try commonOptions.show(view) {
                Terminal.print("\($0.mirror.url) gets no more readers. Its files stay there.")
            }
        }
    }
}
