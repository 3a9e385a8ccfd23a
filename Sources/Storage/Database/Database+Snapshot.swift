import Foundation
import GRDB
import Glibc
public import Primitives

extension Database {
    /// Copies the database at `path` and its allowance record to new files, as they are at this moment. A running node can
    /// keep writing. The disk at `path` may be full or read-only.
    public static func copy(_ path: String, to target: String) throws(StorageError) {
        guard access(path, R_OK) == 0 else { throw StorageError(code: errno, path: path) }
        try makeFile(target)
        do {
            var configuration = Configuration()
            configuration.busyMode = .timeout(patienceSeconds)
            let source = try DatabaseQueue(path: path, configuration: configuration)
            let copy = try DatabaseQueue(path: target)
            try source.backup(to: copy)
            try copy.close()
            try source.close()
        } catch {
            // SQLite needs to write in order to read. Where it cannot, no node can either, so the files do not change.
            guard (try? copyFiles(of: path, to: target)) == true else { throw StorageError(error, path: path) }
        }
        if let record = FileManager.default.contents(atPath: path + "-account") {
            try OpenFile(target + "-account", O_WRONLY | O_CREAT).write(Array(record), at: 0)
        }
    }

    /// When the database at `path` was last written; nil if there is none. Opening it counts as writing.
    public static func lastWritten(at path: String) -> WallTime? {
        ["", "-wal"].compactMap { ending -> WallTime? in
            let facts = try? FileManager.default.attributesOfItem(atPath: path + ending)
            guard let date = facts?[.modificationDate] as? Date else { return nil }
            return Int64(exactly: (date.timeIntervalSince1970 * 1000).rounded(.down)).map(WallTime.init(milliseconds:))
        }.max()
    }

    /// Writes all changes into the database's main file, so that it is complete by itself.
    public func checkpoint() throws(StorageError) {
        do {
            _ = try queue.writeWithoutTransaction { try $0.checkpoint(.truncate) }
        } catch {
            throw StorageError(error, path: path)
        }
    }

    /// Returns false if the files have changed meanwhile.
    private static func copyFiles(of path: String, to target: String) throws -> Bool {
        let endings = ["", "-wal"].filter { access(path + $0, F_OK) == 0 }
        for ending in ["", "-wal", "-shm", "-journal"] { try removeFile(target + ending) }
        for ending in endings {
            try Data(contentsOf: URL(filePath: path + ending)).write(to: URL(filePath: target + ending))
        }
        return endings.allSatisfy {
            FileManager.default.contents(atPath: path + $0) == FileManager.default.contents(atPath: target + $0)
        }
    }
}
