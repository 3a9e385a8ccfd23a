public import Primitives

/// Moves shows from other hosts to this node.
public protocol ShowImporting: Sendable {
    /// Returns at once. An import for the same account that is under way ends.
    func begin(_ request: ImportRequest) async throws -> ImportView
    /// The account's latest import.
    func progress(ofImportFor account: String) throws -> ImportView
}

public struct ImportRequest: Sendable {
    public enum Feed: Sendable {
        case url(String)
        case document([UInt8])
    }

    /// For all pages of a feed together.
    public static let feedLimit = ByteCount.megabytes(50)
    public static let tooLarge = AdminError(
        .tooLarge, "A feed can have at most \(feedLimit); check that this is the show's RSS feed.")

    public let feed: Feed
    /// `<account>` or `<account>/<collection>`
    public let target: String
    public var replicas: Int?
    /// Whether the import stops when nobody asks for its progress any more.
    public var isWatched = false
    /// Whether a protected show is published too.
    public var publishes = false
    /// Whether files that may be cut are taken, and the show may lack images, transcripts and chapters that cannot be had.
    public var takesAsItIs = false

    public init(_ feed: Feed, as target: String) { (self.feed, self.target) = (feed, target) }
}

/// The answer of `/v1/imports`.
public struct ImportView: Codable, Equatable, Sendable {
    public var account: String
    /// The URL of the feed at this node.
    public var feed: String
    public var title = ""
    public var isRunning = true
    public var episodes = 0
    public var imported = 0
    /// The episodes that were imported before, even if they have been withdrawn since.
    public var present = 0
    public var failed = 0
    public var received = ByteCount.zero
    /// What is missing, and other things to know; the first hundred.
    public var remarks: [String] = []
    /// How many images, transcripts, chapters and texts are missing or shortened; nil for none.
    public var missing: Int?
    /// What the owner has to know before the old host is closed.
    public var cautions: [String]?
    /// How many episodes are drafts because the show is protected; nil for none.
    public var held: Int?
    /// How many of the imported episodes have replaced a wrong file; nil for none.
    public var repaired: Int?
    /// Why the import has ended early.
    public var problem: String?

    public init(account: String, feed: String) { (self.account, self.feed) = (account, feed) }

    public var done: Int { imported + present + failed }
    public var isComplete: Bool { !isRunning && problem == nil && failed == 0 && missing == nil }

    public var summary: String {
        "Of \(HumanReadable.count(episodes, "episode", "episodes")): \(imported) imported (\(received)), \(present) imported before, \(failed) failed."
    }

    /// For an import that has ended.
    public var advice: String {
        if let problem { return problem }
        guard isComplete else {
            let what = failed > 0 ? "Some episodes are" : "Some images, transcripts, chapters or texts are"
            return "\(what) missing, so do not redirect the old feed yet; import it again to fetch them."
                + (failed > 0 ? "" : " To do without them, add --as-is.")
        }
        guard held == nil else {
            return
                "This show seems to be private at its old host, so its episodes are drafts here, and nothing of it is public. A feed here "
                + "has no password; to publish the show for everybody, import it again with --publish."
        }
        return (cautions == nil ? "Check the new feed" : "Check the new feed and the points above")
            + ", then let the old host redirect its feed to \(feed) with the status 301."
    }
}
