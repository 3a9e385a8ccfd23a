import Catalogue
import Library
import Operations
import Primitives
import Testing

@testable import Edge
@testable import Website

@Suite("A tree")
struct TreeTests {
    private let site: Site
    private let paul: Visitor

    init() async throws {
        site = try await Site(mirrors: ["paul/d/": ["<i>.example"]])
        paul = try await site.person("paul")
    }

    @Test func `does not change while a file is missing, even if another account has it`() async throws {
        let (own, other) = (try await stage("own"), try await site.person("otto").publish("a.txt", "other").id)
        #expect(try await change(["a": own, "b": other]).missing == [other])
        #expect(try await read("a") == nil)
    }

    @Test func `gives each reader the files of the index that it has`() async throws {
        let (old, new) = (try await stage("old packages"), try await stage("new packages"))
        try await change(["InRelease": stage("old index"), "Packages": old])
        _ = try await read("InRelease", connection: 1)
        try await change(["InRelease": stage("new index"), "Packages": new])
        #expect(try await read("Packages", connection: 2) == old)
        _ = try await read("InRelease", connection: 3)
        #expect(try await read("Packages", connection: 3) == new)
        #expect(try await read("Packages", connection: 1) == old)
    }

    @Test func `keeps a deleted file at its path, but not in its index`() async throws {
        let file = try await stage("one")
        try await change(["d/gone": file, "d/kept": file])
        #expect(try await change(["d/kept": file]).deleted == 1)
        #expect(try await read("d/gone") == file)
        #expect(try await links(at: "/paul/d/") == ["../", "kept"])
    }

    @Test func `does not fall back to a replaced or deleted file when it ends at once`() async throws {
        try await change(["a": stage("first"), "b": stage("other")])
        try await change(["a": stage("second")])
        #expect(try await change([:], keeps: .zero).deleted == 2)
        #expect(try await [read("a"), read("b")] == [nil, nil])
    }

    @Test func `withdraws only the files on which nobody else relies`() async throws {
        let files = try await [
            "alone": stage("alone"), "published": stage("published"), "posted": stage("posted"),
            "shared": stage("shared"),
        ]
        try await change(files)
        try await site.person("otto").publish("b.txt", "published")
        try await site.person("otto").put("/otto/c/d.txt", "shared")
        try await site.post("posted")
        try await change([:], keeps: .zero)
        #expect(files.filter { site.node.reading().posting(here: $1) == nil }.map(\.key) == ["alone"])
    }

    @Test func `keeps a file whose publication is withdrawn, until it deletes the file itself`() async throws {
        let (file, page) = try await paul.publish("a.txt", "text")
        try await change(["b/a.txt": stage("text")])
        try await paul.submit(page + "/withdraw")
        #expect(site.node.reading().posting(here: file) != nil)
        try await change([:], keeps: .zero)
        #expect(site.node.reading().posting(here: file) == nil)
    }

    @Test func `serves a path that is called like the link of another path`() async throws {
        var request = PostRequest(name: "a.txt", mediaType: "text/plain", length: ByteCount(4))
        request.account = "paul"
        _ = try await site.library.post([(request, Array("text".utf8))])
        let file = try await stage("text")
        _ = try await site.website.assign(StableNameRequest(name: "paul/b/a.txt", file: file))
        try await change(["a.txt": file])
        #expect(try await read("a.txt") == file)
    }

    @Test func `and a publication take a name from each other`() async throws {
        let (published, inTree) = (try await paul.publish("a.txt", "first").id, try await stage("second"))
        try await change(["a.txt": inTree])
        #expect(try await read("a.txt") == inTree)
        try await paul.publish("a.txt", "first")
        #expect(try await read("a.txt") == nil)
        #expect(site.website.file(named: "a.txt", of: "paul")?.file == published)
    }

    @Test func `binds a published playlist to its path only if there are folders beside it`() async throws {
        try await paul.publish("radio.m3u", "https://radio.example/live")
        var head = HTTPRequestHead()
        try Array("GET / HTTP/1.0\r\nUser-Agent: player\r\n\r\n".utf8).withUnsafeBytes { try head.parse($0) }
        let request = PathRequest(
            segments: ["paul", "radio.m3u"], encodedPath: "", head: head, client: .v4(1), connection: 1)
        #expect(try await site.library.file(at: request)?.mayLeavePath == true)
        try await paul.put("/paul/low/0.ts", "segment")
        #expect(try await site.library.file(at: request)?.mayLeavePath == false)
    }

    @Test func `lists names that sort around a slash, as text`() async throws {
        let file = try await stage("one")
        try await change(["a.b": file, "a/x": file, "a/y/z": file, "a0": file, "<i>:\"": file, "a/\u{301}": file])
        #expect(try await links(at: "/paul/") == ["a/", "%3Ci%3E%3A%22", "a.b", "a0"])
        #expect(try await links(at: "/paul/./a//") == ["../", "y/", "x", "%CC%81"])
        #expect(try await !paul.page("/paul/").text.contains("<i>"))
    }

    @Test(arguments: [
        ("2.0/notes.txt", "2.0"), ("2.0", "2.0/notes.txt"), ("a/b/c/d", "a/b"), ("a/b", "a/b/c/d"),
    ])
    func `refuses a file at a folder's name, and a folder at a file's`(first: String, second: String) async throws {
        #expect(try await paul.put("/paul/" + first, "first").status == .created)
        #expect(try await paul.put("/paul/" + second, "second").status == .conflict)
        var request = PostRequest(name: "x", mediaType: "text/plain", length: ByteCount(6))
        (request.account, request.stableName) = ("paul", StableName(account: "paul", name: second))
        await #expect(throws: AdminError.self) { try await site.library.post([(request, Array("second".utf8))]) }
        #expect(site.node.catalogue().postedCount == 1)

        let file = try await stage("second")
        await #expect(throws: AdminError.self) {
            try await site.website.assign(StableNameRequest(name: "paul/" + second, file: file))
        }
        var tree = TreeChange(try TreeFolder(checking: "paul/"))
        tree.files = [second: file]
        await #expect(throws: AdminError.self) { try await site.website.perform(tree) }
        #expect(
            try await paul.request("DELETE", "/paul/" + first, [], ["Potluck-Token": paul.token]).status == .noContent)
        #expect(try await paul.put("/paul/" + second, "second").status == .created)
    }

    @Test func `lets a file and a folder change places only if the earlier one is deleted`() async throws {
        let file = try await stage("one")
        await #expect(throws: AdminError.self) { try await change(["a": file, "a/b": file]) }
        await #expect(throws: AdminError.self) { try await change(["feed.xml/b": file]) }
        try await change(["a": file])
        await #expect(throws: AdminError.self) { try await change(["a": file, "a/b": file]) }
        try await change(["a/b": file])
        #expect(try await links(at: "/paul/") == ["a/"])
        await #expect(throws: AdminError.self) { try await change(["a": file, "a/b": file]) }
        try await change(["a": file])
        #expect(try await links(at: "/paul/") == ["a"])
    }

    @Test func `refuses an upload with the name of a folder or a collection`() async throws {
        try await paul.put("/paul/2.0/notes.txt", "notes")
        try await paul.submit("/-/feeds", ["title": "Night", "kind": "show"])
        for name in ["2.0", "night"] {
            #expect(try await paul.createUpload(name, length: 4).status == .conflict)
            #expect(try await paul.submitParts("/-/files", file: (name, [1, 2, 3])).status == .conflict)
        }
        #expect(site.library.records.publications.all.isEmpty)
    }

    @Test(arguments: [true, false]) func `links to each public name below the account`(hasFolder: Bool) async throws {
        if hasFolder { try await paul.put("/paul/1.0/app.zip", "app") }
        let names = (100..<160).map { "\($0).zip" }
        for name in names + ["gone.zip"] { try await paul.put("/paul/" + name, name) }
        try await paul.submit(paul.publish("gone.zip", "later").page + "/withdraw")
        try await paul.publish("draft.zip", "draft", ["audience": "draft"])
        let page = try await site.visitor.page("/paul/").text
        #expect(page.matches(of: #/href="/paul/([^"]+\.zip)"/#).map { String($0.1) } == names)
    }

    @Test func `counts against the account's disk`() async throws {
        let small = try await site.person("sam", AccountLimits(disk: ByteCount(10)))
        #expect(try await small.put("/sam/a/1", "123456").status == .created)
        #expect(try await small.put("/sam/a/2", "654321").status == .contentTooLarge)
        #expect(try await small.put("/sam/3", "654321").status == .contentTooLarge)
    }

    @Test func `takes a token only for publishing, on a safe connection, until it is revoked`() async throws {
        let token = try await site.website.perform(TokenRequest(.add, account: "paul"))[0]
        var job = Visitor(site: site, fields: ["Authorization": "Bearer \(try #require(token.token))"])
        _ = try await site.person("otto")
        #expect(try await job.put("/paul/a/b", "text").status == .created)
        #expect(try await job.put("/otto/a/b", "text").status == .forbidden)
        #expect(try await job.request("GET", "/-/account").status == .forbidden)
        job.protection = .none
        #expect(try await job.put("/paul/a/b", "text").status == .forbidden)
        job.protection = .encrypted
        _ = try await site.website.perform(TokenRequest(.revoke, account: "paul", token: token.id))
        #expect(try await job.put("/paul/a/b", "text").status == .forbidden)
    }

    @Test(arguments: ["../otto/a", "a/../../b", "feed.xml", ".", "a\u{202E}b", String(repeating: "a/", count: 600)])
    func `refuses a path`(path: String) {
        #expect(throws: AdminError.self) {
            try TreeChange(Array("\(FileID(.zero)) \(path)\n".utf8)) { $0 == "folder" ? "paul" : "" }
        }
    }

    @Test func `knows that a file vouches for others while any of its names does`() async throws {
        let (file, length) = (try await stage("key"), ByteCount.megabytes(1))
        try await change(["a.bin": file])
        #expect(!site.library.vouchesForOthers(file, length: length))
        try await change(["a.bin": file, "d/key.asc": file])
        #expect(site.library.vouchesForOthers(file, length: length))
        #expect(!site.library.vouchesForOthers(file, length: .gigabytes(1)))
        #expect(try await Site(after: site).library.vouchesForOthers(file, length: length))
        try await change(["a.bin": file], keeps: .zero)
        #expect(!site.library.vouchesForOthers(file, length: length))
    }

    @Test func `has no limit on index pages but that of files, and no date that hides what is below`() async throws {
        try await change(["d/a": stage("abc")])
        var statuses: Set<HTTPStatus> = []
        for _ in 0..<4100 {
            let since = ["If-Modified-Since": Feed.date(NodeInMemory.now)]
            statuses.insert(try await site.visitor.request("GET", "/paul/d/", [], since).status)
        }
        #expect(statuses == [.ok])
    }

    @Test func `has a page with dates, checksums and thanks, which gives programs only links to its entries`()
        async throws
    {
        let file = try await stage("abc")
        try await change(["d/1.10.zip": file, "d/1.9.zip": file, "d/2.0/a": file, "d/2.0-rc1/a": file])
        site.library.readAppeal { Appeal(url: "http://a.example", thanking: [("ben", nil), ("carl", "otto")]) }
        #expect(try await site.visitor.page("/paul/d/").text.contains(#"href="/-/page?path=paul/d/1.9.zip""#))
        let page = try await site.visitor.request("GET", "/paul/d/", [], ["Accept": "*/*"]).text
        let links = page.matches(of: /<a [^>]*href="([^"]+)"/).map(\.1)
        #expect(links == ["/", "../", "2.0-rc1/", "2.0/", "1.9.zip", "1.10.zip"])
        for part in [
            English().date(NodeInMemory.now), "ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad",
            "<bdi>&lt;i&gt;.example</bdi>, <bdi>ben</bdi></p>", "--support http://a.example/paul/<",
        ] {
            #expect(page.contains(part))
        }
    }

    @Test func `leaves the checksums out of a long index`() async throws {
        let (file, names) = (try await stage("abc"), (0...Visit.checksumLimit).map { "\($0)" })
        try await change(Dictionary(uniqueKeysWithValues: names.map { ($0, file) }))
        #expect(try await links(at: "/paul/") == names)
        #expect(try await !site.visitor.page("/paul/").text.contains("ba7816bf"))
    }

    private func stage(_ text: String) async throws -> FileID {
        try await FileID(
            typed: paul.request("POST", "/-/trees/files?name=a", Array(text.utf8), ["Potluck-Token": paul.token]).find(
                /"(\w{52})"/))
    }

    @discardableResult
    private func change(_ files: [String: FileID], keeps: Duration = .seconds(60)) async throws -> TreeView {
        var change = TreeChange(try TreeFolder(checking: "paul/"))
        (change.files, change.deletes, change.keeps) = (files, true, keeps)
        return try await site.website.perform(change)
    }

    private func read(_ path: String, connection: UInt64 = 9) async throws -> FileID? {
        let request = PathRequest(
            segments: TreePath.segments(of: "paul/" + path), encodedPath: "", head: HTTPRequestHead(), client: .v4(1),
            connection: connection)
        guard case .posted(let file) = try await site.library.file(at: request)?.content else { return nil }
        return file
    }

    private func links(at path: String) async throws -> [String] {
        try await site.visitor.page(path).text.matches(of: /<li><a href="([^"]+)"/).map { String($0.1) }
    }
}
