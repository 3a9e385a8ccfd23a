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
    /// Why the import has ended early.
    public var problem: String?

    public init(account: String, feed: String) { (self.account, self.feed) = (account, feed) }

    public var done: Int { imported + present + failed }
    public var isComplete: Bool { !isRunning && problem == nil && failed == 0 }

    public var summary: String {
        "Of \(HumanReadable.count(episodes, "episode", "episodes")): \(imported) imported (\(received)), \(present) imported before, \(failed) failed."
    }

    /// For an import that has ended.
    public var advice: String {
        isComplete
            ? "Check the new feed, then let the old host redirect its feed to \(feed) with the status 301."
            : problem
                ?? "Some episodes are missing, so do not redirect the old feed yet; import it again to fetch them."
    }
}
