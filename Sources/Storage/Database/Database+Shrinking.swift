import GRDB
import Glibc
import Primitives

extension Database {
    /// Drops the cached pages, statements and schema, which come back when they are needed. Those that were made while the node
    /// had many files are spread over all its memory, and would keep the system from taking that back.
    public func releaseMemory() {
        try? queue.inDatabase { try $0.execute(sql: "PRAGMA writable_schema = RESET") }
        queue.releaseMemory()
    }

    /// Less than this is not worth the work.
    private static let leastFreed = ByteCount.megabytes(4)

    /// Gives the disk back what deleted rows have taken, once that is a third of the database, and what large transactions have added
    /// to the log. The former writes the other rows twice, so it needs a disk with plenty of room. It waits for no other connection.
    public func shrink() throws(StorageError) {
        do {
            try queue.writeWithoutTransaction { database in
                let page = try ByteCount(Int.fetchOne(database, sql: "PRAGMA page_size") ?? 0)
                let all = try page * (Int64.fetchOne(database, sql: "PRAGMA page_count") ?? 0)
                let free = try page * (Int64.fetchOne(database, sql: "PRAGMA freelist_count") ?? 0)
                let isSparse = free > max(all / 3, Self.leastFreed) && reserve.freeOnDisk > all * 2 + LogReserve.size
                let log = try OpenFile(path + "-wal", O_RDWR)
                guard try isSparse || log.length() > Self.logLength + Self.leastFreed else { return }
                try patience.perform(waitingAtMost: .zero) {
                    if isSparse { try database.execute(sql: "VACUUM") }
                    try database.checkpoint(.truncate)
                }
                try log.reserveAhead(Self.logLength)
            }
        } catch {
            throw StorageError(error, path: path)
        }
    }
}
