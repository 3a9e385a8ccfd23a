import Catalogue
import Edge
import Foundation
import Primitives
import Testing

@testable import Library
@testable import Website

@Suite("What is unpublished stays so")
struct UnpublishedTests {
    private let site: Site
    private let olga: Visitor

    init() async throws {
        site = try await Site()
        olga = try await site.person("olga")
    }

    /// Whether the page and the feed have this text.
    private func shows(_ text: String, at path: String = "/olga/") async throws -> [Bool] {
        try await [site.visitor.page(path), site.visitor.page(path + "feed.xml")].map { $0.text.contains(text) }
    }

    @Test(arguments: [["audience": "private"], ["audience": "draft"], ["date": "2090-01-01T10:00"]], [true, false])
    func `a transcript follows its episode`(hiding: [String: String], comesLater: Bool) async throws {
        let episode = try await olga.publish("one.mp3", "sound")
        if comesLater { try await olga.submitParts(episode.page, hiding) }
        try await olga.publish("one.vtt", "words")
        if !comesLater { try await olga.submitParts(episode.page, hiding) }
        #expect(try await shows("one.vtt") == [false, false])
        try await olga.submitParts(episode.page, ["audience": "everybody", "date": "2020-01-01T10:00"])
        #expect(try await shows("one.vtt") == [true, true])
        let page = try await site.visitor.page("/olga/").text
        #expect(page.ranges(of: "<li>").count == 1 && page.contains("<audio"))
    }

    @Test(arguments: ["one.vtt", "one.en.vtt"]) func `an earlier transcript waits for its episode, and leaves with it`(
        name: String
    ) async throws {
        try await olga.publish(name, "words")
        let page = try await upload("one.mp3", for: "private")
        #expect(try await shows(name) == [false, false])
        try await olga.submitParts(page, ["audience": "everybody"])
        #expect(try await shows(name) == [true, true])
        try await olga.submit(page + "/withdraw")
        #expect(try await shows(name) == [false, false])
    }

    @Test(arguments: ["draft", "private"], [true, false])
    func `a transcript without a collection joins its episode in one`(audience: String, comesFirst: Bool) async throws {
        try await olga.submit("/-/feeds", ["title": "Night", "kind": "show"])
        if comesFirst { try await olga.publish("one.vtt", "words") }
        let page = try await upload("one.mp3&collection=night", for: audience)
        if !comesFirst { try await olga.publish("one.vtt", "words") }
        #expect(try await shows("one.vtt") + shows("one.vtt", at: "/olga/night/") == [false, false, false, false])
        try await olga.submitParts(page, ["audience": "everybody", "collection": "night"])
        #expect(try await shows("one.vtt") + shows("one.vtt", at: "/olga/night/") == [false, false, true, true])
    }

    @Test func `a draft in another show takes no transcript from its namesake`() async throws {
        try await olga.submit("/-/feeds", ["title": "Night", "kind": "show"])
        for name in ["one.mp3", "one.vtt"] { try await olga.publish(name, "public \(name)") }
        try await upload("one.mp3&collection=night", for: "draft")
        #expect(try await shows("one.vtt") == [true, true])
    }

    @Test func `a new show is named only with its first public episode`() async throws {
        try await olga.submit("/-/feeds", ["title": "Night", "kind": "show"])
        let page = try await upload("one.mp3&collection=night", for: "draft")
        #expect(try await !site.visitor.page("/olga/").text.contains("Night"))
        try await olga.submitParts(page, ["audience": "everybody", "collection": "night"])
        #expect(try await site.visitor.page("/olga/").text.contains("Night"))
    }

    @Test func `a transcript that is a draft by itself stays one`() async throws {
        let episode = try await olga.publish("one.mp3", "sound")
        try await olga.publish("one.vtt", "words", ["audience": "draft"])
        for audience in ["draft", "everybody", "private", "everybody"] {
            try await olga.submitParts(episode.page, ["audience": audience])
        }
        #expect(try await shows("one.vtt") + shows("one.mp3") == [false, false, true, true])
    }

    @Test func `only a narrower audience ends links`() async throws {
        let episode = try await olga.publish("one.mp3", "sound")
        try await olga.publish("one.vtt", "words")
        for (audience, wanted) in [("private", [2, 0]), ("everybody", [2, 2])] {
            try await olga.submitParts(episode.page, ["audience": audience])
            let files = site.website.library.records.publications.all.filter { !$0.isWithdrawn }.map(\.file)
            #expect([files.count { $0.isPrivate }, files.count { !$0.isPrivate }] == wanted)
        }
    }

    @Test func `a published file cannot be uploaded again as a draft`() async throws {
        try await olga.publish("one.mp3", "sound")
        let reply = try await olga.request(
            "POST", "/-/uploads?name=one.mp3&audience=draft&title=Unannounced", Array("sound".utf8),
            ["Potluck-Token": olga.token, "Upload-Complete": "?1"])
        #expect(reply.text.contains("published already"))
        #expect(site.website.library.records.uploads.all.allSatisfy { $0.publication != nil })
        #expect(try await shows("Unannounced") == [false, false])
    }

    @Test(arguments: ["show", "part"]) func `only a part of the main feed reaches its subscribers`(kind: String)
        async throws
    {
        try await olga.submit("/-/feeds", ["title": "Night", "kind": kind])
        try await olga.publish("night.mp3", "sound", ["collection": "night"])
        #expect(try await shows("night.mp3", at: "/olga/night/") == [true, true])
        #expect(try await shows("night.mp3") == [kind == "part", kind == "part"])
        try await olga.submit("/-/feeds/night/remove")
        #expect(try await shows("night.mp3")[1] == (kind == "part"))
    }

    @Test(arguments: [("everybody", "private"), ("private", "draft")], [true, false])
    func `notes that are held back by themselves do not appear with their episode`(
        audiences: (episode: String, notes: String), comeFirst: Bool
    ) async throws {
        if comeFirst { try await upload("one.txt", for: audiences.notes) }
        let page = try await upload("one.mp3", for: audiences.episode)
        if !comeFirst { try await upload("one.txt", for: audiences.notes) }
        for audience in ["private", "everybody"] { try await olga.submitParts(page, ["audience": audience]) }
        #expect(try await shows("one.txt") + shows("one.mp3") == [false, false, true, true])
    }

    @Test(arguments: [["audience": "private"], ["audience": "draft"], ["date": "2090-01-01T10:00"]])
    func `an old tab does not publish an episode again`(hiding: [String: String]) async throws {
        let episode = try await olga.publish("one.mp3", "sound")
        var fields = ["title": "Corrected"]
        for match in try await olga.page(episode.page).text.matches(of: #/name="was-(\w+)" value="([^"]*)"/#) {
            for prefix in ["", "was-"] { fields[prefix + match.1] = String(match.2) }
        }
        #expect(fields["audience"] == "everybody" && fields["date"]?.isEmpty == false)
        for form in [hiding, fields] { try await olga.submitParts(episode.page, form) }
        #expect(try await shows("one.mp3") == [false, false])
        #expect(try await olga.page(episode.page).text.contains("Corrected"))
    }

    @Test(arguments: [
        ["audience": "private"], ["audience": "draft"], ["audience": "everybody", "date": "2090-01-01T10:00"],
    ])
    func `an upload can be held back after it has begun`(hiding: [String: String]) async throws {
        _ = try await olga.request(
            "POST", "/-/uploads?name=one.mp3", [],
            ["Potluck-Token": olga.token, "Upload-Complete": "?0", "Upload-Length": "5"])
        let path = "/-/uploads/" + (try #require(site.website.library.records.uploads.all.first).id)
        try await olga.submit(path, hiding)
        _ = try await olga.request(
            "PATCH", path, Array("sound".utf8),
            ["Potluck-Token": olga.token, "Content-Type": "application/partial-upload", "Upload-Offset": "0"])
        #expect(site.website.library.records.publications.all.map(\.isListed) == [false])
    }

    @Test(arguments: [("audience", "private"), ("audience", "draft"), ("date", "2090-01-01T10:00")])
    func `an old tab that shows a hidden episode publishes nothing`(field: String, value: String) async throws {
        let episode = try await olga.publish("one.mp3", "sound")
        try await olga.submitParts(episode.page, ["title": "Unannounced", field: value, "was-" + field: value])
        #expect(try await shows("Unannounced") == [false, false])
        #expect(try await olga.page(episode.page).text.contains("Unannounced"))
    }

    /// Returns the path of its page. Unlike `publish`, this needs no link, which a private file lacks in these tests.
    @discardableResult
    private func upload(_ name: String, for audience: String) async throws -> String {
        try await olga.request(
            "POST", "/-/uploads?name=\(name)&audience=\(audience)", Array(name.utf8),
            ["Potluck-Token": olga.token, "Upload-Complete": "?1"]
        ).find(#/(/-/files/\w+)/#)
    }
}
