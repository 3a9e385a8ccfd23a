import ArgumentParser
import Foundation
import Operations
import Primitives

struct ImportCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "import", abstract: "Move a podcast to your node, and print the address of its new feed.",
        discussion: """
            Your node fetches the audio, images, transcripts and chapters of all episodes. They keep their GUIDs, dates, \
            notes and numbers, so apps take none of them for new. The exit status is 0 only if all of that has arrived. You \
            can interrupt the command. Running it again fetches only what is missing or wrong.

            Examples:
              \(program) import https://old-host.example/feed.xml --as podcast
              \(program) import saved-feed.xml --as radio/night-talk
            """)

    @Argument(help: ArgumentHelp("The show's RSS or Atom feed.", valueName: "URL or file"), completion: .file())
    var feed: String

    @Option(
        name: .customLong("as"),
        help: ArgumentHelp("The account, or account/collection. They are created if necessary.", valueName: "account"))
    var target: String

    @Option(
        help: ArgumentHelp(
            "How many other nodes should hold each episode. Default: the setting 'replicas' for the newest "
                + "episodes, up to a quarter of the allowance that is left.", valueName: "n"))
    var replicas: Int?

    @Flag(help: "Publish a show for everybody although it has a password or a key, or is blocked for directories.")
    var publish = false

    @Flag(
        help: "Take files that may be cut off, and do without images, transcripts and chapters that cannot be fetched.")
    var asIs = false

    @OptionGroup var commonOptions: CommonOptions

    func run() async throws {
        let (document, daemon) = (try document(), try commonOptions.data.daemon())
        let interrupt = InterruptHandler { "The import stops; run the command again to continue it." }
        defer { withExtendedLifetime(interrupt) {} }
        var parameters = ["as": target, "watched": "1"]
        (parameters["url"], parameters["replicas"]) = (document == nil ? feed : nil, replicas.map { "\($0)" })
        (parameters["publish"], parameters["asIs"]) = (publish ? "1" : nil, asIs ? "1" : nil)
        let view = try await follow(daemon.tell(AdminAPI.Path.imports, parameters, document ?? []), daemon)
        try commonOptions.show(view) { if $0.imported + $0.present > 0 { Terminal.print($0.feed) } }
        if view.episodes > 0 { Terminal.remark(view.summary) }
        for caution in view.cautions ?? [] { Terminal.remark(caution) }
        guard view.isComplete else { throw CommandError(view.advice) }
        Terminal.remark(view.advice)
    }

    /// Nil for a URL. The service may be unable to see the file, so this program reads it.
    private func document() throws -> [UInt8]? {
        guard !feed.contains("://") else { return nil }
        let descriptor = open(feed, O_RDONLY | O_CLOEXEC)
        guard descriptor >= 0 else {
            throw CommandError(
                errno == ENOENT
                    ? "There is no file “\(feed.printable)”; give a feed's file, or its URL with https://."
                    : PostSource.reason(errno, for: feed.printable))
        }
        let limit = Int(ImportRequest.feedLimit.bytes)
        guard let bytes = try? FileHandle(fileDescriptor: descriptor, closeOnDealloc: true).read(upToCount: limit + 1)
        else {
            throw CommandError("“\(feed.printable)” is empty, or a folder; give a feed's file, or its URL.")
        }
        guard bytes.count <= limit else { throw ImportRequest.tooLarge }
        return Array(bytes)
    }

    private func follow(_ first: ImportView, _ daemon: DaemonClient) async throws -> ImportView {
        let display = ProgressDisplay("Importing", total: .zero, unit: .items("episodes"))
        defer { display.end() }
        var view = first
        while view.isRunning {
            try await Task.sleep(for: .milliseconds(200))
            let shown = view.remarks.count
            view = try await daemon.ask(AdminAPI.Path.imports, ["account": view.account])
            for remark in view.remarks.dropFirst(shown) { display.remark(remark) }
            if view.episodes > 0 { display.update(ByteCount(view.done), of: ByteCount(view.episodes)) }
        }
        return view
    }
}
