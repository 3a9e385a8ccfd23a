import Foundation
import GRDB
import Glibc
import Overlay
import Testing

@testable import Storage

/// SQLite's locks are of the kind that a process loses when it closes the file through any descriptor (fcntl(2)).
@Suite struct LockTests {
    /// This process's locks on a file. `/proc/locks` skips or repeats lines while other processes take locks.
    private func locks(on path: String) throws -> [String] {
        var facts = stat()
        try #require(stat(path, &facts) == 0)
        let descriptors = try FileManager.default.contentsOfDirectory(atPath: "/proc/self/fdinfo")
        return descriptors.compactMap { try? OpenFile("/proc/self/fdinfo/\($0)", O_RDONLY).read(atMost: 4096, at: 0) }
            .flatMap { String(decoding: $0, as: UTF8.self).split(separator: "\n") }
            .filter { $0.hasPrefix("lock:") && $0.contains(":\(facts.st_ino) ") }
            .map { String($0.drop { $0 != " " }) }.sorted()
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
