public import Catalogue
import Foundation
import GRDB
@_spi(Verification) public import Primitives

/// Finds withdrawals on the disk. It has a connection of its own, so members' requests never wait for a write.
public struct WithdrawalArchive: Sendable {
    /// The most archived withdrawals of other publishers, which take 400 MB. Beyond: the publisher with the most loses
    /// its oldest ones, first those of postings that this node never knew. The node's own have no limit.
    static let limit = 1_000_000
    /// The limit is checked whenever so many have been added.
    fileprivate static let trimmingInterval: Int64 = 20_000

    /// The other table is read too, since a withdrawal may be on its way from there into the archive.
    private static let query =
        [ChecksummedTable.withdrawals, .archivedWithdrawals].map {
            "SELECT statement, is_effective, audiences FROM \($0.name) WHERE file = ?1 AND NOT \($0.isDamaged)"
        }.joined(separator: " UNION ALL ") + " ORDER BY is_effective DESC LIMIT \(CatalogueAnswer.withdrawalLimit)"

    private let path: String
    private let queue: DatabaseQueue

    public init(_ database: Database) throws(StorageError) {
        path = database.path
        queue = try database.readingConnection()
    }

    /// Empty as long as all withdrawals fit into the memory.
    public func withdrawals(of files: [FileID]) async throws(StorageError) -> [RememberedWithdrawal] {
        guard !files.isEmpty else { return [] }
        do {
            return try await queue.unsafeRead { database in
                guard try database.hasRows(in: .archivedWithdrawals) else { return [] }
                let query = try database.cachedStatement(sql: Self.query)
                return try files.flatMap {
                    try Row.fetchAll(query, arguments: [$0.bytes.data]).compactMap(RememberedWithdrawal.init)
                }
            }
        } catch {
            throw StorageError(error, path: path)
        }
    }
}

extension Database {
    /// The node's withdrawals of the files that it has not posted again.
    public func lastingWithdrawals(by own: NodeID) throws(StorageError) -> [Withdrawal] {
        let sql = [ChecksummedTable.withdrawals, .archivedWithdrawals].map {
            """
            SELECT statement, is_effective, audiences FROM \($0.name)
            WHERE publisher = ?1 AND file NOT IN (SELECT file FROM holdings WHERE is_own)
            """
        }
        return try read {
            try Row.fetchAll($0, sql: sql.joined(separator: " UNION ALL "), arguments: [own.bytes.data])
                .compactMap(RememberedWithdrawal.init).map(\.statement.value)
        }
    }
}

extension GRDB.Database {
    /// Those that are not archived.
    func withdrawals() throws -> [RememberedWithdrawal] {
        let sql = "SELECT statement, is_effective, audiences FROM withdrawals ORDER BY file, publisher"
        return try Row.fetchAll(self, sql: sql).compactMap(RememberedWithdrawal.init)
    }

    func archive(_ withdrawal: RememberedWithdrawal, isOwn: Bool) throws {
        let table = ChecksummedTable.archivedWithdrawals
        let sql = table.upsert + " WHERE excluded.sequence > sequence OR \(table.isDamaged) RETURNING number"
        let values = withdrawal.columns + [Int64(clamping: withdrawal.sequence), isOwn]
        let number = try Int64.fetchAll(cachedStatement(sql: sql), arguments: values).first
        guard let number, number == lastInsertedRowID, number > WithdrawalArchive.limit,
            number.isMultiple(of: WithdrawalArchive.trimmingInterval)
        else { return }
        try trimArchive(to: WithdrawalArchive.limit)
    }

    /// Cuts all publishers down to the same number, which is as high as the limit allows.
    func trimArchive(to limit: Int) throws {
        let publishers = try Row.fetchAll(
            self, sql: "SELECT publisher, count(*) FROM archived_withdrawals WHERE NOT is_own GROUP BY 1 ORDER BY 2")
        var room = limit
        for (index, row) in publishers.enumerated() {
            let (publisher, count): (Data, Int) = (row[0], row[1])
            let kept = min(count, room / (publishers.count - index))
            room -= kept
            guard kept < count else { continue }
            try run(
                """
                DELETE FROM archived_withdrawals WHERE number IN (
                    SELECT number FROM archived_withdrawals WHERE publisher = ? AND NOT is_own
                    ORDER BY is_effective, number LIMIT ?)
                """, [publisher, count - kept])
        }
    }
}

extension RememberedWithdrawal {
    var columns: StatementArguments {
        var writer = WireWriter()
        writer.write(shortList: audiences)
        let lists = audiences == [.network] ? nil : Data(writer.bytes)
        return [file.bytes.data, publisher.bytes.data, statement.value.wireData, isEffective, lists]
    }

    /// Nil if another version of Potluck wrote the statement.
    fileprivate init?(_ row: Row) throws {
        guard let withdrawal: Withdrawal = try? row.value(at: 0) else { return nil }
        var reader = (row[2] as Data?).map { WireReader(Array($0)) }
        self.init(
            Verified(checked: withdrawal), isEffective: row[1],
            audiences: try reader?.shortList(limit: Self.audienceLimit, what: "audiences") ?? [.network])
    }
}
