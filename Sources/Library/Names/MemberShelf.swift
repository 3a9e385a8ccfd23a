import Catalogue
public import Edge
import Foundation
import Indexes
public import Operations
public import Primitives
import Routing
public import Storage

/// An account or a source of another node, as its index has it. Nothing in it is trusted.
public struct MemberShelf: Sendable {
    public let name: String
    public let publisher: NodeID
    /// Grows with each change.
    public let version: Int
    let owner: OwnerEntry
    let isDenied: Bool
    public let site: String
    let store: IndexStore
    let node: any NameHost
    let library: Library

    public var hasPublications: Bool { owner.hasPublications }

    /// Only the publisher of a source knows whether a file has changed, so it gets all readers while it answers.
    /// - Parameter isMissing: whether the index lacks the path.
    /// - Returns: the URL to which a reader has to be sent.
    public func publishersURL(isMissing: Bool) async throws -> String? {
        guard !isDenied else { throw HTTPError(GoneReason.denied) }
        guard owner.isSource || isMissing && owner.hasUnlisted else { return nil }
        let url = await node.url(ofAnswering: publisher)
        guard url == nil, isMissing, owner.isSource else { return url }
        throw Self.silence
    }

    /// The publisher's URL, if it answers.
    public func answeringURL() async -> String? { await node.url(ofAnswering: publisher) }

    private static let silence = HTTPError(
        .unavailable, "The publisher of this file does not answer now.", pause: .seconds(30))

    // MARK: Files

    /// Like `Library.file(inTreeAt:)`.
    func file(at request: PathRequest) async throws -> PathFile? {
        guard try await publishersURL(isMissing: false) == nil else { return nil }
        let (path, now) = (TreePath.composed(request.segments.dropFirst()), library.now())
        if let named = try await named(path) {
            guard PathFile.isBound(path), (try? usable(named.content)) != nil else { return nil }
            return try await file(named.content, at: request)
        }
        let (value, current) = try await library.names.entry(.path, path, in: self)
        let files = try value.map { bytes in try checked { try PathEntry(wireBytes: bytes).files } } ?? []
        if value != nil, files.isEmpty, await node.url(ofAnswering: publisher) == nil { throw Self.silence }
        guard let latest = files.first, latest.keptUntil > now else { return nil }
        let version = library.trees.version(for: request, current: current, at: now)
        let content = files.first { $0.versions.contains(version) && $0.keptUntil > now } ?? latest
        var file = try await file(content, at: request)
        if !owner.isSource { file.tag = content.file }
        return file
    }

    private func file(_ content: NamedContent, at request: PathRequest) async throws -> PathFile {
        let (id, last) = (try usable(content), request.segments[request.segments.count - 1])
        let borrowed = PathFile.isBound(last) ? await node.borrowed(id, called: last) : nil
        var file = PathFile(borrowed?.content ?? .posted(id), modified: content.modified)
        (file.body, file.mayLeavePath, file.isOfMember) = (borrowed?.body, borrowed == nil, true)
        file.ownerInLinks = content.namesOwner ? name : nil
        return file
    }

    private func usable(_ content: NamedContent) throws(HTTPError) -> FileID {
        switch content.file(at: library.now()) {
        case .failure(let gone): throw HTTPError(gone.reason)
        case .success(let file) where library.isDenied(file): throw HTTPError(GoneReason.blocked)
        case .success(let file): return file
        }
    }

    private func named(_ path: String) async throws -> NamedEntry? {
        try await library.names.entry(.stableName, path, in: self).value.map { bytes in
            try checked { try NamedEntry(wireBytes: bytes) }
        }
    }

    /// The path of the link that a stable name stands for; nil if there is no such name.
    public func target(of stableName: String) async throws -> Result<String, HTTPError>? {
        guard let entry = try await named(stableName) else { return nil }
        return Result { () throws(HTTPError) in
            var link = FileLink(node: "", file: try usable(entry.content), name: entry.name)
            link.account = entry.content.namesOwner ? name : nil
            return link.path(since: entry.isReturned ? entry.content.modified : nil)
        }
    }

    /// Those that lead to a file now.
    public func stableNames() async throws -> Set<String> {
        try await read(atMost: NetworkNames.readLimits.page) { index, _ in
            let names = try all(.stableName, in: index, limit: Publication.limit + Publication.withdrawnLimit) {
                (try? usable(NamedEntry(wireBytes: $1).content)) == nil ? nil : $0
            }
            return Set(names.compactMap(\.self))
        }
    }

    // MARK: Pages

    /// Like `TreeReader.entries`. A source has none, since the index lacks most of its files.
    public func entries(in folder: String, limit: Int) async throws -> [FolderEntry] {
        guard !owner.isSource, folder.utf8.count <= TreePath.limit else { return [] }
        let prefix = NameKey.path.of(name, folder.isEmpty ? "" : folder + "/")
        let entries = try await read(atMost: NetworkNames.readLimits.page) { index, _ in
            var entries: [FolderEntry] = []
            try index.scan(from: prefix) { key, value in
                guard key.starts(with: prefix), entries.count < limit else { return .stop }
                let latest = try PathEntry(wireBytes: value).files.first
                let file = latest.flatMap { $0.versions.upperBound == .max ? try? usable($0) : nil }
                guard latest == nil || file != nil else { return .next }
                let first = key.dropFirst(prefix.count).prefix { $0 != UInt8(ascii: "/") }
                let (name, isFile) = (String(decoding: first, as: UTF8.self), first.endIndex == key.endIndex)
                entries.append(
                    isFile
                        ? FolderEntry(
                            name: name, length: latest?.length ?? .zero, file: file, modified: latest?.modified)
                        : FolderEntry(name: name, length: nil))
                // "0" follows the slash.
                return isFile ? .next : .skip(to: prefix + first + [UInt8(ascii: "0")])
            }
            return entries
        }
        // The reader is then sent to the publisher, which knows all files.
        if entries.contains(where: { $0.length != nil && $0.file == nil }),
            await node.url(ofAnswering: publisher) != nil
        {
            throw HTTPError.notFound
        }
        return entries
    }

    public func channel(_ collection: String?) async throws -> Channel? {
        try await library.names.entry(.channel, collection ?? "", in: self).value.map { bytes in
            try checked { try channel(bytes, collection ?? "").channel }
        }
    }

    public func appeal() async throws -> Appeal? {
        try await library.names.entry(.channel, "", in: self).value.flatMap { bytes in
            try checked { try channel(bytes, "").appeal?.checked(for: name) }
        }
    }

    /// Ordered by title.
    public func collections() async throws -> [Channel] {
        try await read(atMost: NetworkNames.readLimits.page) { index, _ in
            try all(.channel, in: index, limit: Channel.collectionLimit + 1) { try channel($1, $0).channel }
        }.filter { $0.collection != nil }.sorted { ($0.title, $0.key) < ($1.title, $1.key) }
    }

    /// It may have items that have expired or are denied; `isOffered` tells. Its `extras` are not checked.
    public func listing(of channel: Channel) async throws -> Listing {
        let (entry, items) = try await read(atMost: NetworkNames.readLimits.page) { index, _ in
            let collection = channel.collection ?? ""
            guard let bytes = try index.value(at: NameKey.channel.of(name, collection)) else {
                throw HTTPError.notFound
            }
            let items = try all(.item, in: index, limit: Publication.limit) {
                try JSONDecoder().decode(ItemEntry.self, from: Data($1)).item($0, of: name, at: site)
            }
            return (try self.channel(bytes, collection), items)
        }
        func order(_ item: Listing.Item) -> (WallTime, WallTime, String) {
            (item.publication.shownDate, item.publication.postedAt, item.publication.id)
        }
        let collections = channel.collection == nil ? try await collections() : []
        let isShown = channel.shows(beside: collections)
        return Listing(
            channel: entry.channel, collections: collections,
            cover: entry.cover?.link(at: site, of: name), site: site, offersTorrents: entry.offersTorrents,
            items: items.filter { isShown($0.publication) }
                .sorted { order($0) > order($1) })
    }

    public func isOffered(_ item: Listing.Item) -> Bool {
        item.publication.endsAt ?? .latest > library.now() && !library.isDenied(item.link.file)
    }

    private func channel(_ bytes: [UInt8], _ collection: String) throws -> ChannelEntry {
        var entry = try JSONDecoder().decode(ChannelEntry.self, from: Data(bytes))
        guard collection.isEmpty || Slug.of(collection, limit: 100) == collection else {
            throw WireError.malformed("a collection's name that links cannot have")
        }
        (entry.channel.account, entry.channel.collection) = (name, collection.isEmpty ? nil : collection)
        entry.channel.category = String(entry.channel.category.unicodeScalars.prefix(200))
        return entry
    }

    // MARK: -

    private func all<Value>(
        _ kind: NameKey, in index: IndexReader, limit: Int, _ make: (String, [UInt8]) throws -> Value
    )
        throws -> [Value]
    {
        var values: [Value] = []
        let prefix = kind.of(name)
        try index.scan(from: prefix) { key, value in
            guard key.starts(with: prefix), values.count < limit else { return .stop }
            values.append(try make(String(decoding: key.dropFirst(prefix.count), as: UTF8.self), value))
            return .next
        }
        return values
    }

    func read<Value: Sendable>(
        atMost limit: ByteCount, _ body: @escaping @Sendable (IndexReader, IndexPointer) throws -> Value
    )
        async throws -> Value
    {
        let value = try await store.perform { store in
            try checked { try store.read(IndexPointer.Key(.names, of: publisher), atMost: limit, body) }
        }
        guard let value else { throw HTTPError.notFound }
        return value
    }

    private func checked<Value>(_ body: () throws -> Value) throws(HTTPError) -> Value {
        do { return try body() } catch {
            throw error as? HTTPError ?? HTTPError(.badGateway, "This node cannot read what the publisher has told it.")
        }
    }
}

extension Library {
    /// Nil unless the request is for the network's name, and a member has this account or source there.
    public func shelf(named segment: String, at head: HTTPRequestHead) -> MemberShelf? {
        guard names.isNetworkName(head.hostName), let shelf = names.shelf(named: segment.lowercased(), in: self) else {
            return nil
        }
        return sharesBucket(ofSource: shelf.name) ? nil : shelf
    }

    /// The member's account that may list a file.
    /// - Parameter account: the one that the file's link names.
    public func shelf(listing file: FileID, of publisher: NodeID, by account: String?, at head: HTTPRequestHead) async
        -> MemberShelf?
    {
        guard publisher != own, !file.isPrivate, names.isNetworkName(head.hostName) else { return nil }
        let name = if let account { account } else { await names.account(listing: file, at: publisher) }
        return name.flatMap { shelf(named: $0, at: head) }.flatMap {
            $0.publisher == publisher && !$0.isDenied ? $0 : nil
        }
    }

    /// Nodes that have the same bucket as a source all answer for it themselves.
    public func sharesBucket(ofSource name: String) -> Bool {
        sources.settings[name]?.s3 != nil && !sources.siblings(of: name).isEmpty
    }

    public func isOfMember(_ segment: String, at head: HTTPRequestHead) -> Bool {
        shelf(named: segment, at: head) != nil
    }

    public func networkURL(ofName name: String, of publisher: NodeID) -> String? {
        names.url(ofName: name, of: publisher)
    }
}

extension FileLink {
    /// The path to which a stable name redirects. See `NamedFile.since`.
    public func path(since second: Int64?) -> String {
        path + (second.map { (account == nil ? "?" : "&") + "since=\($0)" } ?? "")
    }
}

extension Records {
    public func namedFile(_ publication: Publication) -> NamedFile {
        // A tree may have had the name, until just before the publication's own file has arrived.
        let inTree = trees[publication.account].map { _ in publication.postedAt + .seconds(-1) }
        return NamedFile(
            publication.file, name: publication.name, account: publication.accountInLinks,
            namedAt: publication.postedAt,
            earlierNaming: publication.stableName.flatMap {
                [inTree, index.earlierNamings[$0]].compactMap(\.self).max()
            })
    }
}
