import Edge
import Operations
import Primitives
import Synchronization
import Testing

@testable import Library
@testable import Website

@Suite("Pages")
struct PageTests {
    private let site: Site
    private let olga: Visitor

    init() async throws {
        site = try await Site()
        olga = try await site.person("olga")
    }

    @Test func `markup in names, titles and descriptions stays text`() async throws {
        let markup = "<img src=x onerror=alert(1)>\"'&]]>"
        let file = try await olga.publish("=1+1 \(markup).html", "<script>alert(1)</script>")
        let texts = ["title": markup, "description": markup, "author": markup, "language": "pt_BR", "category": "News"]
        for form in [file.page, "/-/feeds/-"] { #expect(try await olga.submitParts(form, texts).status == .seeOther) }
        let paths = ["/", file.page, "/f/\(file.id)/", "/olga/", "/-/feeds", "/-/feeds/-", "/-/network"]
        for (person, path) in paths.map({ (olga, $0) }) + [(site.visitor, "/")] {
            let text = try await person.page(path).text
            #expect(text.contains("&lt;img src=x") && !text.contains("<img src=x"), "\(path)")
        }
    }

    @Test(arguments: [AccountRequest.Action.reset, .remove])
    func `a change of an account names the access that it ends`(action: AccountRequest.Action) async throws {
        _ = try await site.person("ben")
        for _ in 0..<2 { _ = try await site.website.perform(TokenRequest(.add, account: "ben", token: nil)) }
        #expect(
            try await site.website.perform(AccountRequest(action, name: "ben")).ended == [
                "2 tokens have ended; build jobs cannot publish until they get a new one.", "1 browser is signed out.",
            ])
        #expect(try await site.website.perform(AccountRequest(.add, name: "carl")).ended == nil)
        let page = try await olga.submit("/-/accounts", ["action": "reset", "name": "carl"]).text
        #expect(page.contains("The earlier link for choosing a password has ended."))
    }

    @Test func `an SVG file is refused as an image`() async throws {
        let page = try await olga.publish("a.mp3", "a").page
        #expect(try await olga.submitParts(page, file: ("cover.png", Array("<svg/>".utf8))).status == .badRequest)
    }

    @Test func `a reader gets the first language that there is`() async throws {
        let file = try await olga.publish("song.mp3", "la la la").id
        let page = try await site.visitor.request(
            "GET", "/f/\(file)/", [], ["Accept-Language": "fr, de-CH;q=0.9, en;q=0.8"])
        #expect(try page.find(/download>(\w+)/) == "Herunterladen")
    }

    @Test func `a feed is sent again only when it has changed`() async throws {
        let known = ["If-None-Match": try #require(await site.visitor.page("/olga/feed.xml").fields["ETag"])]
        #expect(try await site.visitor.request("GET", "/olga/feed.xml", [], known).status == .notModified)
        try await olga.publish("song.mp3", "la la la")
        #expect(try await site.visitor.request("GET", "/olga/feed.xml", [], known).text.contains("song.mp3"))
    }

    @Test func `the form for settings has the node's fields, and passes on only those that have changed`() async throws
    {
        #expect(try await olga.page("/-/settings").text.contains(#"name="daily" value="unlimited""#))
        try await olga.submit("/-/settings", ["daily": "unlimited", "was-daily": "unlimited"])
        try await olga.submit("/-/settings", ["daily": ""])
        try await olga.submit("/-/settings", ["daily": "7GB", "listen": "[::]:80"])
        #expect(site.node.changes.withLock { $0 } == [["daily": "7GB"]])
    }

    @Test func `an error stands beside its field, which keeps what was entered`() async throws {
        let replies = [
            try await olga.submit("/-/settings", ["daily": "much"]),
            try await olga.submit("/-/accounts", ["action": "invite", "disk": "much"]),
            try await olga.submitParts("/-/feeds/-", ["title": "A", "language": "much", "category": "News"]),
            try await olga.submitParts(olga.publish("a.mp3", "a").page, ["date": "much"]),
        ]
        for reply in replies {
            #expect(reply.status == .badRequest)
            #expect(
                try reply.find(/value="much"[^>]+aria-invalid.+?id="refusal"[^>]+>(“much” is not)/) == "“much” is not")
        }
    }

    @Test func `an invite has limits, and says that it works only on localhost`() async throws {
        #expect(try await olga.submit("/-/accounts", ["action": "invite"]).text.contains("own machine (localhost)"))
        #expect(
            site.library.records.accessLinks.all.map(\.limits) == [
                AccountLimits(disk: .gigabytes(10), allowance: .gigabytes(2))
            ])
    }

    @Test func `the list of files is searched and sorted`() async throws {
        for title in ["Café 10", "Tea", "CAFE 9"] { try await olga.publish("a.bin", title, ["title": title]) }
        let page = try await olga.page("/?q=cafe&sort=title").text
        #expect(page.matches(of: #/files/\w+" dir="auto">([^<]+)/#).map(\.1) == ["CAFE 9", "Café 10"])
    }

    @Test func `a page has a preview and a player that fits a phone, and folds its checksum away`() async throws {
        let file = try await olga.publish("a.mp4", "a", ["title": "Bees", "description": "<p>In <b>winter</b></p>"])
        let page = try await site.visitor.page("/f/\(file.id)/")
        #expect(try page.find(/og:description" content="([^"]+)/) == "In winter")
        #expect(page.text.contains("<summary>Check your download"))
        let embedding = try await site.visitor.page(page.find(#/(/-/oembed[^"]+)/#) + "&maxwidth=320").text
        #expect(embedding.contains("width:100%;max-width:320px") && embedding.contains(#""title":"Bees""#))
        #expect(try await olga.page(file.page).text.contains("width:100%;max-width:720px"))
    }

    @Test(arguments: ["a.mp4", "a.mp3", "a.zip"])
    func `only a page with a player has its script, and may ask other nodes`(name: String) async throws {
        let file = try await olga.publish(name, "a")
        let page = try await site.visitor.page("/f/\(file.id)/")
        let policy = try #require(page.fields["Content-Security-Policy"])
        let hasPlayer = name != "a.zip"
        #expect(page.text.contains(Asset.player.path) == hasPlayer)
        #expect(policy.contains("connect-src http: https:") == hasPlayer)
        #expect(policy.contains(Asset.player.integrity) && policy.contains("frame-ancestors 'none'"))
    }

    @Test func `the embedded player may be framed, and plays the publication of its account`() async throws {
        try await olga.publish("a.mp4", "a")
        let paul = try await site.person("paul")
        let file = try await paul.publish("b.mp4", "a")
        let snippets = try await paul.page(file.page)
        let frame = try await site.visitor.page(snippets.find(#/(/-/player[^&]+)/#))
        let policy = try #require(frame.fields["Content-Security-Policy"])
        #expect(policy.contains(Asset.player.integrity) && !policy.contains("frame-ancestors"))
        #expect(frame.text.contains("/f/\(file.id)/b.mp4?by=paul"))
        #expect(snippets.text.contains("b.mp4?by=paul&amp;amp;direct"))
    }

    @Test func `there is no embedded player for other links than those of audio and video`() async throws {
        let file = try await olga.publish("a.zip", "a")
        for url in ["", "https://example.org/a.mp4", "http://attic.example/f/\(file.id)/a.mp4"] {
            #expect(try await site.visitor.page("/-/player?url=\(url)").status == .notFound)
        }
    }

    @Test func `an account opens by the name that was typed`() async throws {
        #expect(try await site.website.perform(AccountRequest(.add, name: "Radio Zürich")).name == "radio-zurich")
        for name in ["Radio%20Z%C3%BCrich", "Radio-Zurich"] {
            #expect(try await site.visitor.page("/\(name)/feed.xml").fields["Location"] == "/radio-zurich/feed.xml")
        }
    }
}
