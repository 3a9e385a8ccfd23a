import Catalogue
import Membership
import Overlay
import Primitives

/// The links to the documents that describe a file.
public struct FormatLinks: Codable, Equatable, Sendable {
    public var sha256: String
    public var meta4: String
    /// Nil for a private file, for a link that names an account, and if torrents are turned off.
    public var torrent: String?
    public var magnet: String?
    /// The same for BitTorrent v1 alone, which all clients read. These are the ones that people are offered.
    public var torrentV1: String?
    public var magnetV1: String?

    public init(_ link: FileLink, withTorrents: Bool) {
        func text(_ ending: String) -> String {
            var link = link
            link.name += ending
            return link.description
        }
        (sha256, meta4) = (text(".sha256"), text(".meta4"))
        if withTorrents, link.key == nil, link.account == nil {
            (torrent, magnet) = (text(".torrent"), text(".magnet"))
            (torrentV1, magnetV1) = (text(".v1.torrent"), text(".v1.magnet"))
        }
    }

    public var named: [(name: String, link: String)] {
        [("Torrent", torrentV1), ("Magnet", magnetV1), ("Metalink", meta4), ("Checksum", sha256)].compactMap {
            name, link in
            link.map { (name, $0) }
        }
    }
}

extension NodeSnapshot {
    func formats(of link: String) -> FormatLinks? { FileLink(link).map { formats(of: $0) } }

    public func formats(of link: FileLink) -> FormatLinks {
        var formats = FormatLinks(link, withTorrents: facts.offersTorrents)
        let route = overlay.catalogue.route(of: link.file)
        let holders = (route?.holders.map(\.id) ?? []) + (route?.own ?? .complete == .complete ? [facts.id] : [])
        if !holders.contains(where: maySeed) { formats.magnetV1 = nil }
        return formats
    }

    /// Whether readers reach a node's own port, and not a web server in front of it. A magnet link needs such a holder.
    private func maySeed(_ node: NodeID) -> Bool {
        guard let card = overlay.membership[node]?.card.value, !card.url.hasPrefix("https:") else { return false }
        let port = card.url.split(separator: ":").last.flatMap { UInt16($0) } ?? 80
        return card.endpoints.contains { $0.port == port }
    }
}
