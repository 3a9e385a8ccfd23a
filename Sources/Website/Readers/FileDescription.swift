import Edge
import Library
import Operations
import Primitives

/// What a publisher has said of a file, for its page and its previews.
struct FileDescription {
    let publication: Publication
    let channel: Channel?
    /// The publication's own image, or else that of its show.
    let cover: FileLink?
    var coverFacts: MediaFacts?
    /// The URL that the links to its pages begin with.
    let site: String
    let subtitles: [Subtitle]
}

extension Visit {
    /// At the network's name, that of a member's file comes from its index.
    /// - Parameters:
    ///   - publication: nil unless the file is published here.
    ///   - account: the one that the file's link names.
    func description(
        of file: FileID, from publisher: NodeID, as publication: Publication?, by account: String?,
        _ snapshot: NodeSnapshot
    ) async -> FileDescription? {
        if let publication {
            let cover = records.cover(of: publication, snapshot)
            let companions = publication.isEpisode ? records.companions(of: publication).filter(\.isListed) : []
            return FileDescription(
                publication: publication, channel: records.channel(of: publication), cover: cover?.link(in: snapshot),
                coverFacts: cover?.media,
                site: publication.isListed ? snapshot.siteURL(of: publication.account) : snapshot.siteURL,
                subtitles: publication.subtitles(
                    among: companions.compactMap { each in each.link(in: snapshot).map { (each, $0) } }))
        }
        guard let member = await site.library.shelf(listing: file, of: publisher, by: account, at: request.head) else {
            return nil
        }
        return try? await CheckedShelf(member: member, site: site).description(of: file)
    }
}

extension CheckedShelf {
    fileprivate func description(of file: FileID) async throws -> FileDescription? {
        guard let channel = try await channel(nil) else { return nil }
        let all = try await listing(of: channel)
        guard let item = all.items.first(where: { $0.link.file == file }) else { return nil }
        let collection = all.collections.first { $0.collection == item.publication.collection }
        let own = if let collection { try await listing(of: collection) } else { all }
        let episodes = Companions(among: own.items.map(\.publication))
        let companions = own.items.filter { episodes.episode(of: $0.publication)?.id == item.publication.id }
        return FileDescription(
            publication: item.publication, channel: own.channel, cover: item.image ?? own.cover ?? all.cover,
            site: all.site, subtitles: item.publication.subtitles(among: companions.map { ($0.publication, $0.link) }))
    }
}
