import Catalogue
import GRDB
import Overlay
@_spi(Verification) import Primitives
import Testing

@testable import Storage

@Suite struct ArchiveTests {
    let scratch: Scratch
    let database: Storage.Database

    init() throws {
        scratch = try Scratch()
        database = try Storage.Database(at: scratch.path + "/potluck.sqlite")
    }

    private func file(_ number: UInt64) -> FileID { FileID(Bytes32(number, 0, 0, 0)) }

    private func withdrawal(_ number: UInt64, by publisher: UInt64 = 1, sequence: UInt64 = 1) -> RememberedWithdrawal {
        let statement = Withdrawal(
            file: file(number), publisher: node(publisher), sequence: sequence, at: WallTime(milliseconds: 5),
            keptUntil: nil)
        return RememberedWithdrawal(Verified(checked: statement), isEffective: true, audiences: [.named([node(3)])])
    }

    @Test func `finds archived withdrawals, of which a replay cannot replace the latest`() async throws {
        try database.write([1, 3, 2].map { .holding(.withdrawalArchived(withdrawal(1, sequence: $0), isOwn: false)) })
        try database.write([.holding(.withdrawal(withdrawal(2)))])
        #expect(try database.load().withdrawals == [withdrawal(2)])
        let found = try await WithdrawalArchive(database).withdrawals(of: [1, 2, 3].map(file))
        #expect(found == [withdrawal(1, sequence: 3), withdrawal(2)])
    }

    @Test func `a full archive drops the oldest of the publisher with the most, and none of the node's own`()
        async throws
    {
        let (own, quiet, loud) = (
            (0..<9).map { withdrawal($0) }, [withdrawal(9, by: 2)], (10..<20).map { withdrawal($0, by: 3) }
        )
        try database.write((own + quiet + loud).map { .holding(.withdrawalArchived($0, isOwn: own.contains($0))) })
        try database.transaction { try $0.trimArchive(to: 5) }
        #expect(
            try await WithdrawalArchive(database).withdrawals(of: (0..<20).map(file)) == own + quiet + loud.suffix(4))
    }

    @Test func `lists of holders are read without the withdrawn, removed and damaged ones`() throws {
        let lists = (0..<5).map { Verified(checked: HolderList(of: file($0), postings: [], announcements: [])) }
        #expect(try !database.load().hasHolderLists)
        try database.write(lists.map { .holding(.holders($0.value.file, $0)) })
        try database.write([.holding(.withdrawal(withdrawal(1))), .holding(.removed(file(2)))])
        try database.transaction {
            try $0.run("UPDATE holder_lists SET checksum = 0 WHERE file = ?", [file(3).bytes.data])
        }
        #expect(try database.load().hasHolderLists)
        #expect(try database.holderLists(after: nil) == [lists[0], lists[4]])
        #expect(try database.holderLists(after: file(0)) == [lists[4]])
    }
}
