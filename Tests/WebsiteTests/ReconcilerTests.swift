import Catalogue
import Edge
import Operations
import Primitives
import Routing
import Storage
import Synchronization
import Testing
import Transport

@testable import Library

@Suite("The reconciler")
struct ReconcilerTests {
    private let site: Site
    private let anna: Visitor

    init() async throws {
        site = try await Site()
        anna = try await site.person("anna")
    }

    @Test func `completes a withdrawal after a crash, and says so while it cannot`() async throws {
        let (file, page) = try await anna.publish("a.txt", "text")
        site.node.refusesWithdrawals.withLock { $0 = true }
        #expect(try await anna.submit(page + "/withdraw").status == .internalError)

        let later = try await Site(after: site)
        #expect(
            later.library.permit(
                for: file, of: site.node.identity.nodeID, linkedAs: [], by: nil, isClaimedByMember: false
            ).access.refusal
                == .withdrawn)
        await later.library.maintain()
        #expect(
            later.trouble.sentence.withLock { $0 }
                == "This node cannot bring its postings up to date, and keeps trying: The disk is full.")

        site.node.refusesWithdrawals.withLock { $0 = false }
        await later.library.maintain()
        #expect(posting(of: file) == nil)
        #expect(later.trouble.sentence.withLock { $0 } == nil)
        #expect(try site.database.unreconciledFiles() == [])
    }

    @Test func `withdraws a new file whose claim is not written`() async throws {
        site.node.transfer.withLock {
            $0 = { [library = site.library] in try await library.remove(library.records.account(named: "anna")) }
        }
        #expect(try await anna.put("/anna/a/b.txt", "text").status == .notFound)
        #expect(site.node.catalogue().withdrawn.count == 1)
        #expect(site.node.catalogue().postedCount == 0)
    }

    @Test func `lets others post and withdraw during an upload to a bucket`() async throws {
        let (file, page) = try await anna.publish("a.txt", "text")
        site.node.transfer.withLock { [anna] in
            $0 = {
                try await anna.publish("b.txt", "other")
                try await anna.submit(page + "/withdraw")
            }
        }
        try await site.person("bob").publish("c.txt", "text")
        #expect(try await site.library.claims(on: file).map(\.name) == ["bob/c.txt"])
        #expect(posting(of: file)?.name == "c.txt")
    }

    @Test func `hides a draft from members when the link beside it expires`() async throws {
        let file = try await site.post("text", expires: NodeInMemory.now + .seconds(60))
        try await anna.publish("secret.txt", "text", ["audience": "draft"])
        #expect(posting(of: file)?.audience == .network && posting(of: file)?.name == "a.txt")
        site.clock.now.withLock { $0 = NodeInMemory.now + .seconds(61) }
        await site.library.maintain()
        #expect(posting(of: file)?.audience == .named([]))
    }

    @Test func `shows the title of a draft only to its owner`() async throws {
        let file = try await anna.publish("b.txt", "text", ["audience": "draft", "title": "Not yet"]).id
        let permit = site.library.permit(
            for: file, of: site.node.identity.nodeID, linkedAs: [], by: nil, isClaimedByMember: false)
        #expect([nil, "bob", "anna"].map { permit.publication(for: $0) != nil } == [false, false, true])
    }

    @Test(arguments: [true, false])
    func `a denial spreads by content, not by the digest that a posting states`(isSame: Bool) async throws {
        let (denied, held) = try await (site.post(isSame ? "good" : "evil"), site.post("good"))
        let (real, key) = (try #require(posting(of: held)), Bytes32(1, 2, 3, 4))
        let stated = Posting(
            file: FileID(of: denied, withKey: key), publisher: real.publisher, length: real.length, name: "a",
            mediaType: "a/b", sha256: real.sha256, audience: .network, keyHash: key, replicas: 0,
            postedAt: real.postedAt, expires: nil, sequence: 1)
        try await site.library.set(FileID(of: denied, withKey: key), isDenied: true, posting: stated)
        var hasher = FileHasher()
        Array("good".utf8).withUnsafeBytes { hasher.update($0) }
        let manifest = Manifest(posting: real, pieces: hasher.finish().pieces)
        #expect(site.library.deniesToo(held, length: real.length, sha256: real.sha256) { manifest } == isSame)
        #expect(site.library.isDenied(held) == isSame)
    }

    @Test func `keeps the files of a removed account, and does not show its drafts`() async throws {
        let (open, draft) = try await (
            anna.publish("a.txt", "open").id, anna.publish("b.txt", "draft", ["audience": "draft"]).id
        )
        try await site.library.remove(site.library.records.account(named: "anna"))
        #expect([open, draft].map { posting(of: $0)?.audience } == [.network, .named([])])
    }

    private func posting(of file: FileID) -> Posting? { site.node.reading().posting(here: file) }
}
