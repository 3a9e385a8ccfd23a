import Claims
import Edge
import Operations
import Primitives
import Storage
import Synchronization

/// Finds the small files that will be replaced before a copy could pay for its messages. Members learn of such a file only if it lasts.
/// See Sources/Design/Publishing.md#claims.
final class FleetingFiles: Sendable {
    /// A path is restless after so many changes in this time.
    private static let restlessness = (changes: 3, within: Duration.seconds(600))
    /// A file that has lasted so long is not fleeting.
    private static let lifetime = Duration.seconds(300)
    /// For so long after this node has refused a reader, members get all files.
    private static let shortage = Duration.seconds(3600)
    /// The most paths that are watched, and the most fleeting files. Members get further ones at once.
    private static let limit = 10_000

    private struct State {
        /// The latest changes of each path.
        var changes: [StableName: [WallTime]] = [:]
        /// Until when each path is restless. Its last name is listed too, since uploads have no path yet.
        var restless: [StableName: WallTime] = [:]
        var ends: [FileID: WallTime] = [:]
        var refusedAt: WallTime?
    }

    private let state = Mutex(State())

    var all: Set<FileID> { state.withLock { Set($0.ends.keys) } }

    var isEmpty: Bool { state.withLock(\.ends.isEmpty) }

    func contains(_ file: FileID) -> Bool { state.withLock { $0.ends[file] != nil } }

    /// The caller has the new files reconciled.
    func note(_ new: [TreeFile], replacing replaced: [TreeFile], of account: String, at now: WallTime) {
        for old in replaced { hasten(old.file) }
        state.withLock { state in
            for path in new where state.restless[StableName(account: account, name: path.path)] == nil {
                state.ends[path.file] = nil
            }
            for old in replaced where old.length <= PathFile.smallLimit && state.changes.count < Self.limit {
                let name = StableName(account: account, name: old.path)
                let times = Array(((state.changes[name] ?? []) + [now]).suffix(Self.restlessness.changes))
                state.changes[name] = times
                guard times.count == Self.restlessness.changes, now - times[0] <= Self.restlessness.within else {
                    continue
                }
                for key in [name, name.withoutFolders] { state.restless[key] = now + Self.lifetime }
            }
        }
    }

    /// Whether a file that comes for this path, or under its last name, is fleeting.
    func expects(_ length: ByteCount, for name: StableName, _ terms: Terms, at now: WallTime) -> Bool {
        guard length <= PathFile.smallLimit, terms.copies ?? 0 == 0, terms.list == nil else { return false }
        return state.withLock { state in
            state.restless[name.withoutFolders].map { now < $0 } == true && state.ends.count < Self.limit
                && state.refusedAt.map { now - $0 > Self.shortage } ?? true
        }
    }

    func note(arrived file: FileID, isFleeting: Bool, at now: WallTime) {
        state.withLock { $0.ends[file] = isFleeting ? now + Self.lifetime : nil }
    }

    /// Returns whether the file is fleeting. The next `takeLasting` then has it.
    @discardableResult
    func hasten(_ file: FileID) -> Bool {
        state.withLock { state in
            state.ends[file] = state.ends[file].map { _ in WallTime(milliseconds: 0) }
            return state.ends[file] != nil
        }
    }

    func noteRefusedReader(at now: WallTime) { state.withLock { $0.refusedAt = now } }

    /// The files that are no longer fleeting. Times from before a clock went back count as over.
    func takeLasting(at now: WallTime) -> [FileID] {
        state.withLock { state in
            func isPending(_ end: WallTime) -> Bool { now < end && end <= now + Self.lifetime }
            state.changes = state.changes.filter { $1.contains { now - $0 <= Self.restlessness.within } }
            state.restless = state.restless.filter { isPending($1) }
            let lasting = state.ends.filter { !isPending($1) }.map(\.key)
            for file in lasting { state.ends[file] = nil }
            return lasting
        }
    }
}

extension StableName {
    fileprivate var withoutFolders: StableName {
        StableName(account: account, name: TreePath.segments(of: name).last ?? name)
    }
}

extension Library {
    /// Whether a job is replacing a file again and again.
    public var hasFleetingFiles: Bool { !reconciler.fleeting.isEmpty }

    /// Lets the reconciler tell the members of the fleeting files that have lasted. Those that have been replaced stay here.
    func resumeLastingFiles() async {
        let files = reconciler.fleeting.takeLasting(at: now())
        guard !files.isEmpty else { return }
        let replaced = try? await database.perform { [now = now()] database in
            try files.filter { file in
                try database.claims(on: file).filter { $0.isLive(at: now) }.allSatisfy { claim in
                    guard claim.kind == .path, !claim.key.isEmpty, let account = claim.owner.account else {
                        return false
                    }
                    return try !database.treeFiles(of: account, in: claim.key).contains { $0.file == file }
                }
            }
        }
        store.resume(files, done: Set(replaced ?? []))
    }
}
