import CDispatch
import CoreFoundation
import Foundation
import Glibc
import Indexes
import Library
import Logging
import NodeSettings
import Operations
import Primitives
import Storage
import Transport
import Workers

/// The version of its own vault that a node has on its disk: the last one that it has made or fetched.
struct LocalVault: Sendable {
    private let index: IndexPointer.Key
    private let key: RecoveryKey
    private let store: IndexStore
    private let data: DataDirectory

    init(of identity: Identity, in store: IndexStore, _ data: DataDirectory) {
        (index, key) = (IndexPointer.Key(.vault, of: identity.nodeID), RecoveryKey(seed: identity.signingSecret))
        (self.store, self.data) = (store, data)
    }

    /// Makes a database of it, which lasts as long as the call.
    /// - Parameter body: gets the path of that, and the vault's files.
    func unpack<Value>(_ body: (String, [String: [UInt8]]) throws -> Value) throws -> Value {
        try withPrivateFolder(at: data.path + "/catching-up") { folder in
            let path = DataDirectory(named: folder).databasePath
            let files = try store.read(index, sealedWith: key, atMost: .max) { reader, _ in
                try Database.make(at: path, from: reader)
            }
            guard let files else { throw AdminError(.failed, "The fetched records are no longer on the disk.") }
            return try body(path, files)
        }
    }

    /// Call this at the start. If the database is behind the version, or has lost records, the version's take their place.
    /// - Returns: also whether they have.
    func open(for database: Database, _ settings: Settings, logger: Logger) throws -> (
        state: VaultState, hasCaughtUp: Bool
    ) {
        var (state, facts, own) = try (VaultState(in: database), stat(), Lineage(database.steps()))
        state.noteStart(
            at: stat(data.databasePath, &facts) == 0 ? UInt64(facts.st_ino) : nil, writer: VaultState.newWriter())
        guard let pointer = try? store.pointer(of: index), let version = try? VaultVersion(pointer, key) else {
            return (state, false)
        }
        if state.isKeptElsewhere, version.note.readAt.milliseconds > state.correctedAt ?? 0,
            let boot = try database.setting(.runningBoot)
        {
            // A snapshot of a running node starts as after a crash. If no later version exists, the node has not passed its mark,
            // unless no place could be reached. A power cut is rare enough to allow for that too.
            if let mark = state.mark { try database.raiseSpent(to: mark, settings) }
            if boot != NetworkInterfaces().boot {
                try database.raiseSpent(to: version.note.bound, settings)
                logger.notice(
                    "The machine has lost power or was set back, so the node counts all that it may have sent; `\(program) allowance --used` corrects that."
                )
            }
        }
        // The database has been emptied.
        if try database.membership() == nil { state.noteRestore(writer: VaultState.newWriter()) }
        guard state.isBehind(version, with: own) else { return (state, false) }
        do {
            let next = try unpack { path, _ in try take(version, at: path, into: database, state, settings) }
            if next != nil {
                logger.notice("Caught up with newer records.", metadata: ["of": "\(version.note.readAt.iso8601)"])
            }
            return (next ?? state, next != nil)
        } catch  where store.losses > 0 {
            // The disk has damaged this copy of the version too, so it has to be fetched again.
            return (state, false)
        }
    }

    /// Nil if its complete lineage shows a fork.
    private func take(
        _ found: VaultVersion, at path: String, into database: Database, _ before: VaultState, _ settings: Settings
    ) throws -> VaultState? {
        let (version, own) = try (found.completed(by: Database(at: path).steps()), Lineage(database.steps()))
        guard before.isBehind(version, with: own) else { return nil }
        if case let isEstimate = before.lacksSpending(of: version, with: own), isEstimate || before.isRestored {
            try database.raiseSpent(to: version.note.bound, isEstimate: isEstimate, settings)
        }
        var state = before
        let endsFork = state.take(version, over: own, at: SystemClock.wallTime)
        try database.catchUp(with: path) {
            try database.repeatHeldWithdrawals()
            try database.merge(version.lineage.steps)
            if endsFork { try database.addStep() }
            try state.save(in: database)
        }
        return state
    }
}
