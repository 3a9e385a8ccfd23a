import Edge
import Operations
import Primitives
import Synchronization
import Testing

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

    @Test func `the form for settings has the node's fields, and passes on only those that are filled`() async throws {
        #expect(try await olga.page("/-/settings").text.contains("Daily limit: unlimited"))
        try await olga.submit("/-/settings", ["daily": ""])
        try await olga.submit("/-/settings", ["daily": "7GB", "listen": "[::]:80"])
        #expect(site.node.changes.withLock { $0 } == [["daily": "7GB"]])
    }
}
