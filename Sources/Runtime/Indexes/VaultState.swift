import CoreFoundation
import Foundation
import Glibc
import Indexes
import Library
import Logging
import Operations
import Primitives
import Storage
import Transport

/// What one copy of a node knows of its vault. A backup has it as it was at that time.
struct VaultState: Codable, Equatable, Sendable {
    /// This copy has all changes of a vault that was read until then, in milliseconds since 1970.
    var readAt: Int64 = 0
    /// The inode of the database, which a copy does not have.
    var home: UInt64?
    /// See `VaultNote.writer`.
    var writer = UInt64.random(in: 0 ... .max)
    /// Whether this copy was restored or copied, and has not yet made sure that no vault is newer.
    var isRestored = false
    /// Whether a member or a store has had the vault.
    var isKeptElsewhere = false
    /// The URL of the store that has it.
    var store: String?
    /// Of `node.yaml`, when the vault was read.
    var settingsDigest: FileID?

    init(in database: Database) throws {
        guard let text = try database.setting(Database.vaultKey) else { return }
        if let saved = try? JSONDecoder().decode(Self.self, from: Data(text.utf8)) {
            self = saved
        } else {
            isRestored = true
        }
    }

    func save(in database: Database) throws {
        try database.set(String(decoding: JSONEncoder().encode(self), as: UTF8.self), for: Database.vaultKey)
    }

    /// Members remove the vault of a node that has left.
    /// - Parameter keepsStore: false if the node has a new key, which does not open the vault in its store.
    static func noteLeaving(in database: Database, keepsStore: Bool) throws {
        var state = try VaultState(in: database)
        state.isKeptElsewhere = keepsStore && state.store != nil
        try state.save(in: database)
    }

    /// Whether a vault continues this copy's records. What another copy has written, such as a backup that was tried out, does
    /// not continue those of the node in service.
    func isBehind(_ note: VaultNote) -> Bool {
        note.readAt.milliseconds > readAt && (isRestored || note.writer == writer)
    }

    static func digest(ofSettings bytes: some Sequence<UInt8>) -> FileID { FileID(IndexBlock.id(of: Array(bytes))) }

    /// Call this at the start. If the node has fetched a newer vault, its records take the place of those in the database.
    static func opened(
        of identity: Identity, in database: Database, _ data: DataDirectory, _ indexes: IndexStore,
        _ settings: Settings, logger: Logger
    )
        throws -> VaultState
    {
        var (state, facts) = (try VaultState(in: database), stat())
        let home = stat(data.databasePath, &facts) == 0 ? UInt64(facts.st_ino) : nil
        state.isRestored = state.isRestored || state.home ?? home != home
        if state.isRestored { state.writer = .random(in: 0 ... .max) }
        state.home = home
        let (key, seal) = (IndexPointer.Key(.vault, of: identity.nodeID), RecoveryKey(seed: identity.signingSecret))
        guard let pointer = try? indexes.pointer(of: key), let note = try? VaultNote(of: pointer, seal),
            state.isBehind(note)
        else { return state }
        try LocalNode.withPrivateFolder(at: data.path + "/catching-up") { folder in
            let newer = DataDirectory(named: folder).databasePath
            _ = try indexes.read(key, sealedWith: seal, atMost: .max) { index, _ in
                try Database.make(at: newer, from: index)
            }
            (state.readAt, state.isKeptElsewhere) = (note.readAt.milliseconds, true)
            try LocalNode.raiseSpent(to: note.bound, in: database, settings)
            try database.catchUp(with: newer) {
                try database.repeatHeldWithdrawals()
                try state.save(in: database)
            }
        }
        logger.notice("Caught up with newer records.", metadata: ["of": "\(note.readAt.iso8601)"])
        return state
    }
}
