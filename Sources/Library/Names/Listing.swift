public import Operations

/// All that a channel's page and feed show. It is made from this node's records, or from a member's index.
public struct Listing: Equatable, Sendable {
    public struct Item: Equatable, Sendable {
        public var publication: Publication
        /// The link to this version of the file.
        public let link: FileLink
        public let image: FileLink?
    }

    public var channel: Channel
    /// Ordered by title; empty for a collection.
    public var collections: [Channel]
    public var cover: FileLink?
    /// The URL that the links to its pages begin with.
    public let site: String
    public let offersTorrents: Bool
    /// The newest first.
    public var items: [Item]
}

extension Records {
    public func listing(of channel: Channel, _ snapshot: NodeSnapshot) -> Listing {
        Listing(
            channel: channel,
            collections: channel.collection == nil ? collections(of: channel.account).filter(isShown) : [],
            cover: imageLink(channel.image, snapshot), site: snapshot.siteURL(of: channel.account),
            offersTorrents: channel.offersTorrents == true && snapshot.facts.offersTorrents,
            items: listed(in: channel, snapshot).compactMap { item(of: $0, snapshot) })
    }

    /// Even the name of a new show, or of a collection that has come in unpublished, may be private until it has something for readers.
    func isShown(_ channel: Channel) -> Bool {
        let mayBePrivate = channel.held != nil || channel.isOwnShow == true && channel.movedTo == nil
        return channel.collection == nil || !mayBePrivate
            || index.byAccount[channel.account]?.contains {
                $0.isListed && $0.list == nil && $0.collection == channel.collection
            } == true
    }

    func item(of publication: Publication, _ snapshot: NodeSnapshot) -> Listing.Item? {
        publication.link(in: snapshot).map {
            Listing.Item(publication: publication, link: $0, image: imageLink(publication.image, snapshot))
        }
    }
}
