import Catalogue
import Foundation
import GRDB
import Overlay
@_spi(Verification) import Primitives
import Testing

@testable import Storage

private typealias Database = Storage.Database

@Suite("The stored link to a private file")
struct PrivateLinkTests {
    let scratch: Scratch
    let path: String

    init() throws {
        scratch = try Scratch()
        path = scratch.path + "/potluck.sqlite"
    }

    /// The link to the file of `posted`, with a key of equal bytes.
    private func link(_ number: UInt8) throws -> PrivateLink {
        let key = try #require(LinkKey(bytes: [UInt8](repeating: number, count: LinkKey.byteCount)))
        return PrivateLink(content: manifest(of: bytes(1000)).file, key: key)
    }

    /// A file that was posted here with this link.
    private func posted(at link: PrivateLink) throws -> Holding {
        let open = manifest(of: bytes(1000))
        let posting = try #require(
            Posting(
                file: link.file, publisher: node(1), length: open.posting.length, name: "a", mediaType: "a/b",
                sha256: .zero, audience: .network, keyHash: link.key.sha256, replicas: 0,
                postedAt: WallTime(milliseconds: 5), expires: nil, sequence: 1))
        return Holding(
            manifest: Verified(checked: Manifest(posting: posting, pieces: open.pieces)),
            pieces: Bitfield(count: open.pieces.count, full: true), sha256: .zero, isOwn: true)
    }

    @Test func `is there for as long as the file`() throws {
        let (kept, lost) = (try link(1), try link(2))
        let holding = try posted(at: kept)
        do {
            let database = try Database(at: path)
            for link in [lost, kept, kept] { try database.write(link) }
            try database.write([.holding(.holding(holding))])
        }
        let database = try Database(at: path)
        #expect(try database.load().holdings == [holding])
        #expect(try database.keptPrivateLinks() == [kept])
        try database.write([.holding(.removed(kept.file))])
        #expect(try database.keptPrivateLinks() == [])
    }

    @Test func `is set aside if it is damaged, and the file stays`() throws {
        let link = try link(0x5A)
        let holding = try posted(at: link)
        do {
            let database = try Database(at: path)
            try database.write(link)
            try database.write([.holding(.holding(holding))])
            try database.transaction {
                try $0.execute(sql: "UPDATE private_links SET key = ?", arguments: [Data(repeating: 1, count: 16)])
            }
        }
        let database = try Database(at: path)
        var damage = DamageReport()
        damage.privateLinks = 1
        #expect(try database.setDamagedAside() == damage)
        #expect(try database.keptPrivateLinks() == [])
        #expect(try database.load().holdings == [holding])
    }

    @Test func `has a place in the database of an earlier version`() throws {
        let link = try link(1)
        do {
            var configuration = Configuration()
            configuration.prepareDatabase { $0.add(function: RowChecksum.function) }
            let queue = try DatabaseQueue(path: path, configuration: configuration)
            try Schema.migrator.migrate(queue, upTo: "9 who may learn of withdrawals")
        }
        let database = try Database(at: path)
        try database.write([.holding(.holding(posted(at: link)))])
        try database.write(link)
        #expect(try database.setDamagedAside().isNone)
        #expect(try database.keptPrivateLinks() == [link])
    }
}
