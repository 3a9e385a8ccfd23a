import Buckets
import CDispatch
import CoreFoundation
import Foundation
import Glibc
import Library
import NodeSettings
import Operations
import Primitives
import Storage
import Synchronization
import Workers

/// Decides whether this data directory is the one that may delete in a store. A backup or a copy of it knows the same
/// objects, but not which of them the node in service still needs. See Sources/Design/Sources.md#stores.
final class StoreKeeper: Sendable {
    private struct Record: Codable {
        /// The inode of the database, which a copy does not have; zero after a restore.
        var home: UInt64
        /// What each URL's mark may say: the token that was found there, and the one that was written in its place.
        var tokens: [String: [String]] = [:]
        /// The folders that the original of this copy has known. They are not this node's even without a mark.
        var inherited: Set<String> = []
    }

    private let context: BucketContext
    private let name: String
    /// Each run has its own, so that of two clones of a disk only one remains the keeper.
    private let token = Secret.make()
    private let locks = KeyedLocks<String>()
    /// `foreign` has the URLs in which this node was last found not to be the keeper.
    private let state: Mutex<(record: Record, foreign: Set<String>)>

    init(_ store: OwnStore, _ database: Database) throws {
        (context, name) = (store.context, store.name)
        var facts = stat()
        let home =
            stat(DataDirectory(named: context.settings.current.data).databasePath, &facts) == 0 ? facts.st_ino : 1
        let fresh = Record(home: UInt64(home))
        let found = try database.setting(.storeKeeper).map {
            try? JSONDecoder().decode(Record.self, from: Data($0.utf8))
        }
        var record = (found ?? fresh) ?? Record(home: 0)
        if record.home != fresh.home {
            record = Record(home: fresh.home, inherited: Set(store.stores.values.map(\.folder)))
        }
        state = Mutex((record, []))
    }

    static func noteRestored(_ database: Database) throws { try save(Record(home: 0), in: database) }

    var foreign: Set<String> { state.withLock(\.foreign) }

    var problem: String? {
        guard case let urls = foreign.sorted(), !urls.isEmpty else { return nil }
        let advice =
            context.alerts.current.contains { $0.kind == .outdated }
            ? "First see to the other message about its records, since `\(program) take-over` decides on these too."
            : "If no other copy is in service, run `\(program) take-over`."
        return
            "This node deletes nothing in \(urls.joined(separator: " and ")), and does not replace its records there, since it was restored or copied, or a copy "
            + "of it has used that bucket. " + advice
    }

    /// Reads the mark, and renews it if it is this node's. Call this before anything is deleted.
    /// - Returns: the time of the bucket's server in seconds since 1970; nil if this node must not delete.
    @discardableResult
    func check(_ store: BucketStore, takesOver: Bool = false) async throws -> Int64? {
        let url = store.bucket.settings.url
        return try await locks.perform(for: [url]) { [self] in
            var found = try await store.mark(ignoresDamage: takesOver)
            let record = state.withLock(\.record)
            let isOwn =
                found.map { record.tokens.values.joined().contains($0.mark.keeper) }
                ?? !record.inherited.contains(store.folder)
            if isOwn || takesOver, found?.mark.keeper != token {
                try await remember((isOwn ? [found?.mark.keeper] : []).compactMap(\.self) + [token], for: store)
                try await store.set(StoreMark(store: name, keeper: token))
                found = try await store.mark()
            }
            let second = found.flatMap { $0.mark.keeper == token ? $0.second : nil }
            state.withLock { if second == nil { $0.foreign.insert(url) } else { $0.foreign.remove(url) } }
            return second
        }
    }

    private func remember(_ tokens: [String], for store: BucketStore) async throws {
        guard !context.isReplaced() else { throw CancellationError() }
        try await context.writeQueue.perform { [self] database in
            var record = state.withLock(\.record)
            record.tokens[store.bucket.settings.url] = tokens
            record.inherited.remove(store.folder)
            try Self.save(record, in: database)
            state.withLock { $0.record = record }
        }
    }

    private static func save(_ record: Record, in database: Database) throws {
        try database.set(String(decoding: JSONEncoder().encode(record), as: UTF8.self), for: .storeKeeper)
    }
}
