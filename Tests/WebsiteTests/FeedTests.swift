import Edge
import Operations
import Primitives
import Storage
import Synchronization
import Testing
import XMLTree

@testable import Library
@testable import Website

@Suite("Feeds and their episodes")
struct FeedTests {
    private static let path = "/olga/feed.xml"
    private static let details = ["title": "Show", "language": "en", "category": "Arts/Books"]
    /// Three seconds of silence.
    private static let mp3 = Array(
        repeatElement([0xFF, 0xFB, 0x94, 0xC0] + [UInt8](repeating: 0, count: 380), count: 125).joined())

    private let site: Site
    private let olga: Visitor

    init() async throws {
        site = try await Site()
        olga = try await site.person("olga")
    }

    private func channel() async throws -> Element {
        try #require(Element(xml: Array(await site.visitor.page(Self.path).text.utf8))["channel"])
    }
    private func items() async throws -> [Element] { try await channel().children.filter { $0.name == "item" } }
    private func titles() async throws -> [String?] { try await items().map { $0["title"]?.text } }

    private func count(_ downloads: Int, of file: FileID) async throws {
        let count = DownloadCount(
            file: file, day: NodeInMemory.now.day, country: "",
            totals: DownloadTotals(complete: downloads, partial: 0, bytes: .zero))
        try await site.library.database.perform { try $0.add(downloads: [(count, nil)]) }
    }

    @Test func `an episode keeps its identity and its statistics when its file is replaced, and when it is withdrawn`()
        async throws
    {
        let texts = ["title": "One", "description": "Notes"]
        let first = try await olga.publish("one.m4a", "wrong", texts)
        let before = try #require(await items().first)
        try await count(5, of: first.id)
        site.clock.now.withLock { $0 = $0 + .seconds(100) }
        try await olga.submitParts(first.page, texts, file: ("fixed.mp3", Self.mp3), in: "file")
        let after = try await items()
        for name in ["guid", "pubDate", "title", "description"] { #expect(after.map { $0[name] } == [before[name]]) }
        #expect(after.first?["duration"]?.text == "3" && after.first?["enclosure"]?.attributes["type"] == "audio/mpeg")
        let second = try #require(site.website.file(named: "one.m4a", of: "olga")).file
        #expect(site.website.page(replacing: first.id, account: nil) == "/f/\(second)/")
        try await count(2, of: second)
        try await olga.submit(first.page + "/withdraw")
        #expect([first.id, second].compactMap(site.node.reading().posting(here:)).isEmpty)
        for page in [first.page, "/-/statistics"] {
            #expect(try await olga.page(page).find(/complete downloads\D+(\d+)/) == "7")
        }
    }

    @Test func `a draft and a scheduled episode appear only at their time`() async throws {
        let old = try await olga.publish("latest.mp3", "a", ["title": "Old"])
        let draft = try await olga.publish("latest.mp3", "b", ["audience": "draft"])
        try await olga.publish(
            "latest.mp3", "c", ["title": "Later", "date": (NodeInMemory.now + .seconds(60)).iso8601])
        #expect(try await titles() == ["Old"])
        #expect(site.website.file(named: "latest.mp3", of: "olga")?.file == old.id)
        site.clock.now.withLock { $0 = $0 + .seconds(90) }
        #expect(try await titles() == ["Later", "Old"])
        try await olga.submitParts(draft.page, ["title": "Ready", "audience": "everybody", "date": ""])
        #expect(try await titles() == ["Ready", "Later", "Old"])
        #expect(site.website.file(named: "latest.mp3", of: "olga")?.file == draft.id)
        try await olga.submitParts(draft.page, ["title": "Ready", "date": "2020-01-01T10:00"])
        #expect(try await items().last?["pubDate"]?.text == "Wed, 01 Jan 2020 10:00:00 GMT")
    }

    @Test func `a long feed has all episodes, each in its own second, and HEAD costs none of its bytes`() async throws {
        try await olga.publish("a.mp3", "a", ["description": String(repeating: "notes ", count: 500)])
        try await site.library.change { records in
            var copy = try #require(records.publications.all.first)
            for number in 1..<400 {
                copy.id = "\(number)"
                records.publications.save(copy)
            }
        }
        for _ in 0..<20 { #expect(try await site.visitor.request("HEAD", Self.path).status == .ok) }
        let dates = try await items().compactMap { HTTPDate.second(in: $0["pubDate"]?.text ?? "") }
        #expect(dates.count == 400 && dates == Set(dates).sorted(by: >))
    }

    @Test func `a feed is compressed, and a change within a second is not missed`() async throws {
        let first = try await site.visitor.request("GET", Self.path, [], ["Accept-Encoding": "br, gzip"])
        #expect(first.fields["Content-Encoding"] == "gzip" && !HTTPRequestHead.acceptsGzip("gzip;q=0"))
        let since = ["If-Modified-Since": try #require(first.fields["Last-Modified"])]
        #expect(try await site.visitor.request("GET", Self.path, [], since).status == .notModified)
        try await olga.publish("a.mp3", "a")
        #expect(try await site.visitor.request("GET", Self.path, [], since).status == .ok)
    }

    @Test func `documents are in a feed only until it has an episode, or by choice`() async throws {
        let paper = try await olga.publish("paper.pdf", "a")
        #expect(try await titles() == ["paper.pdf"])
        for name in ["one.mp3", "one.vtt", "photo.png"] { try await olga.publish(name, name) }
        #expect(try await items().map { $0["transcript"]?.attributes["type"] } == ["text/vtt"])
        try await olga.submitParts(paper.page, ["inFeed": "always"])
        #expect(try await Set(items().map { $0["episodeType"]?.text }) == ["full", nil])
    }

    @Test func `the type follows the present name`() async throws {
        let wrong = try await olga.publish("one", "sound")
        try await olga.publish("one.mp3", "sound")
        try await olga.submit(wrong.page + "/withdraw")
        #expect(try await items().map { $0["enclosure"]?.attributes["type"] } == ["audio/mpeg"])
        #expect(try await site.visitor.page("/f/\(wrong.id)/").text.contains("<audio"))
    }

    @Test func `episodes under one stable name are called by their files`() async throws {
        for name in ["bees.mp3", "wasps.mp3"] { try await olga.put("/olga/latest.mp3?original=\(name)", name) }
        #expect(try await titles() == ["wasps.mp3", "bees.mp3"])
    }

    @Test func `text is kept whole, or refused`() async throws {
        let (page, title, notes) = (
            try await olga.publish("a.mp3", "a").page, "\u{2067}می\u{200C}خواهم\u{2069}\u{200F}!",
            String(repeating: "🐝", count: 50_000)
        )
        try await olga.submitParts(page, ["title": title, "description": notes])
        for text in [notes + "!", "a\u{1B}"] {
            #expect(try await olga.submitParts(page, ["description": text]).status == .badRequest)
        }
        #expect(try await items().map { [$0["title"]?.text, $0["description"]?.text] } == [[title, notes]])
        #expect(try await !olga.page(page).text.contains("maxlength"))
    }

    @Test func `a serial has numbers and a subcategory, and a small cover gets a warning`() async throws {
        let png: [UInt8] =
            Array(
                [
                    [0x89], Array("PNG\r\n\u{1A}\n\0\0\0\rIHDR".utf8), [0, 0, 2, 88, 0, 0, 1, 144, 8, 2],
                    [UInt8](repeating: 0, count: 11), Array("IDAT".utf8),
                ].joined())
        try await olga.submitParts(olga.publish("a.mp3", "a").page, ["season": "2", "number": "5"])
        try await olga.submitParts("/-/feeds/-", Self.details.merging(["serial": "on"]) { $1 }, file: ("a.png", png))
        let show = try await channel()
        #expect(
            [show["type"], show["item"]?["season"], show["item"]?["episode"]].map { $0?.text } == ["serial", "2", "5"])
        #expect(show["category"]?["category"]?.attributes == ["text": "Books"])
        #expect(try await olga.page("/-/feeds/-").text.contains("600 × 400"))
    }

    @Test func `a show moves out, but not to itself`() async throws {
        for (url, status) in [
            ("https://new.example/rss", HTTPStatus.seeOther), ("http://192.0.2.1" + Self.path, .badRequest),
        ] {
            #expect(
                try await olga.submitParts("/-/feeds/-", Self.details.merging(["movedTo": url]) { $1 }).status == status
            )
        }
        let reply = try await site.visitor.page(Self.path)
        #expect(reply.status == .movedPermanently && reply.fields["Location"] == "https://new.example/rss")
        #expect(try await channel()["new-feed-url"]?.text == "https://new.example/rss")
    }

    @Test func `a browser learns how to subscribe`() async throws {
        let browser = ["Accept": "text/html", "Sec-Fetch-Dest": "document"]
        #expect(try await site.visitor.request("GET", Self.path, [], browser).text.contains("<h2>Subscribe"))
        #expect(try await site.visitor.request("GET", Self.path + "?xml", [], browser).text.hasPrefix("<?xml"))
    }

    @Test func `a scheduled episode is not mistaken in a correction, and takes no name once it is withdrawn`()
        async throws
    {
        let live = try await olga.publish("latest.mp3", "a")
        let later = try await olga.publish(
            "latest.mp3", "b", ["date": (NodeInMemory.now + .seconds(60)).iso8601, "days": "1"])
        #expect(try await olga.put("/olga/latest.mp3?correction", "c").status == .conflict)
        #expect(try await olga.submitParts(later.page, ["date": "2030-01-01"]).status == .badRequest)
        try await olga.submit(later.page + "/withdraw")
        site.clock.now.withLock { $0 = $0 + .seconds(90) }
        #expect(try await items().count == 1)
        #expect(site.website.file(named: "latest.mp3", of: "olga")?.file == live.id)
    }
}
