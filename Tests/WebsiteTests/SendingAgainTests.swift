import Catalogue
import Claims
import Edge
import Operations
import Primitives
import Synchronization
import Testing

@testable import Library
@testable import Website

@Suite("Sending a file again")
struct SendingAgainTests {
    private let site: Site
    private let olga: Visitor

    init() async throws {
        site = try await Site()
        olga = try await site.person("olga")
    }

    enum Way: CaseIterable { case post, postAs, put, upload, earlierDate, resumable, folder }

    @Test(
        arguments: [["audience": "private"], ["audience": "draft"], ["date": "2090-01-01T10:00"], ["days": "7"]],
        Way.allCases)
    func `keeps its limits`(limit: [String: String], way: Way) async throws {
        let page = try await olga.publish("one.mp3", "sound").page
        try await olga.submitParts(page, limit)
        let (before, posted) = (live, postings)
        let send = { try await self.send("sound", by: way) }
        if way == .folder, limit["days"] == nil {
            await #expect(throws: AdminError.self) { try await send() }
        } else if way == .earlierDate, limit["days"] != nil {
            #expect(try await send() == .conflict)
        } else {
            #expect([.ok, .created].contains(try await send()))
        }
        #expect(live.map(\.claim) == before.map(\.claim) && live.map(\.audience) == before.map(\.audience))
        #expect(postings == posted)
    }

    @Test(arguments: ["draft", "private"], [false, true])
    func `shows members nothing while it waits for its name`(audience: String, replaces: Bool) async throws {
        try await olga.submitParts(olga.publish("one.mp3", "sound").page, ["audience": audience])
        let (before, posted) = (live.map(\.audience), postings)
        let link = try await post("sound", as: "one.mp3", replacing: replaces)
        #expect(link.heldBack?.name == "olga/one.mp3" && postings == posted)
        var request = StableNameRequest(name: "olga/one.mp3", file: link.posting.file)
        (request.title, request.replacesTerms) = ("New title", replaces)
        _ = try await site.website.assign(request)
        #expect(live.map(\.audience) == before && live.map(\.title) == ["New title"])
        #expect(try await site.library.claims(on: link.posting.file).map(\.kind) == [.publication])
    }

    @Test func `shows members nothing while it waits for its path`() async throws {
        let file = try await olga.publish("one.mp3", "sound", ["audience": "draft"]).id
        _ = try await olga.request(
            "POST", "/-/trees/files?name=one.mp3", Array("sound".utf8), ["Potluck-Token": olga.token])
        #expect(postings == [file: Terms(list: [])])
        try await olga.put("/olga/public/one.mp3", "sound")
        #expect(postings == [file: Terms()])
    }

    @Test func `finds a draft behind a later file of its name, and in another collection`() async throws {
        for title in ["Day", "Night"] { try await olga.submit("/-/feeds", ["title": title, "kind": "show"]) }
        try await olga.publish("one.mp3", "sound", ["audience": "draft", "collection": "day"])
        try await olga.publish("one.mp3", "other")
        try await olga.publish("one.mp3", "sound")
        try await olga.publish("one.mp3", "sound", ["collection": "night"])
        #expect(Set(live.map { "\($0.collection ?? "") \($0.isListed)" }) == ["day false", "night false", " true"])
        #expect(live.count == 3)
    }

    @Test(arguments: ["everybody", "draft", "private"])
    func `does not publish what a correction has replaced`(audience: String) async throws {
        let page = try await olga.publish("one.mp3", "libel").page
        try await olga.submitParts(page, ["audience": audience], file: ("one.mp3", Array("sound".utf8)), in: "file")
        let posted = postings
        #expect(try await send("libel", by: .put) == .conflict)
        await #expect(throws: AdminError.self) { try await send("libel", by: .postAs) }
        #expect(postings == posted && live.count(where: \.standsAlone) == 1)
    }

    @Test func `publishes a draft's content under a new name, or for another account`() async throws {
        try await olga.publish("one.mp3", "sound", ["audience": "draft"])
        #expect(try await olga.put("/olga/one.mp3", "sound").fields["Potluck-Held-Back"] == "?1")
        #expect(try await olga.put("/olga/two.mp3", "sound").fields["Potluck-Held-Back"] == nil)
        try await site.person("otto").put("/otto/one.mp3", "sound")
        #expect(Set(live.compactMap(\.stableName?.description)) == ["olga/two.mp3", "otto/one.mp3"])
    }

    @Test func `makes a private file public only with --replace`() async throws {
        var files: [FileID] = []
        for (isPrivate, replaces) in [(true, false), (false, false), (false, false), (false, true)] {
            let request = PostRequest(
                name: "a.txt", mediaType: "text/plain", length: ByteCount(4), isReplacing: replaces,
                isPrivate: isPrivate)
            files.append(try await site.library.post([(request, Array("text".utf8))])[0].posting.file)
        }
        #expect(files.map(\.isPrivate) == [true, true, true, false] && Set(files).count == 2)
    }

    private var live: [Publication] { site.library.records.publications.all.filter { !$0.isWithdrawn } }

    /// Who may hold each posted file, and until when.
    private var postings: [FileID: Terms] {
        let files = site.library.records.publications.all.map(\.file) + site.library.privateLinks.keys
        let posted = Set(files).compactMap(site.node.reading().posting(here:))
        return Dictionary(
            uniqueKeysWithValues: posted.map { ($0.file, Terms(list: $0.audience.list, expires: $0.expires)) })
    }

    private func post(_ text: String, as name: String, replacing: Bool = false) async throws -> PostedLink {
        var request = PostRequest(
            name: name, mediaType: "audio/mpeg", length: ByteCount(text.utf8.count), isReplacing: replacing)
        (request.account, request.stableName) = ("olga", StableName(account: "olga", name: name))
        return try await site.library.post([(request, Array(text.utf8))])[0]
    }

    private func send(_ text: String, by way: Way) async throws -> HTTPStatus {
        let fields = ["Potluck-Token": olga.token]
        switch way {
        case .post:
            try await site.post(text, as: "one.mp3")
        case .postAs:
            let file = try await post(text, as: "one.mp3").posting.file
            _ = try await site.website.assign(StableNameRequest(name: "olga/one.mp3", file: file))
        case .put:
            return try await olga.put("/olga/one.mp3", text).status
        case .upload, .earlierDate:
            let query = way == .upload ? "audience=everybody" : "date=2080-01-01T10:00"
            return try await olga.request("POST", "/-/uploads?name=one.mp3&" + query, Array(text.utf8), fields).status
        case .resumable:
            let upload = try #require(
                try await olga.createUpload("one.mp3", length: text.utf8.count).fields["Location"])
            return try await olga.append(text, to: upload, at: 0, isLast: true).status
        case .folder:
            var change = TreeChange(try TreeFolder(checking: "olga/"))
            change.files = ["one.mp3": try #require(site.library.contents.files(withContentOf: live[0].file).first)]
            guard try await !site.website.perform(change).missing.isEmpty else { break }
            _ = try await olga.request("POST", "/-/trees/files?name=one.mp3", Array(text.utf8), fields)
            _ = try await site.website.perform(change)
        }
        return .ok
    }
}
