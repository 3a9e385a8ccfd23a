import Catalogue
import Claims
import GRDB
import Glibc
import Indexes
import Overlay
@_spi(Verification) import Primitives
import Testing

@testable import Storage

@Suite("Changes of the records in a vault") struct VaultChangeTests {
    private let scratch: Scratch
    private let database: Storage.Database
    private let now = WallTime(milliseconds: 1_000_000)

    init() throws {
        scratch = try Scratch()
        database = try Storage.Database(at: scratch.path + "/potluck.sqlite")
    }

    private func file(_ number: Int) -> Holding { holding(of: bytes(8, seed: UInt64(number)), isOwn: true) }

    private func claim(on file: FileID) -> Claim {
        Claim(
            on: file, by: .account("anna"), .path, key: "a", name: "a", mediaType: "text/plain", terms: Terms(),
            since: now)
    }

    private func post(_ numbers: Range<Int>, withdrawing isWithdrawn: Bool = false) throws {
        try database.atomically {
            for number in numbers {
                let (posted, time) = (file(number), now + .seconds(number))
                let withdrawal = Withdrawal(
                    file: posted.file, publisher: node(1), sequence: 1, at: time, keptUntil: nil)
                if isWithdrawn {
                    try database.write([
                        .holding(.withdrawal(RememberedWithdrawal(Verified(checked: withdrawal), isEffective: true)))
                    ])
                } else {
                    try database.write([.holding(.holding(posted))])
                    try database.write(claim(on: posted.file))
                }
            }
        }
    }

    @Test(arguments: [false, true]) func `share their blocks if they come at the same time`(isWithdrawn: Bool) throws {
        let store = IndexStore(at: scratch.path + "/indexes.sqlite")
        func save() throws -> ByteCount {
            try store.build(IndexPointer.Key(.vault, of: node(1)), sealedWith: RecoveryKey(seed: .zero)) {
                _ = try VaultRecords(database).write(of: node(1), files: [:], at: now, into: &$0)
            }.added
        }
        try post(0..<4000, withdrawing: isWithdrawn)
        let perFile = try save() / 4000
        try post(4000..<4060, withdrawing: isWithdrawn)
        #expect(try save() < perFile * 60 + .kibibytes(50))
    }

    @Test func `leave out what a source can tell again`() throws {
        let store = IndexStore(at: scratch.path + "/indexes.sqlite")
        func size() throws -> ByteCount {
            try store.build(IndexPointer.Key(.vault, of: node(1)), sealedWith: RecoveryKey(seed: .zero)) {
                _ = try VaultRecords(database).write(of: node(1), files: [:], at: now, into: &$0)
            }.size
        }
        let (empty, read) = (try size(), file(1))
        var claim = Claim(
            on: read.file, by: .source("site"), .source, key: "a", name: "a", mediaType: "text/plain",
            terms: Terms(copies: 0), since: now)
        let ended = Withdrawal(file: file(2).file, publisher: node(1), sequence: 1, at: now, keptUntil: now)
        try database.write([
            .holding(.holding(read)),
            .holding(
                .withdrawal(
                    RememberedWithdrawal(Verified(checked: ended), isEffective: true, audiences: [.named([node(1)])]))),
        ])
        try database.write(claim)
        try database.write(sourceFiles: ["site/a": (read.file, "{}")])
        #expect(try size() == empty)
        claim.terms.copies = nil
        try database.write(claim)
        #expect(try size() > empty + ByteCount(300))
    }

    @Test func `give their room back when they are gone`() throws {
        func length() throws -> ByteCount {
            try ["", "-wal"].reduce(.zero) { try $0 + OpenFile(database.path + $1, O_RDONLY).length() }
        }
        try post(0..<20_000)
        try database.shrink()
        let full = try length()
        try database.transaction { try $0.execute(sql: "DELETE FROM claims; DELETE FROM holdings WHERE rowid > 5") }
        try database.shrink()
        #expect(try length() < full / 10)
        #expect(try database.read { try Int.fetchOne($0, sql: "SELECT count(*) FROM holdings") } == 5)
    }

    @Test func `can wait unless they end something`() throws {
        let counts = try ChangeCounts(in: database) { true }
        func isUrgent(_ change: () throws -> Void) rethrows -> Bool? {
            let (published, urgent) = (counts.published, counts.urgent)
            try change()
            return counts.published == published ? nil : counts.urgent > urgent
        }
        func place(_ number: Int?) throws {
            try database.changeTree(
                of: "anna", adding: number.map { [TreeFile(path: "a", file: file($0).file, length: .zero)] } ?? [],
                ending: database.treeFiles(of: "anna", in: ""), keptUntil: now + .seconds(60), at: now)
        }
        var withdrawn = claim(on: file(0).file)
        withdrawn.isWithdrawn = true
        #expect(try isUrgent { try post(0..<2) } == false)
        #expect(try isUrgent { try place(0) } == false)
        #expect(try isUrgent { try place(1) } == false)
        #expect(try isUrgent { try place(nil) } == true)
        #expect(try isUrgent { try database.write(withdrawn) } == true)
        #expect(try isUrgent { try database.set("[]", for: .supporters) } == true)
        #expect(try isUrgent { try database.addStep() } == true)
    }
}
