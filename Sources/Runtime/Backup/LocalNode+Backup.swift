import Allowance
import Catalogue
import Console
public import Foundation
import Glibc
import Overlay
public import Primitives
import Storage
import Transport

extension LocalNode {
    /// A summary of a new backup, for the operator.
    public struct Backup: Equatable, Sendable {
        /// How much of the share the node had sent in the current period.
        public let used: ByteCount
        public let fileCount: Int
    }

    /// Writes everything that the node needs on another machine: settings, keys, records, certificates, and the files
    /// that were posted here. Copies held for others are left out, since the node fetches them again. The node may be
    /// running.
    /// - Parameter target: receives the archive.
    public static func backUp(_ data: String, to target: FileHandle, withFiles: Bool = true) throws -> Backup {
        let directory = try DataDirectory(existing: data)
        _ = try directory.identity()
        return try withTemporaryFolder(in: data, named: "backup") { temporary in
            let copy = temporary + "/potluck.sqlite"
            try Database.copy(directory.databasePath, to: copy)
            let restored = try Database(at: copy).load()
            let posted = withFiles ? restored.holdings.filter { $0.isOwn && $0.isComplete }.map(\.file) : []
            let certificates = access(directory.certificatesPath, F_OK) == 0 ? ["certificates"] : []
            try Archive(file: target).write(
                [
                    (temporary, ["potluck.sqlite"]),
                    (
                        data,
                        ["node.yaml"] + certificates + posted.map { "files/\("\($0)".prefix(2))/\($0)" } + [
                            "identity.key"
                        ]
                    ),
                ], in: temporary)
            return Backup(used: restored.ledger?.leased.sum ?? .zero, fileCount: posted.count)
        }
    }

    /// A summary of a restored node, for the operator.
    public struct RestoredNode: Equatable, Sendable {
        public let id: NodeID
        /// How much of the share counts as sent in the current period, which ends at `periodEnds`.
        public let used: ByteCount
        public let periodEnds: WallTime
    }

    /// Creates a node from a backup.
    ///
    /// If `used` is nil, the whole share of the current period counts as sent. The node may have sent more after the
    /// backup was made, and the same share must not be spent twice.
    /// - Parameter used: how much the node has sent in the current period. If the backup records a larger amount, the
    ///   larger amount counts.
    public static func restore(
        _ file: FileHandle, to data: String, used: ByteCount?, environment: [String: String]
    ) throws -> RestoredNode {
        guard !exists(in: data) else {
            throw AdminError(
                .conflict,
                "There is already a node in \(data); stop it, and move the content of this "
                    + "directory away first.")
        }
        let rollback = InitRollback(at: data)
        do {
            let directory = try DataDirectory(creating: data)
            try directory.checkFileSystem()
            return try withTemporaryFolder(in: data, named: "restore") { temporary in
                try Archive(file: file).extract(into: temporary)
                let source = try DataDirectory(existing: temporary)
                chmod(source.identityPath, 0o600)
                let identity = try Identity(source.identity())
                let settings = try Settings(environment: environment, data: temporary)
                let ledger = try count(used, in: Database(at: source.databasePath), SendingLimits.Values(settings))
                // A directory without an identity is not a node yet. So the identity is moved last: if the process is
                // killed earlier, no incomplete node is left.
                for name in [
                    "files", "certificates", "potluck.sqlite", "potluck.sqlite-account", "node.yaml", "identity.key",
                ]
                where access("\(temporary)/\(name)", F_OK) == 0 {
                    guard rename("\(temporary)/\(name)", "\(data)/\(name)") == 0 else {
                        throw AdminError(
                            .failed, "\(data)/\(name) cannot be written: \(String(cString: strerror(errno))).")
                    }
                }
                return RestoredNode(id: identity.nodeID, used: ledger.leased.sum, periodEnds: ledger.period.ends)
            }
        } catch {
            rollback.erase()
            throw error
        }
    }

    /// Records how much was sent in the current period.
    private static func count(
        _ used: ByteCount?, in database: Database, _ limits: SendingLimits.Values
    ) throws -> LedgerState {
        let now = SystemClock.wallTime
        let period = limits.period(containing: now)
        let recorded = try database.load().ledger.flatMap { $0.period == period ? $0.leased : nil } ?? .zero
        var leased = recorded
        leased[.serving] += max(.zero, (used ?? limits.share) - recorded.sum)
        // It is not known on which day the bytes were sent, so all of them count for today.
        let state = LedgerState(
            period: period, leased: leased, day: LedgerDay(limits.day(containing: now), before: .zero))
        try database.write([.ledger(state)])
        return state
    }

    /// Makes a folder that only the owner can read, and removes it afterwards.
    private static func withTemporaryFolder<Value>(
        in data: String, named name: String, _ body: (String) throws -> Value
    ) throws -> Value {
        let path = "\(data)/\(name)-\(getpid())"
        guard mkdir(path, 0o700) == 0 else {
            throw AdminError(.failed, "\(path) cannot be created: \(String(cString: strerror(errno))).")
        }
        defer { try? FileManager.default.removeItem(atPath: path) }
        return try body(path)
    }
}
