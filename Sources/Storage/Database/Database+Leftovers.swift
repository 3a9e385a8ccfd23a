import GRDB
import Glibc
public import Primitives

// A file's bytes are stored before its record is written, and removed after its record is deleted. If the node is
// killed in between, bytes without a record remain. So the node lists a file as a leftover before it stores the bytes
// or deletes the record. At the next start, the node can then distinguish leftovers from files whose records were lost.
extension Database {
    /// Notes files as leftovers. Call this before their bytes are stored. If the node is killed before a file's record is
    /// written, the next start removes the bytes.
    public func noteLeftovers(_ files: [FileID]) throws(StorageError) {
        try transaction { database in
            // A file that already has a record is not noted. Otherwise, if an attempt to post the file again failed,
            // the next start would remove its bytes.
            let sql = "INSERT OR IGNORE INTO leftovers (file) SELECT ?1 WHERE ?1 NOT IN (SELECT file FROM holdings)"
            for file in files { try database.run(sql, [file.bytes.data]) }
        }
    }

    /// The files that were noted as leftovers. If the disk still has bytes of these files, the bytes can be removed.
    public func leftovers() throws(StorageError) -> Set<FileID> {
        try read { database in Set(try database.fileIDs("SELECT file FROM leftovers")) }
    }

    /// Forgets the leftovers that have bytes neither in this folder nor elsewhere.
    public func forgetLeftovers(goneFrom folder: PieceFolder) throws(StorageError) {
        let listed = try read {
            try $0.fileIDs("SELECT file FROM leftovers WHERE file NOT IN (SELECT file FROM remote_files)")
        }
        var facts = stat()
        let gone = listed.filter { lstat(folder.path(of: $0), &facts) != 0 && errno == ENOENT }
        guard !gone.isEmpty else { return }
        try transaction { database in
            for file in gone { try database.run("DELETE FROM leftovers WHERE file = ?", [file.bytes.data]) }
        }
    }

    /// Deletes the list of leftovers. Call this after the bytes of all leftovers were removed.
    public func forgetLeftovers() throws(StorageError) {
        try transaction { database in try database.run("DELETE FROM leftovers") }
    }
}

extension GRDB.Database {
    func noteLeftover(_ file: FileID) throws {
        try run("INSERT OR IGNORE INTO leftovers (file) VALUES (?)", [file.bytes.data])
        try run(
            "UPDATE remote_files SET is_wanted = 0, checksum = row_sum('remote_files', file, store, object, 0) WHERE file = ?",
            [file.bytes.data])
    }
}
