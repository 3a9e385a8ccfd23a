import Allowance
import Catalogue
import NIOCore
import Primitives
import Routing
import Synchronization
import Torrent
import Transport

// Checksums, Metalink, torrents and magnet links.
extension Connection {
    /// The most holders in a document.
    static let holderLimit = 8
    /// Shorter files are not worth the bytes of `Link` fields.
    private static let leastForLinks = ByteCount.megabytes(16)

    private enum Document {
        case here([UInt8])
        /// Only a holder can hash the pieces.
        case at(NodeID, url: String)
        /// Another document of the file takes its place, by its name in the link.
        case replaced(by: String)
        case notYet
        case never(String)
    }

    func answer(_ format: FileFormat, of resource: Resource) {
        let (file, link) = (resource.file, resource.link)
        let given = link.name.dropLast(format.rawValue.utf8.count + 1)
        // The peer protocol cannot name an account, so another one would pay.
        let mayBeTorrent = !file.id.isPrivate && resource.account == nil
        guard let source = services.torrents, !format.isForTorrents || source.isOn && mayBeTorrent,
            let torrent = format.isForTorrents
                ? TorrentName(file.id, inLink: given, postedAs: file.name)
                : TorrentName(file.id, given.isEmpty ? Array(file.name.utf8) : Array(given))
        else { return refuse(HTTPError(.notFound, "This node has no such document for this file.")) }
        let holders = holders(of: resource, isSecure: isSecure && !format.isForTorrents)
        let urls = holders.paying.map { directURL(at: $0, resource, name: torrent.name) }
        let outside = holders.paying.filter { node in
            node.id != services.own && !file.holders.contains { $0.id == node.id }
        }
        .map { current.mirrors?[$0.id]?.url ?? $0.url + link.path(name: file.name.utf8) }
        let (mayRedirect, isBrowser) = (head.queryValue("direct") == nil, head.acceptsHTML)
        let readerSeeds = shared.torrentTracker.withLock { $0.hasSeed(of: torrent, at: services.now()) }
        ask { () async -> Document in
            guard let digest = await source.digest(of: file.id) else { return .notYet }
            guard format != .sha256 else { return .here(Array("\(digest.hexadecimal)  \(torrent.name)\n".utf8)) }
            let needsOthers = format.isForTorrents || file.own != .complete
            async let asked = source.holders(of: torrent, among: needsOthers ? holders.all : [])
            let (info, others) = await (source.info(of: torrent), asked)
            if file.own != .complete, mayRedirect,
                let other = others.first(where: { !format.isForTorrents || $0.status.isOn })
            {
                return .at(other.node, url: other.url)
            }
            if format == .meta4 {
                let metalink = Metalink(name: torrent.name, length: file.length, digest: digest, info: info, urls: urls)
                return urls.isEmpty ? .notYet : .here(Array(metalink.xml.utf8))
            }
            guard let info else {
                guard file.own != .complete, !others.isEmpty else { return .notYet }
                return .never("No holder of this file offers it as a torrent.")
            }
            // Clients get the metadata of a magnet link only from a seed.
            if format == .magnet, !readerSeeds {
                let seeds = others.filter { $0.status.isOn && $0.status.port != nil }.map(\.node)
                guard !seeds.isEmpty else {
                    return isBrowser
                        ? .replaced(by: "\(torrent.inLinks).torrent")
                        : .never(
                            "No holder of this file is a seed, so a magnet link could not start; end the link in .torrent instead."
                        )
                }
                guard holders.paying.contains(where: { seeds.contains($0.id) }) else { return .notYet }
            }
            var links = TorrentLinks(torrent, by: file.publisher, others, paying: holders.paying.map(\.id))
            links.webSeeds = outside + links.webSeeds
            return .here(
                format == .magnet
                    ? Array("\(links.magnet(info))\n".utf8)
                    : info.torrent(trackers: links.trackers, webSeeds: links.webSeeds))
        } then: { connection, document in
            connection.send(document, as: format, of: resource)
        }
    }

    private func send(_ document: Document, as format: FileFormat, of resource: Resource) {
        let link = resource.link
        var response = WebResponse(.ok, fields: [("Cache-Control", "no-store"), ("Access-Control-Allow-Origin", "*")])
        switch document {
        case .notYet: return askToRetry(after: .unreachablePause, "No holder of this file is ready; try again later.")
        case .never(let sentence): return refuse(HTTPError(.notFound, sentence))
        case .replaced(let name):
            response.status = .found
            response.fields.append(("Location", link.path(name: name.utf8)))
        case .at(let node, let url):
            let best = holders(of: resource, isSecure: isSecure).paying.first { $0.id == node }?.url ?? url
            guard !isSecure || best.hasPrefix("https:") else { return send(.notYet, as: format, of: resource) }
            response.status = .found
            response.fields.append(
                ("Location", best + link.path(name: link.name) + "?direct" + accountQuery(of: resource)))
        case .here(let bytes) where format == .magnet && head.acceptsHTML:
            // Web servers refuse heads of more than 4 kB.
            var magnet = bytes.dropLast()
            while magnet.count > 3000, let last = magnet.lastIndex(of: UInt8(ascii: "&")) { magnet = magnet[..<last] }
            response.status = .found
            response.fields.append(("Location", String(decoding: magnet, as: UTF8.self)))
        case .here(let bytes): (response.contentType, response.body) = (format.contentType, bytes)
        }
        // As answers, documents are limited for each address, and outlast the allowance for files.
        guard roomForEssentials >= ByteCount(response.body.count) else {
            return askToRetry(after: max(.seconds(1), services.untilPeriodEnds()), "This node has spent its allowance.")
        }
        let isLong = (format == .torrent || format == .meta4) && head.method != .head && !response.body.isEmpty
        guard !isLong || admitDocument(ByteCount(opening + cost.of(Int64(response.body.count) + 512))) else {
            return askToRetry(
                .tooManyRequests, after: .seconds(3600),
                "This node has sent as many torrent files and Metalinks as it can afford; use the file's own link.")
        }
        respond(response, traffic: .answers) { _ in }
    }

    /// The permitted holders of the whole file that answer: those that can afford a piece, the best for this reader
    /// first; and a few of all, with the publisher and this node.
    func holders(of resource: Resource, isSecure: Bool) -> (paying: [RoutingNode], all: [NodeID]) {
        let file = resource.file
        var query = query(for: FileRequest(for: resource, from: client))
        (query.bytes, query.isSecure, query.tried) = (0..<PieceGeometry.pieceSize(for: file.length).bytes, isSecure, [])
        query.wantsAllParts = true
        let decision = services.routing.explain(query, at: services.now())
        let able = decision.candidates.map(\.node).filter { $0.id != services.own || file.own == .complete }
        let all =
            able.map(\.id).filter { current.mirrors?[$0] == nil }
            + decision.exclusions.compactMap { if case .cannotAfford = $0.reason { $0.node } else { nil } }
        let further = all.dropFirst(Self.holderLimit).filter { $0 == file.publisher || $0 == services.own }
        return (Array(able.prefix(Self.holderLimit)), all.prefix(Self.holderLimit) + further)
    }

    /// Makes a holder send the bytes itself if it can. Older nodes know only `via`, which holds for a minute.
    func directQuery(to node: NodeID, _ resource: Resource) -> String {
        "?direct&via=" + services.via().token(for: resource.link.file, tried: [node.short], at: services.wallTime())
            + accountQuery(of: resource)
    }

    private func accountQuery(of resource: Resource) -> String {
        resource.account.map { "&by=" + PeerProtocol.percentEncoded($0) } ?? ""
    }

    private func directURL(at node: RoutingNode, _ resource: Resource, name: String) -> String {
        current.mirrors?[node.id]?.url ?? node.url + resource.link.path(name: name.utf8)
            + directQuery(to: node.id, resource)
    }

    /// The fields of RFC 6249. Only download managers use them, and those send `HEAD` or `Want-Digest`.
    func mirrorFields(for request: FileRequest) -> [UInt8] {
        guard services.torrents != nil, request.file.length >= Self.leastForLinks, request.signer == nil,
            request.range == .whole, head.publishingAccount == nil,
            head.method == .head || head.list("want-digest") != nil, head.queryValue("direct") == nil,
            let digest = request.file.sha256
        else { return [] }
        var fields = ByteBuffer(string: "Digest: SHA-256=")
        fields.write(base64: digest)
        fields.writeString(
            "\r\nLink: <\(request.link.path(name: ".meta4".utf8))>; rel=describedby; type=\"\(FileFormat.meta4.contentType)\"\r\n"
        )
        let others = holders(of: request.resource, isSecure: isSecure).paying.filter {
            $0.id != services.own && current.mirrors?[$0.id] == nil
        }
        for (rank, node) in others.prefix(3).enumerated() {
            fields.writeStaticString("Link: <")
            fields.write(url: directURL(at: node, request.resource, name: "").utf8)
            fields.writeString(">; rel=duplicate; pri=\(rank + 1)\r\n")
        }
        return Array(fields.readableBytesView)
    }
}
