import Glibc
import Primitives

/// Disk space that is set aside beside the database, so that the node starts and its owner can withdraw files after another program has
/// filled the disk. Members' records would use up any room that the database has by itself.
///
/// The space belongs to an empty file, so programs that copy the data directory skip it.
public struct LogReserve: Sendable {
    static let size = ByteCount.mebibytes(16)
    /// What the write-ahead log has to be able to grow by for one command.
    private static let headroom = ByteCount.mebibytes(2)

    private let path: String
    private let logPath: String

    init(beside database: String) { (path, logPath) = (database + "-reserve", database + "-wal") }

    /// Sets the space aside, or what is missing of it, if the disk has plenty.
    public func fill() {
        guard held < Self.size, freeOnDisk > Self.size * 2 else { return }
        try? OpenFile(path, O_RDWR | O_CREAT).reserveAhead(Self.size)
    }

    /// If the log cannot grow, gives up half of what is left. The log claims most of that before another program can.
    public func makeRoom() {
        let held = held
        guard held > .zero else { return }
        do throws(StorageError) {
            try growLog(by: Self.headroom)
        } catch .full {
            unlink(path)
            try? OpenFile(path, O_RDWR | O_CREAT).reserveAhead(held / 2)
            try? growLog(by: held * 3 / 8)
        } catch {}
    }

    private func growLog(by size: ByteCount) throws(StorageError) {
        let log = try OpenFile(logPath, O_RDWR | O_CREAT)
        try log.reserveAhead(log.length() + size)
    }

    var freeOnDisk: ByteCount {
        var disk = statvfs()
        guard statvfs(logPath, &disk) == 0 else { return .zero }
        return ByteCount(Int64(min(Double(disk.f_bavail) * Double(disk.f_frsize), 1e18)))
    }

    private var held: ByteCount {
        var facts = stat()
        return stat(path, &facts) == 0 ? ByteCount(Int64(facts.st_blocks) * 512) : .zero
    }
}
