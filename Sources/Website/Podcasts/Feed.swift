import Drawing
import Operations
import Primitives

/// A channel as RSS 2.0, with the elements of the Podcast Standards Project's specification PSP-1.
struct Feed {
    /// The most items in a feed. Each download of the feed costs allowance, and older files stay on the channel's page.
    static let itemLimit = 300

    private let channel: Channel
    private let records: Records
    private let snapshot: NodeSnapshot

    init(of channel: Channel, _ records: Records, _ snapshot: NodeSnapshot) {
        self.channel = channel
        self.records = records
        self.snapshot = snapshot
    }

    var xml: Markup {
        let publications = records.listed(in: channel, snapshot).prefix(Self.itemLimit)
        let (page, author) = (snapshot.siteURL + channel.path, channel.author.isEmpty ? channel.title : channel.author)
        let owner: Markup = """
            <itunes:owner><itunes:name>\(author)</itunes:name>\
            <itunes:email>\(channel.email)</itunes:email></itunes:owner>

            """
        let image: Markup? = records.imageLink(channel.image, snapshot).map {
            """
            <itunes:image href="\($0)"/>
            <image><url>\($0)</url><title>\(channel.title)</title><link>\(page)</link></image>

            """
        }
        let xml: Markup = """
            <?xml version="1.0" encoding="UTF-8"?>
            <rss version="2.0" xmlns:atom="http://www.w3.org/2005/Atom" \
            xmlns:itunes="http://www.itunes.com/dtds/podcast-1.0.dtd" \
            xmlns:podcast="https://podcastindex.org/namespace/1.0">
            <channel>
            <title>\(channel.title)</title>
            <link>\(page)</link>
            <atom:link href="\(snapshot.siteURL + channel.feedPath)" rel="self" type="application/rss+xml"/>
            \(markup: Self.description(channel.summary.isEmpty ? channel.title : channel.summary))
            <language>\(channel.language)</language>
            <generator>Potluck</generator>
            <itunes:author>\(author)</itunes:author>
            <itunes:category text="\(channel.category)"/>
            <itunes:explicit>\(channel.isExplicit)</itunes:explicit>
            <itunes:type>episodic</itunes:type>
            <podcast:guid>\(channel.guid)</podcast:guid>
            <podcast:locked>no</podcast:locked>
            \(if: !channel.email.isEmpty, owner)\(markup: image)\(each: publications.compactMap(item))</channel>
            </rss>

            """
        // XML does not allow these two characters, not even as references.
        let scalars = xml.text.unicodeScalars.filter { $0 != "\u{FFFE}" && $0 != "\u{FFFF}" }
        return Markup(trusted: String(scalars))
    }

    /// The enclosure is the link to this version of the file, so that it never changes its length or content.
    private func item(_ publication: Publication) -> Markup? {
        guard let link = publication.link(in: snapshot) else { return nil }
        let image: Markup? = records.imageLink(publication.image, snapshot).map { #"<itunes:image href="\#($0)"/>"# }
        let type = publication.mediaType.prefix { $0 != ";" }
        let formats = FormatLinks(link, withTorrents: channel.offersTorrents == true && snapshot.facts.offersTorrents)
        let torrent: Markup? = formats.torrent.map {
            """
            <podcast:alternateEnclosure type="\(type)" length="\(publication.length.bytes)" default="true">\
            <podcast:source uri="\(link)"/><podcast:source uri="\($0)" contentType="application/x-bittorrent"/>\
            </podcast:alternateEnclosure>
            """
        }
        return """
            <item>
            <title>\(publication.shownTitle)</title>
            <link>\(snapshot.siteURL + link.pagePath)</link>
            <guid isPermaLink="false">potluck-\(publication.id)</guid>
            <pubDate>\(Self.date(publication.postedAt))</pubDate>
            \(markup: Self.description(publication.summary.isEmpty ? publication.shownTitle : publication.summary))
            <enclosure url="\(link)" length="\(publication.length.bytes)" type="\(type)"/>
            <itunes:episodeType>full</itunes:episodeType>\(markup: torrent)\(markup: image)
            </item>

            """
    }

    /// Apps read a description as HTML. So the text is turned into HTML first, and that is escaped for XML.
    private static func description(_ text: String) -> Markup {
        "<description>\(Markup.prose(text).text)</description>"
    }

    /// `"Sat, 26 Dec 2026 14:05:00 GMT"` (RFC 822).
    static func date(_ time: WallTime) -> String {
        let date = CalendarDate(time)
        let weekday = ["Sun", "Mon", "Tue", "Wed", "Thu", "Fri", "Sat"][date.weekday]
        let clock = time.iso8601.dropFirst(11).prefix(8)
        return "\(weekday), \(date.day < 10 ? "0" : "")\(time.shortDate) \(date.year) \(clock) GMT"
    }
}
