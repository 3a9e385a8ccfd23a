import GRDB
import Glibc
import Overlay
import Testing

@testable import Storage

/// SQLite's locks are of the kind that a process loses when it closes the file through any descriptor (fcntl(2)).
@Suite struct LockTests {
    /// The locks on a file, as the kernel lists them.
    private func locks(on path: String) throws -> [String] {
        var facts = stat()
        try #require(stat(path, &facts) == 0)
        let table = String(decoding: try OpenFile("/proc/locks", O_RDONLY).read(atMost: 1 << 20, at: 0), as: UTF8.self)
        return table.split(separator: "\n").filter { $0.contains(":\(facts.st_ino) ") }
            .map { String($0.drop { $0 != " " }) }
    }

    @Test func `are kept while errors are looked into`() throws {
        let scratch = try Scratch()
        let path = scratch.path + "/potluck.sqlite"
        let database = try Database(at: path)
        try database.write([.ledger(ledger(1))])
        let before = try [path, path + "-shm"].map(locks)
        #expect(before.contains { !$0.isEmpty })
        for code in [ResultCode.SQLITE_CANTOPEN, .SQLITE_IOERR, .SQLITE_FULL] {
            _ = StorageError(DatabaseError(resultCode: code), path: path)
            #expect(try [path, path + "-shm"].map(locks) == before, "\(code)")
        }
        _ = try Database(at: path).load()
        #expect(try [path, path + "-shm"].map(locks) == before)
        #expect(try database.load().ledger == ledger(1))
        #expect(try scratch.contents().filter { $0.hasSuffix("-probe") } == [])
    }
}
