import Foundation
import Library
import Operations
import Primitives
import Testing

@testable import Website

@Suite("Feeds of other hosts")
struct ForeignFeedTests {
    @Test(arguments: [
        "Fri, 03 Nov 2023 08:26:00 GMT", "3 November 2023 9:26 +0100", "Friday, 03-Nov-23 01:26:00 PDT",
        "2023-11-03T13:56:00.5+05:30", "2023-11-03 08:26",
        "Nov 3, 2023 8:26 am", "Fri, 03 Nov 2023 09:26:00 GMT+1", "Fri, 03 Nov 2023 04:26:00 -0400 (EDT)",
        "Fri, 03 Nov 2023 18:26:00 +1000", "Fr, 03 Nov 2023 09:26:00 MEZ", "3. November 2023 um 8:26 Uhr",
        "03.11.2023 08:26",
        "viernes, 3 de noviembre de 2023 a las 08:26",
    ])
    func `a date is read as hosts write it`(text: String) {
        #expect(WallTime(written: text) == WallTime(milliseconds: 1_698_999_960_000))
    }

    @Test(arguments: [
        ("Fr, 03 Mär 2023", 3), ("03 Mai 2023", 5), ("Di, 03 Okt. 2023", 10), ("3. Dezember 2023", 12),
        ("mar, 03 ene 2023", 1), ("lun., 03 abr. 2023", 4), ("3 de agosto de 2023", 8), ("03 Dic 2023", 12),
    ])
    func `German and Spanish months are understood`(text: String, month: Int) {
        #expect(WallTime(written: text).map { CalendarDate($0).month } == month)
    }

    @Test(arguments: ["", "soon", "2023-02-30", "1969-01-01", "9999-12-31", "2023-11-03 25:00", "03/11/2023"])
    func `other text is no date`(text: String) { #expect(WallTime(written: text) == nil) }

    @Test(arguments: [
        ("<html><p>A page", "not an RSS feed"), ("", "not an RSS feed"), ("<rss>\n<channel></b>\n\n", "line 2"),
        ("<rss><channel><item>" + String(repeating: "<a/>", count: 100_001), "100000 elements"),
        ("<rss " + (0...200).map { "a\($0)=''" }.joined(separator: " ") + "/>", "200 attributes"),
        (#"<!DOCTYPE rss [<!ENTITY a SYSTEM "absent">]><rss><channel>&a;</channel></rss>"#, "entities"),
    ])
    func `a refusal names its cause`(text: String, cause: String) {
        let error = #expect(throws: AdminError.self) { try ForeignFeed(Array(text.utf8), at: nil) }
        #expect(error?.sentence.contains(cause) == true)
    }

    @Test func `an address keeps its percent signs`() {
        #expect(
            URL(web: "https://a.example/b%20c d.mp3?e=%2F")?.absoluteString == "https://a.example/b%20c%20d.mp3?e=%2F")
        #expect(URL(web: "http://[::1]/a%20[b] 5%.mp3")?.absoluteString == "http://[::1]/a%20%5Bb%5D%205%25.mp3")
        #expect(URL(web: "file:///absent") == nil)
    }

    @Test(arguments: [
        ("Q&A", "Q&A"), ("a&nbsp;b &auml; &amp;", "a\u{A0}b ä &"), ("1 < 2", "1 < 2"), ("a\u{B}b&#x1F;&#0;", "ab"),
        ("&#55357;&#xDE00; &#55357;&amp;&#56832;", "😀 &"), ("&unknown;", "&unknown;"),
        ("<![CDATA[&nbsp; & <b>]]><!-- & -- -->", "&nbsp; & <b>"),
    ])
    func `flaws that apps put up with are repaired`(written: String, meant: String) throws {
        let text = """
            <b>Warning</b>: no cache
            <?xml version="1.0"?><rss><channel><item><title>\(written)</title>
            <enclosure url="https://a.example/1.mp3?a=1&copy=2&amp;b=3"/></item></channel></rss><script>x</script>
            """
        let episode = try #require(try ForeignFeed(Array(text.utf8), at: nil).episodes.first)
        #expect(episode.title == meant && episode.audio?.query() == "a=1&copy=2&b=3")
    }

    @Test func `an Atom feed is read like RSS`() throws {
        let text = """
            <feed xmlns="http://www.w3.org/2005/Atom"><title>Bees</title><logo>c.png</logo>
            <entry><id>urn:1</id><title type="html">A &amp;amp; B</title><link href="/1"/><updated>2023-11-03T08:26:00Z</updated>
            <content type="xhtml"><div xmlns="http://www.w3.org/1999/xhtml"><p>Honey</p></div></content>
            <link rel="enclosure" href="1.mp3" type="audio/mpeg" length="5000"/></entry></feed>
            """
        let feed = try ForeignFeed(Array(text.utf8), at: URL(string: "https://anna:sesame@a.example/b/feed?key=1"))
        let episode = try #require(feed.episodes.first)
        #expect(feed.title == "Bees" && feed.cover?.absoluteString == "https://a.example/b/c.png")
        #expect(episode.title == "A & B" && episode.notes == "<div><p>Honey</p></div>")
        #expect(episode.details.guid == "urn:1" && episode.details.webPage == "https://a.example/1")
        #expect(episode.audio?.absoluteString == "https://a.example/b/1.mp3" && episode.statedLength == ByteCount(5000))
        #expect(episode.date == WallTime(milliseconds: 1_698_999_960_000))
    }

    @Test func `of an item's media, only sound and video make it an episode`() throws {
        let text = """
            <rss xmlns:media="http://search.yahoo.com/mrss/"><channel>
            <item><media:content url="https://a.example/1.jpg" medium="image"/></item>
            <item><media:group><media:content url="https://a.example/2" medium="video"/></media:group></item>
            </channel></rss>
            """
        #expect(try ForeignFeed(Array(text.utf8), at: nil).episodes.map(\.hasEnclosure) == [false, true])
    }
}
