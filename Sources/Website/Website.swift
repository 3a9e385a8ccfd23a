public import Edge
public import Foundation
public import Operations
public import Primitives
public import Storage
import Synchronization

/// The pages of a node: for readers, for the people who publish there, and for its owner.
public final class Website: Sendable {
    public struct Settings: Sendable {
        public var node: NodeID
        public var name: String
        public var details = OperatorDetails()
        /// The host name that several nodes share; nil if there is none.
        public var networkName: String?
        /// The two-letter code of an address's country.
        public var country: @Sendable (IPAddress) -> String? = { _ in nil }
        public var sources: @Sendable () -> [String: Source] = { [:] }
        public var timeZone: @Sendable () -> TimeZone = { .gmt }

        public init(node: NodeID, name: String) {
            self.node = node
            self.name = name
        }
    }

    let settings: Settings
    let now: @Sendable () -> WallTime
    let node = NodeConnection()
    let store: RecordStore
    let uploads: UploadReceiver
    let allowances: AccountAllowances
    let counter = Mutex(DownloadCounter())
    let exchanged = Mutex(PeriodExchange())
    let passwords = PasswordHasher()
    let limits = RequestLimits()
    let cache = PageCache()
    let feeds = RecentValues<(feed: Feed, body: [UInt8])>(limit: .megabytes(32))
    let delivery = Delivery()
    /// The latest import of each account.
    let imports = Mutex<[String: (job: ShowImport, task: Task<Void, Never>)]>([:])
    /// Files are posted and withdrawn one at a time. So uploads cannot take all memory, and the postings do not change
    /// while it is decided who relies on one.
    let postings = SerialTasks()
    let pathPostings: PathPostings
    let trees = Trees()
    let attachedLibrary = Mutex<SourceLibrary?>(nil)

    /// - Parameter stored: the result of `Database.websiteRecords`.
    public init(
        _ settings: Settings, stored: [WebsiteRecord], database: any DatabaseAccess, uploads folder: UploadFolder,
        now: @escaping @Sendable () -> WallTime
    ) {
        self.settings = settings
        self.now = now
        store = RecordStore(stored, database: database)
        uploads = UploadReceiver(folder: folder, store: store, now: now)
        allowances = AccountAllowances(store.current.usage.all)
        pathPostings = PathPostings(store: store, node: node, order: postings)
    }
}

extension Website: WebsiteBackend {
    public func answers(below segment: String) -> Bool {
        segment == "-" || store.read { $0.account(inPath: segment) != nil } || settings.sources()[segment] != nil
    }

    public func page(replacing file: FileID, account: String?) -> String? {
        guard let next = store.read({ $0.successor(of: file, account: account, at: now()) }) else { return nil }
        var link = FileLink(node: "", file: next.file, name: "")
        link.account = next.accountInLinks
        return link.pagePath
    }

    public func hasPaths(below segment: String) -> Bool {
        store.read { $0.trees[segment] != nil } || settings.sources()[segment] != nil
    }

    public func file(at request: PathRequest) async throws(HTTPError) -> PathFile? {
        let name = StableName(account: request.segments[0], name: request.segments.dropFirst().joined(separator: "/"))
        if let publication = store.read({ $0.index.byName[name] }) {
            // The command `get` of version 0.2 needs a redirect. It is known by not having a `User-Agent`.
            guard PathFile.isPlaylist(name.name), !publication.hasEnded(at: now()),
                request.head.value(of: "user-agent") != nil
            else { return nil }
            var file = PathFile(
                .posted(publication.file), modified: publication.postedAt.milliseconds / 1000, account: name.account)
            file.mayLeavePath = store.read { $0.trees[name.account] == nil }
            return file
        }
        do {
            if let source = settings.sources()[name.account] { return try await library.file(for: request, in: source) }
            guard let found = try await trees.file(for: request, at: now()) else { return nil }
            return PathFile(.posted(found.file), modified: found.modified, account: name.account)
        } catch {
            throw HTTPError(describing: error)
        }
    }

    public func file(named name: String, of account: String) -> NamedFile? {
        store.read { records in
            guard let publication = records.index.byName[StableName(account: account, name: name)],
                !publication.hasEnded(at: now()), records.index.nextRelease > now()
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
        return Page(explaining: error, in: text).response(error.status, at: settings)
    }
}

extension HTTPError {
    static let starting = HTTPError(.unavailable, "This node is starting or stopping.", pause: .seconds(2))
    static let notFound = HTTPError(.notFound, "There is nothing at this address.")

    init(describing error: any Error) {
        switch error {
        case let error as HTTPError: self = error
        case let error as AdminError: self.init(HTTPStatus(error.kind), error.sentence)
        // The errors of the disk contain paths, which concern only the owner.
        default: self.init(.internalError, "This node cannot use its disk now; its owner has to check it.")
        }
    }
}

extension HTTPStatus {
    init(_ kind: AdminError.Kind) {
        self =
            switch kind {
            case .unusable: .badRequest
            case .unknown: .notFound
            case .gone: .gone
            case .conflict: .conflict
            case .tooLarge, .noRoom: .contentTooLarge
            case .failed: .internalError
            }
    }
}
