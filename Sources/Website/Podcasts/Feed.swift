import Drawing
import Foundation
import Library
import Operations
import Primitives

/// A channel as RSS 2.0, with the elements of the Podcast Standards Project's specification PSP-1.
struct Feed: Equatable, Sendable {
    static let namespaces: KeyValuePairs = [
        "atom": "http://www.w3.org/2005/Atom", "itunes": "http://www.itunes.com/dtds/podcast-1.0.dtd",
        "podcast": "https://podcastindex.org/namespace/1.0", "psc": "http://podlove.org/simple-chapters",
    ]

    private let channel: Channel
    private let site: String
    private let image: FileLink?
    private let offersTorrents: Bool
    /// The newest first.
    var items: [FeedItem]

    init(_ listing: Listing) {
        (channel, site, image, offersTorrents) = (listing.channel, listing.site, listing.cover, listing.offersTorrents)
        items = FeedItem.all(in: listing)
    }

    var xml: [UInt8] {
        var bytes: [UInt8] = []
        func add(_ markup: Markup) {
            // XML does not allow these two characters, not even as references.
            let text = markup.text
            bytes +=
                (text.utf8.contains(0xEF)
                ? String(text.unicodeScalars.filter { $0 != "\u{FFFE}" && $0 != "\u{FFFF}" }) : text).utf8
        }
        add(head)
        for item in items { add(item.xml(at: site, withTorrent: offersTorrents)) }
        add("</channel>\n</rss>\n")
        return bytes
    }

    private var head: Markup {
        let (page, author) = (
            channel.webPage ?? site + channel.path, channel.author.isEmpty ? channel.title : channel.author
        )
        let owner: Markup = """
            <itunes:owner><itunes:name>\(author)</itunes:name>\
            <itunes:email>\(channel.email)</itunes:email></itunes:owner>

            """
        let image: Markup? = image.map {
            """
            <itunes:image href="\($0)"/>
            <image><url>\($0)</url><title>\(channel.title)</title><link>\(page)</link></image>

            """
        }
        let category = channel.category.split(separator: "/").reversed().reduce(Markup()) { inner, name in
            #"<itunes:category text="\#(name)"\#(markup: inner.text.isEmpty ? "/" : ">\(markup: inner)</itunes:category")>"#
        }
        let extras = Markup(trusted: References.completed(channel.extras ?? "", at: site))
        let namespaces = Self.namespaces.filter {
            $0.key != "psc" || extras.text.contains("<psc:")
                || items.contains { $0.publication.episode?.extras?.contains("<psc:") == true }
        }
        return """
            <?xml version="1.0" encoding="UTF-8"?>
            <rss version="2.0"\(each: namespaces.map { #" xmlns:\#($0)="\#($1)""# })>
            <channel>
            <title>\(channel.title)</title>
            <link>\(page)</link>
            <atom:link href="\(site + channel.feedPath)" rel="self" type="application/rss+xml"/>
            \(markup: Self.description(channel.summary, or: channel.title, at: site))
            <language>\(channel.language)</language>
            <generator>Potluck</generator>
            <itunes:author>\(author)</itunes:author>
            \(markup: category)
            <itunes:explicit>\(channel.isExplicit)</itunes:explicit>
            <itunes:type>\(channel.isSerial == true ? "serial" : "episodic")</itunes:type>
            <podcast:guid>\(channel.guid)</podcast:guid>
            \(markup: Self.element("podcast:locked", extras.text.contains("<podcast:locked") ? nil : "no"))\
            \(markup: Self.element("itunes:new-feed-url", channel.movedTo))\
            \(if: !channel.email.isEmpty, owner)\(markup: image)\(markup: extras)
            """
    }

    static func element(_ name: String, _ value: (some CustomStringConvertible)?) -> Markup? {
        value.map { "<\(name)>\($0)</\(name)>\n" }
    }

    /// Apps read a description as HTML. So the text is turned into HTML first, and that is escaped for XML.
    static func description(_ text: String, or title: String, at site: String) -> Markup {
        "<description>\(text.isEmpty ? title.linkedHTML : References.completed(Notes(text).html.text, at: site))</description>"
    }

    /// `"Sat, 26 Dec 2026 14:05:00 GMT"` (RFC 822).
    static func date(_ time: WallTime) -> String {
        let date = CalendarDate(time)
        let weekday = ["Sun", "Mon", "Tue", "Wed", "Thu", "Fri", "Sat"][date.weekday]
        let clock = time.iso8601.dropFirst(11).prefix(8)
        return "\(weekday), \(date.day < 10 ? "0" : "")\(time.shortDate) \(date.year) \(clock) GMT"
    }
}
