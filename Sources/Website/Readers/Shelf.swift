import Catalogue
import Edge
import Library
import Operations
import Primitives
import Storage

/// What readers see of the account or source in a request's path. At the network's name, that may be a member's.
protocol Shelf: Sendable {
    /// Tells its pages from those of another node's shelf with the same name.
    var cacheKey: String { get }
    /// Grows with each change.
    var version: Int { get }
    var hasPublications: Bool { get }
    func channel(_ collection: String?) async throws -> Channel?
    func collections() async throws -> [Channel]
    func listing(of channel: Channel) async throws -> Listing
    /// The path of the link that a stable name stands for; nil if there is no such name.
    func target(of stableName: String) async throws -> Result<String, HTTPError>?
    /// Those that lead to a file now.
    func stableNames() async throws -> Set<String>
    func isFolder(_ segments: [String]) async throws -> Bool
    /// With more than `limit` names, some may be missing.
    func entries(in segments: [String], limit: Int) async throws -> [FolderEntry]
    /// For each of these entries, its SHA-256 if this node knows that already.
    func checksums(of entries: [FolderEntry], in segments: [String]) async throws -> [Bytes32?]
    func appeal() async throws -> Appeal?
}

struct OwnShelf: Shelf {
    let name: String
    let site: Website
    let records: Records
    let request: WebRequest

    var cacheKey: String { "" }
    var version: Int { records.version }
    var hasPublications: Bool { records.index.byAccount[name] != nil }
    private var library: Library { site.library }

    func channel(_ collection: String?) -> Channel? {
        records.channels[Channel.key(account: name, collection: collection)]
    }

    func collections() -> [Channel] { records.collections(of: name) }

    func listing(of channel: Channel) async throws -> Listing {
        records.listing(of: channel, try await site.node.recent())
    }

    func target(of stableName: String) async -> Result<String, HTTPError>? {
        guard let publication = records.index.byName[StableName(account: name, name: stableName)] else { return nil }
        if let reason = library.refusal(of: publication) { return .failure(HTTPError(reason)) }
        var link = FileLink(node: "", file: publication.file, name: publication.name)
        link.account = publication.accountInLinks
        let postedAt = try? await site.node.recent().posting(here: publication.file)?.postedAt
        return .success(link.path(since: records.namedFile(publication).since(ifPostedAt: postedAt)))
    }

    func stableNames() -> Set<String> {
        let all = Set((records.index.byAccount[name] ?? []).compactMap(\.stableName))
        return Set(all.filter { records.index.byName[$0].map { library.refusal(of: $0) == nil } == true }.map(\.name))
    }

    func isFolder(_ segments: [String]) async throws -> Bool {
        library.sources.settings[name] != nil
            ? try await sourceEntries(in: segments, limit: 0) != nil
            : try await !treeEntries(in: segments, limit: 1).isEmpty
    }

    func entries(in segments: [String], limit: Int) async throws -> [FolderEntry] {
        if library.sources.settings[name] != nil {
            guard let entries = try await sourceEntries(in: segments, limit: limit) else { throw HTTPError.notFound }
            return entries
        }
        let entries = try await treeEntries(in: segments, limit: limit + 1)
        guard entries.count <= limit else { return entries }
        let snapshot = try await snapshot(with: entries)
        return entries.compactMap { entry in
            guard let file = entry.file else { return entry }
            let path = StableName(account: name, name: TreePath.composed(segments.dropFirst() + [entry.name]))
            guard records.index.byName[path] == nil else { return self.entry(ofPublication: entry.name, snapshot) }
            return library.permit(for: file, at: path).access.refusal == nil && snapshot.posting(here: file) != nil
                ? entry : nil
        }
    }

    /// Nil unless this stable name leads to a file now.
    func entry(ofPublication spelled: String, _ snapshot: NodeSnapshot) -> FolderEntry? {
        guard let publication = records.index.byName[StableName(account: name, name: TreePath.composed([spelled]))],
            library.refusal(of: publication) == nil, let length = snapshot.posting(here: publication.file)?.length
        else { return nil }
        return FolderEntry(
            name: spelled, length: length, file: publication.file, modified: publication.postedAt.milliseconds / 1000)
    }

    func checksums(of entries: [FolderEntry], in segments: [String]) async throws -> [Bytes32?] {
        let (files, snapshot) = try await (library.files(among: entries, at: segments), snapshot(with: entries))
        return zip(files, entries).map {
            $0.flatMap(snapshot.posting(here:))?.sha256 ?? library.digest(of: $1, in: name)
        }
    }

    func appeal() -> Appeal? { library.appeal }

    /// A shared snapshot may be older than the latest post.
    private func snapshot(with entries: [FolderEntry]) async throws -> NodeSnapshot {
        let recent = try await site.node.recent()
        let files = entries.flatMap { [$0.file, records.index.byName[StableName(account: name, name: $0.name)]?.file] }
        return files.contains { $0.map { recent.posting(here: $0) == nil } == true }
            ? try await site.node.current() : recent
    }

    private func sourceEntries(in segments: [String], limit: Int) async throws -> [FolderEntry]? {
        func list() async throws -> [FolderEntry]? { try await library.entries(ofSourceAt: segments, limit: limit) }
        return try await library.sources.settings[name]?.s3 == nil
            ? list() : site.limits.admitListing(for: request, list)
    }

    private func treeEntries(in segments: [String], limit: Int) async throws -> [FolderEntry] {
        guard records.trees[name] != nil else { return [] }
        let (folder, now) = (TreePath.composed(segments.dropFirst()), site.now())
        return try await library.trees.read { [name] in try $0.entries(in: folder, of: name, limit: limit, at: now) }
    }
}

/// A member's shelf, without what could run in a reader's browser.
struct CheckedShelf: Shelf {
    let member: MemberShelf
    let site: Website

    var cacheKey: String { "\(member.publisher)" }
    var version: Int { member.version }
    var hasPublications: Bool { member.hasPublications }

    func channel(_ collection: String?) async throws -> Channel? {
        try await member.channel(collection).map(Self.withWebLinks)
    }

    func collections() async throws -> [Channel] { try await member.collections().map(Self.withWebLinks) }

    func listing(of channel: Channel) async throws -> Listing {
        let key = "\(cacheKey) \(channel.key)"
        var listing: Listing
        if let known = site.memberListings[key], known.version == version {
            listing = known.listing
        } else {
            listing = Self.checked(try await member.listing(of: channel))
            let size = listing.items.reduce(0) { $0 + 1000 + $1.publication.summary.utf8.count }
            site.memberListings.keep((version, listing), size: size, as: key)
        }
        listing.items.removeAll { !member.isOffered($0) }
        return listing
    }

    func target(of stableName: String) async throws -> Result<String, HTTPError>? {
        try await member.target(of: stableName)
    }

    func stableNames() async throws -> Set<String> { try await member.stableNames() }

    func isFolder(_ segments: [String]) async throws -> Bool { try await !entries(in: segments, limit: 0).isEmpty }

    func entries(in segments: [String], limit: Int) async throws -> [FolderEntry] {
        try await member.entries(in: TreePath.composed(segments.dropFirst()), limit: limit + 1)
    }

    func checksums(of entries: [FolderEntry], in segments: [String]) async throws -> [Bytes32?] {
        let snapshot = try await site.node.recent()
        // Another member's posting could state any digest.
        return entries.map {
            $0.file.flatMap(snapshot.posting(of:)).flatMap { $0.publisher == member.publisher ? $0.sha256 : nil }
        }
    }

    func appeal() async throws -> Appeal? { try await member.appeal() }

    static func checked(_ listing: Listing) -> Listing {
        var listing = listing
        listing.channel = withWebLinks(listing.channel)
        listing.channel.extras = listing.channel.extras.map(ForeignFeed.checked(extras:))
        for index in listing.items.indices {
            guard var episode = listing.items[index].publication.episode else { continue }
            episode.extras = episode.extras.map(ForeignFeed.checked(extras:))
            episode.webPage = episode.webPage.map { webLink($0) ?? "" }
            listing.items[index].publication.episode = episode
        }
        return listing
    }

    private static func withWebLinks(_ channel: Channel) -> Channel {
        var channel = channel
        (channel.webPage, channel.movedTo) = (channel.webPage.flatMap(webLink), channel.movedTo.flatMap(webLink))
        return channel
    }

    private static func webLink(_ text: String) -> String? {
        ["http://", "https://"].contains(where: text.lowercased().hasPrefix) && text.isPrintable ? text : nil
    }
}

extension Visit {
    /// Only for routes whose path begins with an account.
    var shelf: any Shelf { shelf(named: request.segments[0], of: member) }

    func shelf(named name: String, of member: MemberShelf?) -> any Shelf {
        if let member { return CheckedShelf(member: member, site: site) }
        return OwnShelf(name: name, site: site, records: records, request: request)
    }

    /// A page of the shelf that is the same for all browsers with the same language, and for all other programs.
    func respond(caching name: String, _ make: () async throws -> Page) async throws -> WebResponse {
        try await site.cache.response(
            for: "\(shelf.cacheKey) \(language.tag) \(request.head.acceptsHTML) \(name)", version: shelf.version
        ) {
            try await make().response(.ok, at: site.settings)
        }
    }

    /// Answers by a member's index, or sends the reader to that member.
    func respond(by member: MemberShelf, at route: Route) async throws -> WebResponse {
        func redirect(to url: String) -> WebResponse {
            let target = url + request.head.pathText + (request.head.queryText.map { "?" + $0 } ?? "")
            return WebResponse(
                .found,
                fields: [("Location", target), ("Cache-Control", "no-store"), ("Access-Control-Allow-Origin", "*")])
        }
        if let url = try await member.publishersURL(isMissing: false) { return redirect(to: url) }
        // Only the publisher knows all checksums.
        if form.has("format"), let url = await member.answeringURL() { return redirect(to: url) }
        do {
            return try await route.respond(self)
        } catch let error as HTTPError where error.status == .notFound {
            guard let url = try await member.publishersURL(isMissing: true) else { throw error }
            return redirect(to: url)
        }
    }
}
