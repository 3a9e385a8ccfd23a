import Buckets
import Catalogue
import Dispatch
import Edge
import Foundation
import Membership
import Operations
import Overlay
import Primitives
import Storage
import Synchronization
import Transport
import Website

/// The sources that are buckets, each with its cache. Pieces come from siblings if they can, and else from the bucket.
final class BucketSources: BucketSourceHost {
    /// What one sibling asks of another.
    private struct ObjectRequest: Codable {
        let url: String
        let object: BucketObject
        /// False if only cached pieces are wanted.
        let mayFetch: Bool
    }

    /// How long wrong bytes are mentioned.
    private static let memory = Duration.seconds(3600)

    let siblings: Siblings
    private let context: BucketContext
    private let open = Mutex<[String: (bucket: Bucket, cache: PieceCache)]>([:])
    private let configuring = DispatchQueue(label: "potluck.buckets")
    /// The last object of which a bucket has returned wrong bytes.
    private let wrong = Mutex<(object: SourceObject, at: ContinuousClock.Instant)?>(nil)

    init(_ context: BucketContext) {
        (self.context, siblings) = (context, Siblings(context))
        apply()
    }

    var buckets: [String: Bucket] { open.withLock { $0.mapValues(\.bucket) } }

    var caches: [PieceCache] { open.withLock { $0.values.map(\.cache) } }

    var problem: String? {
        guard let (found, time) = wrong.withLock({ $0 }), .now - time < Self.memory,
            let url = buckets[found.source]?.settings.url
        else { return nil }
        return
            "The bucket \(url) has returned wrong bytes of “\(found.object.key.excerpt)”; check its server, and upload the file again."
    }

    func followSettings() async {
        if buckets.mapValues(\.settings) != wanted { await configuring.perform { self.apply() } }
    }

    private var wanted: [String: BucketSettings] { context.settings.current.sources.compactMapValues(\.bucket) }

    private func apply() {
        let wanted = wanted
        var new = open.withLock { $0.filter { wanted[$0.key] != nil } }
        for (name, settings) in wanted where new[name]?.bucket.settings != settings {
            new[name] = (
                context.bucket(settings),
                new[name]?.cache ?? PieceCache(name, in: context.folder, limit: settings.cache)
            )
            new[name]?.cache.setLimit(settings.cache)
        }
        open.withLock { $0 = new }
        context.folder.removeCaches(except: new.keys + [OwnStore.cacheName])
    }

    func bucket(of source: String) async throws -> Bucket {
        await followSettings()
        return try self[source].bucket
    }

    private subscript(source: String) -> (bucket: Bucket, cache: PieceCache) {
        get throws {
            guard let found = open.withLock({ $0[source] }) else {
                throw HTTPError(.notFound, "This source has been removed.")
            }
            return found
        }
    }

    func siblings(of source: String) -> [String] { siblings.cards(for: source).map(\.name).sorted() }

    func content(of found: SourceObject) throws -> any RemoteFile { try file(found, version: found.object.version) }

    func forget(_ version: FileID, of source: String) { try? self[source].cache.remove(version) }

    func hash(_ found: SourceObject, pace: @Sendable (Int64) async throws -> Void) async throws -> IngestedFile {
        var check = try await TagCheck(found.object, in: self[found.source].bucket)
        var offset: Int64 = 0
        let hashed = try await IngestedFile(hashing: file(found, version: found.object.version)) {
            check?.update($0)
            offset += Int64($0.count)
            if offset < found.object.length.bytes { try await pace(offset) }
        }
        guard try await check?.isContradicted() == true else {
            wrong.withLock { if $0?.object.object.key == found.object.key { $0 = nil } }
            return hashed
        }
        forget(found.object.version, of: found.source)
        wrong.withLock { $0 = (found, .now) }
        throw DamagedPiece(0)
    }

    /// - Parameter mayFetch: false if it has only what is cached.
    func file(_ found: SourceObject, version: FileID, postedAs id: FileID? = nil, mayFetch: Bool = true) throws
        -> CachedFile
    {
        let ((bucket, cache), id) = (try self[found.source], id ?? context.remote.file(withVersion: version))
        var file = CachedFile(version, length: found.object.length, in: cache, hashes: id.map(context.hashes)) {
            [self] take in
            if mayFetch, await fetchFromSiblings(found, in: bucket, take) { return }
            do {
                try await take(bucket.reader(of: found.object))
            } catch is DamagedPiece {
                wrong.withLock { $0 = (found, .now) }
                do {
                    try await take(bucket.reader(of: found.object))
                } catch let error as DamagedPiece where context.remote.file(withVersion: version) == nil {
                    // The first bytes may have been the wrong ones.
                    cache.remove(version)
                    throw error
                }
            } catch let error as BucketError where error.kind == .missing {
                if let id, context.remote.file(withVersion: version) == id { await lose(id) }
                throw error
            }
        }
        file.isFailing = !mayFetch || id != nil && bucket.isDown && siblings.cards(for: found.source).isEmpty
        file.isFree = bucket.settings.isFree
        return file
    }

    /// Ends a file whose object is gone. If it is held for another member, it is fetched like any copy.
    func lose(_ file: FileID) async {
        guard let isOwn = await context.inbox.ask({ $0.catalogue.isPosted(here: file) }),
            case .source = context.remote[file]
        else { return }
        guard !isOwn else { return context.fileStore.sourceChanged(file) }
        context.remote.set(nil, of: file)
        context.inbox.post(.file(.damaged(file)))
    }

    // MARK: Siblings

    func object(_ name: [UInt8], for member: NodeID) -> (any UnpostedFile)? {
        guard let request = try? JSONDecoder().decode(ObjectRequest.self, from: Data(name)),
            (.zero...PieceGeometry.lengthLimit).contains(request.object.length),
            !request.object.key.utf8.split(separator: UInt8(ascii: "/")).contains(where: {
                $0.first == UInt8(ascii: ".")
            }),
            let source = buckets.filter({ $1.settings.url == request.url && siblings.has($0, member) }).keys.min()
        else { return nil }
        let found = SourceObject(request.object, of: source)
        return try? found.forSibling(
            file(found, version: found.object.version, mayFetch: request.mayFetch), from: context.own)
    }

    private func fetchFromSiblings(_ found: SourceObject, in bucket: Bucket, _ take: (ByteReader) async throws -> Void)
        async -> Bool
    {
        // A sibling may have cached the wrong bytes.
        guard wrong.withLock({ $0?.object != found }) else { return false }
        for (card, mayFetch) in siblings.ranked(for: found.object.version, of: found.source) {
            do {
                try await take {
                    try await self.read(
                        ObjectRequest(url: bucket.settings.url, object: found.object, mayFetch: mayFetch), $0,
                        from: card, into: $1)
                }
                return true
            } catch FetchFailure.unavailable {
                continue
            } catch {
                siblings.noteFailure(of: card.nodeID)
            }
        }
        return false
    }

    private func read(
        _ request: ObjectRequest, _ bytes: Range<Int64>, from card: ContactCard, into sink: @escaping ByteSink
    ) async throws {
        let (name, object) = (Array(try JSONEncoder().encode(request)), request.object)
        try await context.client.fetch(
            object.version, bytes: bytes, of: object.length, from: card, object: name, into: sink
        ).get()
    }
}
