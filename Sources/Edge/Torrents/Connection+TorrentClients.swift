import Allowance
import NIOCore
import Primitives
import Routing
import Synchronization
import Torrent
import Transport

// What torrent clients ask over HTTP: the tracker and web seeds.
extension Connection {
    /// The most nodes that a reader is told of. Each further one would send some pieces once more.
    private static let seedLimit = 3
    private static let trackerHeadLength = 256
    /// An answer counts so many more times against its client that no address can use up the tracker's budget.
    private static let trackerWeight: Int64 = 7
    /// A web seed's client that cannot be served waits this long at a time, and ten minutes in all.
    private static let holdingPause = Duration.seconds(2)
    private static let holdingLimit = 300

    func answerAnnouncement(of id: FileID, name: [UInt8]) {
        noteProxy()
        let link = RequestedLink(id, name: name)
        guard let source = services.torrents, source.isOn, let file = services.routing.file(link.file),
            let torrent = TorrentName(file.id, inLink: name, postedAs: file.name),
            let request = TrackerRequest(head.decodedQueryValue)
        else { return refuseAnnouncement() }
        let (holders, known) = (
            documents(of: Resource(file, at: link, head, shared)).holders(isSecure: false),
            source.info(withHash: request.infoHash)
        )
        let isKnown = known.flatMap { TorrentName($0.file, $0.name.utf8, kind: $0.kind) } == torrent

        ask {
            await source.holders(of: torrent, among: request.needsSeeds || !isKnown ? holders.all : [])
        } then: { connection, answers in
            let ready = answers.filter { $0.status.hashes?.short.contains(request.infoHash) == true }
            guard isKnown || !ready.isEmpty else { return connection.refuseAnnouncement() }
            let (client, now) = (connection.client, connection.services.now())
            let seeds = ready.filter { holders.paying.map(\.id).contains($0.node) }.compactMap { $0.seed(for: client) }
            let body = connection.shared.torrentTracker.withLock {
                $0.answer(
                    request, for: torrent, from: client, household: client.household,
                    seeds: Array(seeds.prefix(Self.seedLimit)), at: now)
            }
            connection.respond(asTracker: body)
        }
    }

    private func refuseAnnouncement() {
        respond(asTracker: TorrentTracker.refusal("This node does not track this torrent now."))
    }

    private func respond(asTracker body: [UInt8]) {
        let size = ByteCount(usage?.costAround ?? 0) + ByteCount(body.count + Self.trackerHeadLength)
        // The client then asks the next tracker.
        guard gate.admitAnswer(size * Self.trackerWeight, .answer, of: services.allowance.usage),
            services.allowance.admits(size, for: .torrentTracker, at: services.now())
        else {
            return leaveUnanswered()
        }
        respond(.ok, contentType: "text/plain", body: body) { $0.write(field: "Cache-Control: ", "no-store") }
    }

    /// The path of the requested file's torrent, if a reader seeds it.
    var seededTorrent: String? {
        guard case .file(let id, let name)? = try? head.target(), let file = services.routing.file(id) else {
            return nil
        }
        let torrents = [TorrentKind.version1, .hybrid].compactMap {
            TorrentName(id, name.isEmpty ? Array(file.name.utf8) : name, kind: $0)
        }
        return torrents.first { torrent in
            shared.torrentTracker.withLock { $0.hasSeed(of: torrent, at: services.now()) }
        }.map { RequestedLink(id, name: name).path(name: "\($0.inLinks).torrent".utf8) }
    }

    /// Clients drop a web seed for good after `429` or `503`, and some after a redirect. So the request waits instead.
    func holdWebSeedRequest() {
        current.heldTimes += 1
        guard current.heldTimes <= Self.holdingLimit, !reader.inputEnded, !shared.isStopping else { return linger() }
        slot?.report(.slow)
        context?.read()
        answerAgain(after: Self.holdingPause)
    }

    var isWebSeedRequest: Bool {
        guard case .file(let id, let name)? = try? head.target(), let file = services.routing.file(id) else {
            return false
        }
        return FileResourceKind(name: name, of: file) == .webSeed
    }
}
