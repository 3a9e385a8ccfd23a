public import Edge
public import Foundation
public import Library
import Operations
public import Primitives
import Storage
import Synchronization

/// The pages of a node: for readers, for the people who publish there, and for its owner.
public final class Website: Sendable {
    public struct Settings: Sendable {
        public var node: NodeID
        public var name: String
        public var details: @Sendable () -> OperatorDetails = { OperatorDetails() }
        /// The host name that several nodes share; nil if there is none.
        public var networkName: String?
        /// The two-letter code of an address's country.
        public var country: @Sendable (IPAddress) -> String? = { _ in nil }
        /// The host names of the mirrors that a folder's page thanks. Its path is decoded, such as `"project/1.0/"`.
        public var mirrorHosts: @Sendable (_ folder: String) -> [String] = { _ in [] }
        /// Gets the sentence that warns of passwords which feeds have shown, or nil.
        public var reportExposure: @Sendable (String?) -> Void = { _ in }
        public var timeZone: @Sendable () -> TimeZone = { .gmt }

        public init(node: NodeID, name: String) {
            self.node = node
            self.name = name
        }
    }

    let settings: Settings
    let library: Library
    let counter = Mutex(DownloadCounter())
    /// Counts that the disk has refused.
    let unsavedDownloads = Mutex<[(count: DownloadCount, publisher: NodeID?)]>([])
    let exchanged = Mutex(PeriodExchange())
    let passwords = PasswordHasher()
    let limits = RequestLimits()
    let cache = PageCache()
    let feeds = RecentValues<(feed: Feed, body: [UInt8])>(limit: .megabytes(32))
    let memberListings = RecentValues<(version: Int, listing: Listing)>(limit: .megabytes(32))
    let delivery = Delivery()
    /// The latest import of each account.
    let imports = Mutex<[String: (job: ShowImport, task: Task<Void, Never>)]>([:])
    /// By account: what its last change has left at mirrors or members, until a page has said so.
    let remarks = Mutex<[String: String]>([:])
    let nameLocks = KeyedLocks<StableName>()
    /// Nil unless the node runs.
    let oldHosts = Mutex<(any OldHostAccess)?>(nil)

    public init(_ settings: Settings, library: Library) { (self.settings, self.library) = (settings, library) }

    var node: NodeConnection { library.node }

    func now() -> WallTime { library.now() }
}

extension Website: WebsiteBackend {
    public func answers(below segment: String) -> Bool {
        segment == "-" || segment == "robots.txt" || library.read { $0.account(inPath: segment) != nil }
            || library.sources.settings[segment] != nil
    }

    public func page(replacing file: FileID, account: String?) -> String? {
        guard let next = library.successor(of: file, account: account) else { return nil }
        var link = FileLink(node: "", file: next.file, name: "")
        link.account = next.accountInLinks
        return link.pagePath
    }

    public func file(named name: String, of account: String) -> NamedFile? {
        library.read { records in
            guard let publication = records.index.byName[StableName(account: account, name: name)],
                library.refusal(of: publication) == nil, records.index.nextRelease > now()
            else { return nil }
            return records.namedFile(publication)
        }
    }

    public func respond(to request: WebRequest) async throws(HTTPError) -> WebResponse {
        do {
            return try await dispatch(request)
        } catch {
            throw HTTPError(describing: error)
        }
    }

    public func page(explaining error: HTTPError, languages: String?) -> WebResponse {
        let text = preferredLanguage(in: languages)
        return Page(explaining: error, in: text, appeal: library.appeal).response(error.status, at: settings)
    }
}
