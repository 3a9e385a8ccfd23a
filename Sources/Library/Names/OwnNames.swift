import Catalogue
import Edge
import Foundation
public import Indexes
import Operations
public import Primitives
import Storage

/// What this node's index of names is made from. See Sources/Design/Recovery.md#indexes.
public struct OwnNames: Sendable {
    fileprivate let records: Records
    fileprivate let snapshot: NodeSnapshot
    fileprivate let mirrors: [MirrorSettings]
    fileprivate let trees: TreeReader
    /// The files of each source that other nodes can serve, by their paths.
    fileprivate let sources: [String: [(path: String, record: SourceRecord)]]
    fileprivate let isDenied: @Sendable (FileID) -> Bool
    fileprivate let appeal: Appeal?
    fileprivate let fleeting: Set<FileID>

    /// The accounts and sources that have something for readers, and those of `earlier` whose feeds people may still follow.
    public func names(after earlier: some Sequence<String>) -> Set<String> {
        let kept = earlier.filter { records.accounts[$0] != nil || records.registration.retiredNames.contains($0) }
        let publishing = records.accounts.all.map(\.name).filter { name in
            records.trees[name]?.paths ?? 0 > 0 || records.index.byAccount[name]?.contains(where: \.isListed) == true
        }
        return Set((publishing + sources.keys + kept.sorted()).uniqued.prefix(OwnerEntry.limit))
    }

    /// Waits for the disk.
    /// - Parameter since: for each of `names`, when it was first in the index.
    /// - Returns: a digest of all that readers can notice, which holds until the process ends.
    @discardableResult
    public func write(since: [String: WallTime], into builder: inout IndexBuilder) throws -> Int {
        var hasher = Hasher()
        let names = since.keys.sorted()
        let accounts = names.filter { records.accounts[$0] != nil && sources[$0] == nil }
        var owners = since.mapValues(OwnerEntry.init)
        let encoder = JSONEncoder()
        encoder.outputFormatting = [.sortedKeys, .withoutEscapingSlashes]
        func add(_ value: [UInt8], at key: [UInt8]) throws {
            try builder.add(value, at: key)
            for bytes in [key, value] { bytes.withUnsafeBytes { hasher.combine(bytes: $0) } }
        }
        func add(_ entries: [(key: [UInt8], value: [UInt8])]) throws {
            for (key, value) in entries.sorted(by: { $0.key.lexicographicallyPrecedes($1.key) }) {
                try add(value, at: key)
            }
        }
        try add(
            records.channels.all.filter {
                since[$0.account] != nil && sources[$0.account] == nil && records.isShown($0)
            }.map {
                (NameKey.channel.of($0.account, $0.collection ?? ""), Array(try encoder.encode(entry(of: $0))))
            })
        var plainLinks: [FileID: String] = [:]
        for channel in accounts.compactMap({ records.channels[$0] }) {
            let items = records.listed(by: channel.account, snapshot).compactMap { publication in
                records.item(of: publication, snapshot).flatMap { ItemEntry($0) }.map { (publication.id, $0) }
            }
            try add(items.map { (NameKey.item.of(channel.account, $0), Array(try encoder.encode($1))) })
            for (_, item) in items where !item.link.namesOwner { plainLinks[item.link.file] = channel.account }
        }
        try add(plainLinks.map { (NameKey.file.of("\($0)"), Array($1.utf8)) })
        let shared = Dictionary(
            grouping: mirrors.compactMap(\.forMembers).filter { since[$0.owner] != nil }, by: \.owner)
        try add(shared.map { (NameKey.mirrors.of($0), Array(try encoder.encode($1))) })
        try add(
            records.index.byName.filter { since[$0.key.account] != nil && sources[$0.key.account] == nil }.map {
                (NameKey.stableName.of($0.account, $0.name), entry(of: $1).wireBytes)
            })
        var versions: [String: Int] = [:]
        for name in names {
            owners[name]?.isSource = sources[name] != nil
            owners[name]?.hasPublications = records.index.byAccount[name] != nil
            if let files = sources[name] {
                try add(files.map { (NameKey.path.of(name, $0.path), PathEntry([content(of: $0.record)]).wireBytes) })
                continue
            }
            let version = try trees.visitPaths(of: name) { files in
                guard !files.contains(where: { $0.claim.isRestricted || $0.file.file.isPrivate }) else {
                    return { owners[name]?.hasUnlisted = true }()
                }
                guard !fleeting.contains(files[0].file.file) else {
                    owners[name]?.hasUnlisted = true
                    return try add(PathEntry([]).wireBytes, at: NameKey.path.of(name, files[0].file.path))
                }
                let kept = files.dropFirst().filter { snapshot.posting(here: $0.file.file)?.staysAtPublisher != true }
                try add(
                    PathEntry(([files[0]] + kept).lazy.map(content)).wireBytes,
                    at: NameKey.path.of(name, files[0].file.path))
            }
            versions[name] = version
        }
        for name in names { hasher.combine([NameKey.owner.of(name), owners[name]?.wireBytes]) }
        let digest = hasher.finalize()
        for (name, version) in versions { owners[name]?.treeVersion = version }
        try add(owners.map { (NameKey.owner.of($0), $1.wireBytes) })
        return digest
    }

    private func entry(of channel: Channel) -> ChannelEntry {
        var entry = ChannelEntry(
            channel: channel, cover: LinkEntry(records.imageLink(channel.image, snapshot)),
            offersTorrents: channel.offersTorrents == true && snapshot.facts.offersTorrents)
        if channel.collection == nil { entry.appeal = appeal?.checked(for: channel.account) }
        (entry.channel.image, entry.channel.attachments) = (nil, nil)
        (entry.channel.held, entry.channel.isEditedSinceHeld, entry.channel.exposedHost) = (nil, nil, nil)
        return entry
    }

    private func entry(of publication: Publication) -> NamedEntry {
        let file = publication.isWithdrawn ? nil : publication.file
        var entry = NamedEntry(NamedContent(file, isBlocked: isDenied(publication.file)))
        guard entry.content.file != nil else { return entry }
        (entry.name, entry.content.namesOwner) = (publication.name, publication.namesAccount == true)
        (entry.content.modified, entry.content.expires) = (
            publication.postedAt.milliseconds / 1000, publication.expires
        )
        entry.isReturned =
            records.namedFile(publication).since(ifPostedAt: snapshot.posting(here: publication.file)?.postedAt) != nil
        return entry
    }

    private func content(of path: (file: TreeFile, claim: PathClaim)) -> NamedContent {
        var content = NamedContent(path.claim.isWithdrawn ? nil : path.file.file, isBlocked: isDenied(path.file.file))
        (content.versions, content.keptUntil) = (path.file.versions, path.file.keptUntil)
        guard content.file != nil else { return content }
        (content.length, content.modified) = (path.file.length, path.file.modified)
        (content.namesOwner, content.expires) = (path.claim.namesOwner, path.claim.expires)
        return content
    }

    private func content(of record: SourceRecord) -> NamedContent {
        var content = NamedContent(record.file, isBlocked: isDenied(record.file))
        (content.length, content.modified) = (record.length, record.modified)
        return content
    }
}

extension Library {
    public func ownNames() async throws -> OwnNames {
        var files = sources.settings.mapValues { _ in [(path: String, record: SourceRecord)]() }
        // Other nodes cannot check who embeds a file, or what its origin allows.
        for paths in sources.all where paths.pieces.source.embed == nil && files[paths.name] != nil {
            let shared = await paths.records.filter {
                ($1.wantsCopies != false || isMirrored(PercentEncoding.decode($0) ?? $0)) && $1.allowsStale != false
                    && !$0.contains("?") && $1.expires == nil
            }
            let byPath = shared.sorted { $0.key < $1.key }.map { (TreePath.composed(SourcePaths.segments(of: $0)), $1) }
            files[paths.name] = Dictionary(byPath) { first, _ in first }.filter { $0.key.utf8.count <= TreePath.limit }
                .map { ($0, $1) }
        }
        return try await OwnNames(
            records: records, snapshot: node.current(), mirrors: mirrors, trees: trees.spareReader(), sources: files,
            isDenied: isDenied, appeal: appeal, fleeting: reconciler.fleeting.all)
    }

    /// The posted files that a source can give again.
    public func filesOfSources() async -> Set<FileID> {
        var files: Set<FileID> = []
        for paths in sources.all { await files.formUnion(paths.records.values.lazy.map(\.file)) }
        return files
    }
}

extension [String] {
    fileprivate var uniqued: [String] {
        var seen: Set<String> = []
        return filter { seen.insert($0).inserted }
    }
}
