import Claims
import Foundation
import Indexes
import Operations
import Primitives
import Routing
import Storage
import Testing
import Transport

@testable import Edge
@testable import Library
@testable import Website

/// Requests at the network's name, at a node other than the publisher.
@Suite("A member's names") final class MemberNameTests: Sendable {
    private struct Away: NameHost {
        func url(ofAnswering publisher: NodeID) -> String? { nil }
        func borrowed(_ file: FileID, called name: String) -> (content: PathFile.Content, body: any FileBody)? { nil }
    }

    private static let host = "attic.example"
    private let path = NSTemporaryDirectory() + "potluck-\(UUID())"
    private let publisher: Site
    private let member: Site
    private let paul: Visitor
    private let store: IndexStore

    init() async throws {
        try FileManager.default.createDirectory(atPath: path, withIntermediateDirectories: true)
        (publisher, member, store) = try await (Site(), Site(seed: 2), IndexStore(at: path + "/indexes"))
        paul = try await publisher.person("paul")
        member.library.names.attach(store, at: Self.host, Away())
    }

    deinit { try? FileManager.default.removeItem(atPath: path) }

    @Test(arguments: [
        "/paul/feed.xml", "/paul/", "/paul/d/", "/paul/d", "/paul/1.mp3", "/paul/gone.mp3", "/paul/none", "/Paul/1.mp3",
    ])
    func `give the publisher's answer`(path: String) async throws {
        for number in 1...3 { try await paul.publish("\(number).mp3", "sound \(number)", ["title": "<b> & \(number)"]) }
        try await paul.submit(paul.publish("gone.mp3", "gone").page + "/withdraw")
        for name in ["d/a b", "d/e/f", "d/e/g", "d/é"] { try await paul.put("/paul/" + TreePath.encoded(name), name) }
        publisher.library.readAppeal { Appeal(url: "http://a.example", thanking: [("<ben>", nil), ("carl", "otto")]) }
        try await share(publisher)
        let (wanted, found) = try await (publisher.visitor.request("GET", path), member.visitor.request("GET", path))
        #expect(found.status == wanted.status && found.fields["Location"] == wanted.fields["Location"])
        // This member has no postings, so it offers to look the checksums up.
        let text = wanted.text.replacing(
            /(<li><a href="([^"]+)">[^<]*<\/a><small>[^<]*<button[^<]*<\/button><\/small><p>)SHA-256 <code>\w{64}<\/code>/
        ) {
            #"\#($0.1)<button formaction="\#($0.2).sha256">SHA-256</button>"#
        }
        #expect(found.text == text.replacing("http://192.0.2.1", with: "https://" + Self.host))
    }

    @Test(arguments: ["--data=/", "http://a.example/\nreboot"])
    func `put only a web address into the command for supporters`(url: String) {
        #expect(Appeal(url: url, thanking: [("a\nb", nil)])?.checked(for: "paul") == nil)
    }

    @Test func `do not deny a file that changes too often for them while its publisher is away`() async throws {
        for number in 0..<5 { try await paul.put("/paul/apt/state", "\(number)") }
        try await share(publisher)
        #expect(try await member.visitor.request("GET", "/paul/apt/").text.contains(#"href="state""#))
        let error = await #expect(throws: HTTPError.self) { try await self.read("state", from: .v4(1)) }
        #expect(error?.status == .unavailable)
    }

    @Test func `have nothing that is private or unpublished`() async throws {
        try await paul.publish("public.mp3", "public")
        let hidden = try await [
            paul.publish("hidden-1.mp3", "private", ["title": "hidden"]).id,
            paul.publish("hidden-2.mp3", "draft", ["title": "hidden"]).id,
            paul.publish("hidden-3.mp3", "list", ["title": "hidden"]).id,
        ]
        try await paul.put("/paul/d/hidden-4", "path for a list")
        let (own, file) = (
            publisher.node.identity.nodeID,
            try await publisher.library.file(at: StableName(checking: "paul/d/hidden-4"))
        )
        try await publisher.library.transact { change in
            for var publication in change.records.publications.all {
                if publication.file == hidden[0] { publication.role = .unlisted }
                if publication.file == hidden[1] { publication.hold = .draft }
                if publication.file == hidden[2] { (publication.role, publication.list) = (.unlisted, [own]) }
                change.records.publications.save(publication)
            }
            for var claim in try change.liveClaims(on: file) {
                claim.terms.list = [own]
                try change.save(claim)
            }
        }
        _ = try await publisher.person("hidden")
        let key = try await share(publisher)
        let bytes = try store.blocks(#require(try store.contents(of: key)).ids, of: key).joined()
        #expect(bytes.contains("public.mp3".utf8))
        for secret in [Array("hidden".utf8)] + (hidden + [file]).flatMap({ [$0.bytes.array, Array("\($0)".utf8)] }) {
            #expect(!bytes.contains(secret))
        }
    }

    @Test func `are never markup that runs`() async throws {
        let script = #"<h:script xmlns:h="http://www.w3.org/1999/xhtml">alert(1)</h:script>"#
        try await paul.publish("a.mp3", "sound", ["title": "<script>", "description": "<script>alert(1)</script>"])
        try await publisher.library.change { records in
            records.channels["paul"]?.extras = "<copyright>Paul</copyright>\n\(script)<copyright>\(script)</copyright>"
            records.channels["paul"]?.movedTo = "javascript:alert(1)"
            records.channels["paul"]?.webPage = "javascript:alert(1)"
            for var publication in records.publications.all {
                publication.episode = EpisodeDetails()
                publication.episode?.extras = "</item>" + script
                records.publications.save(publication)
            }
        }
        try await share(publisher)
        let feed = try await member.visitor.request("GET", "/paul/feed.xml")
        #expect(feed.status == .ok && feed.text.contains("<copyright>Paul</copyright>"))
        for text in try await [feed.text, member.visitor.page("/paul/").text] {
            #expect(!["<script>", ":script", "xhtml", "javascript:"].contains(where: text.contains))
        }
    }

    @Test(arguments: [false, true]) func `belong to whoever had them first, in any order of arrival`(isReversed: Bool)
        async throws
    {
        let other = try await Site(seed: 3)
        try await paul.publish("first.mp3", "first")
        try await other.person("paul").publish("second.mp3", "second")
        for (site, since) in isReversed ? [(other, 2), (publisher, 1)] : [(publisher, 1), (other, 2)] {
            try await share(site, since: Int64(since))
        }
        #expect(try await member.visitor.page("/paul/").text.contains("first.mp3"))
        #expect(
            [publisher, other].map { member.library.names.taken(from: $0.node.identity.nodeID) } == [[], ["paul"]])
        member.library.names.reload(publisher.node.identity.nodeID, isMember: false)
        #expect(try await member.visitor.page("/paul/").text.contains("second.mp3"))
        member.library.names.deny([other.node.identity.nodeID])
        #expect(try await member.visitor.page("/paul/").status == HTTPError(GoneReason.denied).status)
    }

    @Test func `lack a collection that has come in unpublished`() async throws {
        try await paul.publish("1.mp3", "sound")
        try await paul.publish("2.mp3", "for friends")
        try await publisher.library.change { records in
            for var publication in records.publications.all where publication.name == "2.mp3" {
                (publication.collection, publication.list) = ("bonus", [NodeID(.zero)])
                records.publications.save(publication)
            }
        }
        for isHeld in [true, false] {
            try await publisher.library.change { records in
                var channel = Channel(account: "paul", collection: "bonus", title: "Bonus", at: "http://192.0.2.1")
                channel.held = isHeld ? channel.details : nil
                records.channels.save(channel)
            }
            try await share(publisher)
            #expect(try await member.visitor.request("GET", "/paul/").text.contains("Bonus") == !isHeld)
        }
    }

    @Test func `give each reader the files of the index that it has`() async throws {
        var files: [FileID] = []
        for version in 1...2 {
            for name in ["InRelease", "Packages"] { try await paul.put("/paul/apt/\(name)", "\(name) \(version)") }
            files.append(try await publisher.library.file(at: StableName(checking: "paul/apt/Packages")))
            try await share(publisher)
            _ = try await read("InRelease", from: .v4(UInt32(version)))
        }
        #expect(try await [read("Packages", from: .v4(1)), read("Packages", from: .v4(2))] == files)
    }

    private func read(_ name: String, from client: IPAddress) async throws -> FileID? {
        var head = HTTPRequestHead()
        try Array("GET / HTTP/1.1\r\nHost: \(Self.host)\r\n\r\n".utf8).withUnsafeBytes { try head.parse($0) }
        let request = PathRequest(
            segments: ["paul", "apt", name], encodedPath: "", head: head, client: client, connection: 0)
        guard case .posted(let file) = try await member.library.file(at: request)?.content else { return nil }
        return file
    }

    @discardableResult
    private func share(_ site: Site, since: Int64 = 0) async throws -> IndexPointer.Key {
        site.library.node.forgetSnapshot()
        let (names, key) = (try await site.library.ownNames(), IndexPointer.Key(.names, of: site.node.identity.nodeID))
        let times = Dictionary(uniqueKeysWithValues: names.names(after: []).map { ($0, WallTime(milliseconds: since)) })
        let (root, size, _, _) = try store.build(key) { try names.write(since: times, into: &$0) }
        let time = (try store.pointer(of: key)?.time ?? NodeInMemory.now) + .seconds(1)
        try store.adopt(IndexPointer(key, time: time, root: root, size: size, note: Array(Self.host.utf8)))
        member.library.names.reload(key.publisher)
        return key
    }
}
