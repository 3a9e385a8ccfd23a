import ArgumentParser
import Operations
import Primitives

/// What `post` says about a file on its page and in its feed.
struct EpisodeOptions: ParsableArguments {
    /// Web servers refuse URLs of more than 8 kB.
    private static let queryLimit = 7000

    @Option(help: ArgumentHelp("With --as: the title on its page and in the feed.", valueName: "text"))
    var title: String?

    @Option(
        name: .customLong("description"), parsing: .unconditional,
        help: ArgumentHelp("With --as: its notes, as text or HTML.", valueName: "text"))
    var notes: String?

    @Flag(help: "With --as: replace the latest file of that name, and keep its GUID, date, notes and statistics.")
    var correction = false

    /// - Parameter name: nil if the file gets none.
    func check(for name: StableName?) throws {
        _ = try (title.map(PublishedText.title), notes.map(PublishedText.description))
        guard title != nil || notes != nil || correction, name?.isPath != false else { return }
        throw ValidationError("--title, --description and --correction apply to one file with --as <account>/<name>.")
    }

    func request(naming file: FileID, _ name: StableName) -> StableNameRequest {
        var request = StableNameRequest(name: name.description, file: file)
        (request.title, request.description, request.isCorrection) = (title, notes, correction ? true : nil)
        return request
    }

    /// For a node elsewhere.
    func parameters(for source: PostSource) throws -> [String: String] {
        let all = ["title": title, "description": notes, "correction": correction ? "1" : nil, "original": source.name]
            .compactMapValues(\.self)
        guard PercentEncoding.encode(all.values.joined()).utf8.count <= Self.queryLimit else {
            throw CommandError("This description is too long for --node; shorten it, or add it on the file's page.")
        }
        return all
    }
}
