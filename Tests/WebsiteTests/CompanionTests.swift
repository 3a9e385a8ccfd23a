import Catalogue
import Operations
import Primitives
import Storage
import Synchronization
import Testing

@testable import Library

@Suite("What accompanies an episode")
struct CompanionTests {
    private let site: Site
    private let olga: Visitor

    init() async throws {
        site = try await Site()
        olga = try await site.person("olga")
    }

    @Test(arguments: [[:], ["audience": "draft"], ["audience": "private"], ["date": "2090-01-01T10:00"]])
    func `is withdrawn with it`(audience: [String: String]) async throws {
        let page = try await episodeWithCompanions()
        try await olga.submitParts(page, audience)
        try await olga.submit(page + "/withdraw")
        #expect(live() == ["other.vtt"] && site.node.catalogue().postedCount == 1)
    }

    @Test func `expires at the same moment, unless the episode's expiry is lifted`() async throws {
        let (page, later) = (try await episodeWithCompanions(), Duration.seconds(8 * 86_400))
        let all = live()
        try await olga.submitParts(page, ["days": "7"])
        #expect(live(after: .seconds(6 * 86_400)) == all && live(after: later) == ["other.vtt"])
        let postings = site.library.records.publications.all.compactMap { site.node.reading().posting(here: $0.file) }
        #expect(postings.filter { $0.expires == nil }.map(\.name) == ["other.vtt"])
        try await olga.submitParts(page, ["days": "never"])
        #expect(live(after: later) == all)
    }

    @Test func `gets the expiry that its stored record lacks`() async throws {
        try await olga.publish("one.mp3", "sound", ["days": "1"])
        try await olga.publish("one.vtt", "words")
        var records = site.library.records
        for id in records.publications.all.map(\.id) { records.publications[id]?.endsWithEpisode = nil }
        try site.database.write(website: records.takeChanges())
        let restarted = try await Site(after: site)
        #expect(restarted.library.records.publications.all.count { $0.expires == nil } == 1)
        await restarted.library.maintain()
        #expect(restarted.library.records.publications.all.allSatisfy { $0.expires != nil })
    }

    @Test func `keeps an expiry of its own`() async throws {
        let page = try await olga.publish("one.mp3", "sound", ["days": "1"]).page
        try await olga.publish("one.vtt", "words", ["days": "7"])
        try await olga.submitParts(page, ["days": "never"])
        #expect(live(after: .seconds(2 * 86_400)) == ["one.mp3", "one.vtt"])
        #expect(live(after: .seconds(8 * 86_400)) == ["one.mp3"])
    }

    @Test(arguments: ["one.mp3", "one.mp4"]) func `stays for a namesake that lacks it`(name: String) async throws {
        let first = try await olga.publish("one.mp3", "sound").page
        try await olga.publish("one.vtt", "words")
        let second = try await olga.publish(name, "better").page
        try await olga.submit(first + "/withdraw")
        #expect(live() == [name, "one.vtt"])
        try await olga.submit(second + "/withdraw")
        #expect(live() == [])
    }

    @Test func `does not pass to an earlier episode of the same name`() async throws {
        try await olga.publish("latest.mp3", "first")
        site.clock.now.withLock { $0 = $0 + .seconds(600) }
        let page = try await olga.publish("latest.mp3", "second").page
        try await olga.publish("latest.vtt", "words")
        try await olga.submit(page + "/withdraw")
        #expect(live() == ["latest.mp3"])
    }

    @Test func `is no document that has an audience of its own`() async throws {
        try await olga.publish("one.pdf", "slides")
        let pages = [
            try await olga.publish("one.mp3", "sound", ["audience": "draft"]).page,
            try await olga.publish("two.mp3", "other").page,
        ]
        try await olga.publish("two.txt", "notes", ["audience": "draft"])
        for page in pages { try await olga.submit(page + "/withdraw") }
        #expect(live() == ["one.pdf", "two.txt"])
    }

    /// Returns the path of the episode's page.
    private func episodeWithCompanions() async throws -> String {
        let page = try await olga.publish("one.mp3", "sound").page
        for name in ["one.vtt", "one.en.srt", "one.json", "one.pdf", "other.vtt"] { try await olga.publish(name, name) }
        try await olga.submitParts(page, file: ("cover.jpg", [0xFF, 0xD8, 0xFF, 0xE0]), in: "image")
        #expect(live().count == 7)
        return page
    }

    private func live(after time: Duration = .zero) -> [String] {
        site.library.records.publications.all.filter { !$0.hasEnded(at: NodeInMemory.now + time) }.map(\.name).sorted()
    }
}
