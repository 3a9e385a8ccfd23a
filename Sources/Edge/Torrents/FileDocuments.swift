import Catalogue
import NIOCore
import Primitives
import Routing
import Synchronization
import Torrent
import Transport

/// What one reader can learn of a file and its holders: checksum, Metalink, torrent, magnet link and mirror list.
struct FileDocuments: Sendable {
    /// The most holders in a document.
    private static let holderLimit = 8
    /// Shorter files are not worth the bytes of `Link` fields.
    static let leastForLinks = ByteCount.megabytes(16)
    private static let notYet = HTTPError(
        .unavailable, "No holder of this file is ready; try again later.", pause: .unreachablePause)

    let resource: Resource
    let head: HTTPRequestHead
    /// For the whole file.
    let query: RoutingQuery
    let mirrors: [MirrorLink]
    let shared: SharedServerState

    private var services: EdgeServices { @inline(__always) _read { yield shared.services } }
    private var file: RoutingFile { resource.file }
    private var link: RequestedLink { resource.link }

    func response(with format: FileFormat) async throws(HTTPError) -> WebResponse {
        let given = link.name.dropLast(format.rawValue.utf8.count + 1)
        // The peer protocol cannot name an account, so another one would pay.
        let mayBeTorrent = !file.id.isPrivate && resource.account == nil
        guard let source = services.torrents, !format.isForTorrents || source.isOn && mayBeTorrent,
            let torrent = format.isForTorrents
                ? TorrentName(file.id, inLink: given, postedAs: file.name)
                : TorrentName(file.id, given.isEmpty ? Array(file.name.utf8) : Array(given))
        else { throw HTTPError(.notFound, "This node has no such document for this file.") }
        guard let digest = await source.digest(of: file.id) else { throw Self.notYet }
        guard format != .sha256 else { return Self.response("\(digest.hexadecimal)  \(torrent.name)\n".utf8, format) }
        let holders = holders(isSecure: query.isSecure && !format.isForTorrents)
        let needsOthers = format.isForTorrents || file.own != .complete
        async let asked = source.holders(of: torrent, among: needsOthers ? holders.all : [])
        let (info, others) = await (source.info(of: torrent), asked)
        // Only a holder can hash the pieces.
        if file.own != .complete, head.queryValue("direct") == nil,
            let other = others.first(where: { !format.isForTorrents || $0.status.isOn })
        {
            let url = self.holders(isSecure: query.isSecure).paying.first { $0.id == other.node }?.url ?? other.url
            guard !query.isSecure || url.hasPrefix("https:") else { throw Self.notYet }
            return Self.redirect(to: url + link.path(name: link.name) + directQuery)
        }
        if format == .meta4 {
            let urls = holders.paying.map { url(at: $0, name: torrent.name) }
            guard !urls.isEmpty else { throw Self.notYet }
            let metalink = Metalink(name: torrent.name, length: file.length, digest: digest, info: info, urls: urls)
            return Self.response(metalink.xml.utf8, format)
        }
        guard let info else {
            guard file.own != .complete, !others.isEmpty else { throw Self.notYet }
            throw HTTPError(.notFound, "No holder of this file offers it as a torrent.")
        }
        var links = TorrentLinks(torrent, by: file.publisher, others, paying: holders.paying.map(\.id))
        let outside = holders.paying.filter { node in
            node.id != services.own && !file.holders.contains { $0.id == node.id }
        }
        links.webSeeds =
            outside.map { mirrors[$0.id]?.url ?? $0.url + link.path(name: file.name.utf8) } + links.webSeeds
        guard format == .magnet else {
            return Self.response(info.torrent(trackers: links.trackers, webSeeds: links.webSeeds), format)
        }
        return try response(withMagnet: links.magnet(info), of: torrent, others, paying: holders.paying)
    }

    private func response(
        withMagnet magnet: String, of torrent: TorrentName, _ holders: [TorrentHolder], paying: [RoutingNode]
    ) throws(HTTPError) -> WebResponse {
        // Clients get the metadata of a magnet link only from a seed.
        if !shared.torrentTracker.withLock({ $0.hasSeed(of: torrent, at: services.now()) }) {
            let seeds = holders.filter { $0.status.isOn && $0.status.port != nil }.map(\.node)
            guard !seeds.isEmpty else {
                if head.acceptsHTML { return Self.redirect(to: link.path(name: "\(torrent.inLinks).torrent".utf8)) }
                throw HTTPError(
                    .notFound,
                    "No holder of this file is a seed, so a magnet link could not start; end the link in .torrent instead."
                )
            }
            guard paying.contains(where: { seeds.contains($0.id) }) else { throw Self.notYet }
        }
        guard head.acceptsHTML else { return Self.response("\(magnet)\n".utf8, .magnet) }
        // Web servers refuse heads of more than 4 kB.
        var magnet = magnet[...]
        while magnet.utf8.count > 3000, let last = magnet.lastIndex(of: "&") { magnet = magnet[..<last] }
        return Self.redirect(to: String(magnet))
    }

    private static let fields = [("Cache-Control", "no-store"), ("Access-Control-Allow-Origin", "*")]

    private static func response(_ body: some Sequence<UInt8>, _ format: FileFormat) -> WebResponse {
        WebResponse(.ok, contentType: format.contentType, body: Array(body), fields: fields)
    }

    static func response(_ json: JSONText) -> WebResponse {
        WebResponse(.ok, contentType: "application/json", body: json.bytes + [UInt8(ascii: "\n")], fields: fields)
    }

    private static func redirect(to url: String) -> WebResponse {
        WebResponse(.found, fields: fields + [("Location", url)])
    }

    // MARK: Holders

    /// The nodes that could serve the file.
    var mirrorList: WebResponse {
        var query = query
        // A client that combines several holders can use those that afford only a part.
        let isDirect = head.queryValue("direct") != nil
        if isDirect { (query.bytes, query.tried) = (0..<PieceGeometry.largestPiece.bytes, []) }
        query.wantsAllParts = true
        let decision = services.routing.explain(query, at: services.now())
        return Self.response(
            .mirrorList(
                of: file, at: link, decision, own: services.own, mirrors: mirrors, query: isDirect ? directQuery : ""))
    }

    var choices: [WebRequest.Holder] {
        services.routing.explain(query, at: services.now()).candidates.map(\.node).map { node in
            WebRequest.Holder(
                id: node.id,
                link: url(at: node, name: link.name.isEmpty ? file.name : String(decoding: link.name, as: UTF8.self)),
                kilometres: query.client.flatMap { node.place?.distance(to: $0) })
        }
    }

    /// The permitted holders of the whole file that answer: those that can afford a piece, the best for this reader
    /// first; and a few of all, with the publisher and this node.
    func holders(isSecure: Bool) -> (paying: [RoutingNode], all: [NodeID]) {
        var query = query
        (query.bytes, query.isSecure, query.tried) = (0..<PieceGeometry.pieceSize(for: file.length).bytes, isSecure, [])
        query.wantsAllParts = true
        let decision = services.routing.explain(query, at: services.now())
        let able = decision.candidates.map(\.node).filter { $0.id != services.own || file.own == .complete }
        let all =
            able.map(\.id).filter { mirrors[$0] == nil }
            + decision.exclusions.compactMap { if case .cannotAfford = $0.reason { $0.node } else { nil } }
        let further = all.dropFirst(Self.holderLimit).filter { $0 == file.publisher || $0 == services.own }
        return (Array(able.prefix(Self.holderLimit)), all.prefix(Self.holderLimit) + further)
    }

    /// Makes a holder send the bytes itself if it can.
    private var directQuery: String {
        "?direct" + (resource.account.map { "&by=" + PercentEncoding.encode($0) } ?? "")
    }

    private func url(at node: RoutingNode, name: String) -> String {
        mirrors[node.id]?.url ?? node.url + link.path(name: name.utf8) + directQuery
    }

    /// The fields of RFC 6249. Only download managers use them, and those send `HEAD` or `Want-Digest`.
    var linkFields: [UInt8] {
        guard services.torrents != nil, resource.signer == nil, head.publishingAccount == nil,
            head.queryValue("direct") == nil, let digest = file.sha256
        else { return [] }
        var fields = ByteBuffer(string: "Digest: SHA-256=")
        fields.write(base64: digest)
        fields.writeString(
            "\r\nLink: <\(link.path(name: ".meta4".utf8))>; rel=describedby; type=\"\(FileFormat.meta4.contentType)\"\r\n"
        )
        let others = holders(isSecure: query.isSecure).paying.filter { $0.id != services.own && mirrors[$0.id] == nil }
        for (rank, node) in others.prefix(3).enumerated() {
            fields.writeStaticString("Link: <")
            fields.write(url: url(at: node, name: "").utf8)
            fields.writeString(">; rel=duplicate; pri=\(rank + 1)\r\n")
        }
        return Array(fields.readableBytesView)
    }
}
