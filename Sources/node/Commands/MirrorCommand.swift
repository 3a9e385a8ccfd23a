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
        subcommands: [List.self, Add.self, Remove.self], defaultSubcommand: List.self)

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

        @OptionGroup var commonOptions: CommonOptions

        func run() async throws {
            var mirror = MirrorSettings(url, for: folder)
            (mirror.amount, mirror.isReserve, mirror.follow) = (try amount.map(MirrorSettings.amount), reserve, follow)
            let view: MirrorView = try await commonOptions.data.daemon().tell(AdminAPI.Path.mirrors, mirror)
            try commonOptions.show(view) { view in
                Terminal.print("\(view.mirror.url) is now a mirror for \(view.mirror.folder).")
                for remark in view.remarks ?? [] { Terminal.print(remark) }
            }
        }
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
