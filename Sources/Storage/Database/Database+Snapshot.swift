import GRDB

extension Database {
    /// Copies the database at `path` to a new file, as it is at this moment. A running node can keep writing.
    public static func copy(_ path: String, to target: String) throws(StorageError) {
        try makeFile(target)
        do {
            var configuration = Configuration()
            configuration.busyMode = .timeout(patienceSeconds)
            let source = try DatabaseQueue(path: path, configuration: configuration)
            let copy = try DatabaseQueue(path: target)
            try source.backup(to: copy)
            // Turns off the copy's write-ahead log, so that the copy consists of one file.
            try copy.writeWithoutTransaction { try $0.execute(sql: "PRAGMA journal_mode = DELETE") }
            try copy.close()
            try source.close()
        } catch {
            throw StorageError(error, path: path)
        }
    }
}
