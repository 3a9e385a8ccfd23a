import Catalogue
import Edge
import Indexes
import Library
import Membership
import NodeSettings
import Overlay
import Primitives
import Routing
import Storage
import Synchronization
import Transport
import Workers

/// Reaches other nodes for the readers of their names.
final class MemberFiles: NameHost {
    /// No source can have this name.
    static let cacheName = "_names"
    /// Playlists, style sheets and modules up to this length are fetched, so that they can be sent at their paths.
    private static let lengthLimit = ByteCount.megabytes(4)
    /// For how long a publisher's answer or silence counts.
    private static let probeLifetime = Duration.seconds(5)

    private let context: IndexContext
    private let routing: Edge.RoutingTable
    private let peers: PeerRequestService
    private let cache: PieceCache
    private let probes = Mutex<[NodeID: (answers: Task<Bool, Never>, at: ContinuousClock.Instant)]>([:])

    init(_ context: IndexContext, routing: Edge.RoutingTable, peers: PeerRequestService) {
        (self.context, self.routing, self.peers) = (context, routing, peers)
        cache = PieceCache(Self.cacheName, in: context.folder, limit: .megabytes(32))
    }

    func url(ofAnswering publisher: NodeID) async -> String? {
        guard let card = context.statementVerifier.card(of: publisher) else { return nil }
        let url = routing.url(of: publisher, isSecure: true) ?? card.url
        // The reader would come back here.
        guard NodeURL(url)?.authority.host.lowercased() != context.host else { return nil }
        let answers = probes.withLock { probes in
            if let last = probes[publisher], .now - last.at < Self.probeLifetime { return last.answers }
            let task = Task { await probe(card) }
            probes[publisher] = (task, .now)
            return task
        }
        return await answers.value ? url : nil
    }

    private func probe(_ card: ContactCard) async -> Bool {
        guard await context.inbox.ask({ $0.membership[card.nodeID]?.isPresent }) == true else { return false }
        guard await context.client.isProven(card.nodeID, at: card.url) else { return false }
        let result = await context.client.ask(VaultRequest.blocks([]), of: card, within: .seconds(2))
        return (try? result.get()) != nil || [.failure(.untried), .failure(.refused(status: 429))].contains(result)
    }

    func borrowed(_ id: FileID, called name: String) async -> (content: PathFile.Content, body: any FileBody)? {
        if routing.file(id) == nil, routing.absence(of: id) == nil { _ = await peers.resolve(id) }
        guard let file = routing.file(id), file.own != .complete, file.permittedServers == .network,
            file.length > .zero, file.length <= Self.lengthLimit
        else { return nil }
        var body = CachedFile(id, length: file.length, in: cache, hashes: nil) { [self] take in
            let bytes = try await download(file)
            try await take { range, sink in
                _ = bytes[Int(range.lowerBound)..<Int(range.upperBound)].withUnsafeBytes(sink)
            }
        }
        body.isWhole = { true }
        let here = RoutingFile(
            id: id, length: file.length, name: name, mediaType: file.mediaType, publisher: file.publisher,
            permittedServers: .network, holders: [], own: .complete, sha256: file.sha256)
        return (.unposted(here), body)
    }

    /// Several holders are asked at once, since one of them may just have died.
    private func download(_ file: RoutingFile) async throws -> [UInt8] {
        let holders = file.holders.filter { $0.isComplete && $0.id != context.own }.map(\.id)
        let cards = await context.inbox.ask { overlay in
            holders.compactMap { overlay.membership[$0] }.filter(\.isPresent).prefix(3).map(\.card.value)
        }
        let bytes = await PeerQueries.first(of: cards ?? [], within: .seconds(20)) {
            [client = context.client] card -> [UInt8]? in
            let received = Mutex<[UInt8]>([])
            _ = await client.fetch(file.id, bytes: 0..<file.length.bytes, of: file.length, from: card) { part in
                received.withLock { $0 += part }
                return true
            }
            var (hasher, bytes) = (FileHasher(), received.withLock(\.self))
            bytes.withUnsafeBytes { hasher.update($0) }
            if hasher.finish().fileID != file.id { bytes = [] }
            return bytes.isEmpty ? nil : bytes
        }
        guard let bytes else { throw FetchFailure.unavailable(status: 503) }
        return bytes
    }
}
