import Allowance
import Buckets
import Catalogue
import Foundation
import Library
import Membership
import NodeSettings
import Operations
import Overlay
import Primitives
import Storage
import Transport
import Workers

/// Lets the library's sources reach their origins, and the members that have the same bucket.
struct OriginAccess: OriginHost {
    /// What one sibling asks of another.
    private struct ObjectRequest: Codable {
        let url: String
        let object: OriginFile
        /// False if only cached pieces are wanted.
        let mayFetch: Bool
    }

    let siblings: Siblings
    private let context: BucketContext
    private let localSites = LocalSites()

    init(_ context: BucketContext) { (self.context, siblings) = (context, Siblings(context)) }

    var sources: [String: Source] { context.settings.sources }
    var folder: PieceFolder { context.folder }
    var dataDirectory: String { context.settings.current.data }
    var siteSecret: String { context.siteSecret }
    var ownAddress: IPAddress? {
        let all = AdvertisedAddresses.interfaceAddresses().filter { $0.isIPv4 && !$0.isLoopback }
        return all.first { !$0.isPrivate } ?? all.first
    }

    func bucket(_ settings: BucketSettings) -> Bucket { context.bucket(settings) }

    func download(
        _ request: HTTPClientRequest, accepting: @escaping @Sendable (AnswerHead) -> Bool, into sink: @escaping ByteSink
    )
        async throws(HTTPClientError) -> HTTPClientResponse
    {
        var failure = HTTPClientError.unreachable
        for request in await localSites.asStranger(request) {
            // A site on this machine needs to know which files are small, even when the allowance is used up.
            let isFree = request.localAddress != nil && (request.method == "HEAD" || request.range == 0..<1)
            do {
                return try await context.client.download(
                    request, paying: isFree ? nil : context.affordable(.serving), accepting: accepting, into: sink)
            } catch {
                guard error == .unreachable else { throw error }
                failure = error
            }
        }
        throw failure
    }

    func postedFile(withVersion version: FileID) -> FileID? { context.remote.file(withVersion: version) }
    func hashes(of file: FileID) -> @Sendable () throws -> [Bytes32] { context.hashes(of: file) }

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

    func siblings(of source: String) -> [String] { siblings.cards(for: source).map(\.name).sorted() }

    /// What a sibling has asked for, unless it is none.
    func object(_ name: [UInt8], for member: NodeID) -> (object: SourceObject, mayFetch: Bool)? {
        guard let request = try? JSONDecoder().decode(ObjectRequest.self, from: Data(name)),
            (.zero...PieceGeometry.lengthLimit).contains(request.object.length),
            !request.object.key.utf8.split(separator: UInt8(ascii: "/")).contains(where: {
                $0.first == UInt8(ascii: ".")
            }),
            let source = sources.filter({ $1.bucket?.url == request.url && siblings.has($0, member) }).keys.min()
        else { return nil }
        return (SourceObject(request.object, of: source), request.mayFetch)
    }

    func fetchFromSiblings(_ found: SourceObject, _ take: (ByteReader) async throws -> Void) async -> Bool {
        guard let url = sources[found.source]?.bucket?.url else { return false }
        for (card, mayFetch) in siblings.ranked(for: found.object.version, of: found.source) {
            do {
                try await take {
                    try await read(
                        ObjectRequest(url: url, object: found.object, mayFetch: mayFetch), $0, from: card, into: $1)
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
