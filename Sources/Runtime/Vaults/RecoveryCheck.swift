import Dispatch
import Foundation
import Indexes
import NodeSettings
import Operations
import Primitives
import Storage
import Transport

/// Does what `restore --from` would do, in a folder that is deleted afterwards.
struct RecoveryCheck {
    let catchUp: CatchUpService

    /// - Parameter typed: nil to try the node's own key.
    func run(with typed: String?) async throws -> RecoveryCheckView {
        let context = catchUp.context
        guard typed.map({ RecoveryKey(typed: $0) == context.key }) ?? true else {
            throw AdminError(
                .conflict,
                "This is the key of another node, or of this one before `\(program) renew-identity`; `\(program) recovery-key` prints the right one."
            )
        }
        let search = await catchUp.search(within: .seconds(10))
        guard let best = search.best else {
            throw AdminError(
                .conflict,
                "The key would restore nothing now, since no member or store that answers has this node's records; make a backup."
            )
        }
        let folder = try DataDirectory(creating: catchUp.files.data.path + "/checking")
        defer { try? FileManager.default.removeItem(atPath: folder.path) }
        let store = IndexStore(at: folder.indexesPath)
        let version = try await search.fetch(best, into: store)
        try await context.building.perform {
            try inspect(LocalVault(of: context.identity, in: store, folder), in: folder)
        }
        await catchUp.readSteps()
        let own = catchUp.current.lineage
        guard own.hasChanges(of: version.lineage) else {
            for place in search.places.holders(of: best) { catchUp.handle(.doubted(place)) }
            throw AdminError(
                .conflict,
                "The key would restore records of \(version.time) that are not this node's; see `\(program) status`.")
        }
        return RecoveryCheckView(
            savedAt: version.note.readAt, places: search.places.holders(of: best).count,
            hasAllChanges: version.lineage.hasChanges(of: own))
    }

    private func inspect(_ vault: LocalVault, in folder: DataDirectory) throws {
        try vault.unpack { path, files in
            for (name, bytes) in files where VaultFiles.isInside(name) {
                try VaultFiles.write(bytes, to: "\(folder.path)/\(name)")
            }
            let (database, own) = (try Database(at: path), catchUp.context.own)
            guard try Identity(folder.identity()).nodeID == own, try database.membership()?.member == own,
                try !database.setDamagedAside().hasLostOwnRecords
            else {
                throw AdminError(.failed, "The vault has damaged records; make a backup, and check this node's disk.")
            }
            _ = try database.load(withHoldings: false)
            _ = try Settings(environment: [:], data: folder.path)
        }
    }
}
