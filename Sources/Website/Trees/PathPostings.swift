import Catalogue
import Operations
import Primitives
import Storage
import Synchronization

/// Withdraws the files that were posted for trees and sources, once nobody relies on them.
final class PathPostings: Sendable {
    private static let withdrawnTogether = 128

    private let store: RecordStore
    private let node: NodeConnection
    private let order: SerialTasks
    /// Who pays for a file of a tree when it is copied, or opened by its link.
    private let payers = Mutex(FileTable<String>())
    private let hasPosted = Atomic(false)
    /// How many posts are under way, and what the operator has posted meanwhile.
    private let underWay = Mutex<(count: Int, operators: Set<FileID>)>((0, []))

    init(store: RecordStore, node: NodeConnection, order: SerialTasks) {
        (self.store, self.node, self.order) = (store, node, order)
    }

    func payer(of file: FileID) -> String? { payers.withLock { $0[file] } }

    /// - Parameter files: nil for all.
    func readPayers(of files: [FileID]?, from database: Database) throws {
        guard let files else {
            let all = try database.treeAccounts()
            return payers.withLock { $0 = all }
        }
        for file in files {
            let account = try database.treeAccount(of: file)
            payers.withLock { $0[file] = account }
        }
    }

    /// - Parameter record: stores what leads to the files.
    func post(
        _ post: () async throws -> [Posting], record: @escaping @Sendable (Database, [Posting]) throws -> Void
    ) async throws -> [Posting] {
        underWay.withLock { $0.count += 1 }
        hasPosted.store(true, ordering: .relaxed)
        defer { underWay.withLock { $0 = $0.count == 1 ? (0, []) : ($0.count - 1, $0.operators) } }
        let before = try await node.current()
        let postings = try await post()
        let new = postings.filter { before.posting(here: $0.file)?.postedAt != $0.postedAt }
        try await order.perform {
            try await self.store.database.perform { database in
                let operators = self.underWay.withLock(\.operators)
                try database.add(
                    pathPostings: new.filter { !operators.contains($0.file) }.map { ($0.file, $0.postedAt) })
                try record(database, postings)
                try self.readPayers(of: postings.map(\.file), from: database)
            }
        }
        return postings
    }

    /// From now on, only the operator withdraws this file.
    func operatorPosted(_ file: FileID, wasPosted: Bool) async throws {
        underWay.withLock { if $0.count > 0 { $0.operators.insert(file) } }
        guard wasPosted || hasPosted.load(ordering: .relaxed) else { return }
        try await store.database.perform { try $0.remove(pathPostings: [file]) }
        payers.withLock { $0[file] = nil }
    }

    /// Takes over the posting of a publication that ends, if a tree needs it.
    func keep(_ posting: Posting) async throws -> Bool {
        try await store.database.perform { database in
            guard try database.isInTree(posting.file) else { return false }
            try database.add(pathPostings: [(posting.file, posting.postedAt)])
            try self.readPayers(of: [posting.file], from: database)
            return true
        }
    }

    /// - Parameter files: nil for all.
    func withdrawUnused(among files: [FileID]?) async throws {
        var rest = try await store.database.perform { try $0.unusedPathPostings(among: files) }.map(\.file)[...]
        while !rest.isEmpty, !Task.isCancelled {
            let next = Array(Set(rest.prefix(Self.withdrawnTogether)))
            rest = rest.dropFirst(Self.withdrawnTogether)
            try await order.perform { try await self.withdraw(ifUnused: next) }
        }
    }

    private func withdraw(ifUnused files: [FileID]) async throws {
        let unpublished = store.read { records in files.filter { records.index.byFile[$0] == nil } }
        let unused = try await store.database.perform { try $0.unusedPathPostings(among: unpublished) }
        let snapshot = try await node.current()
        try await node.operations.publishing.withdraw(
            unused.filter { snapshot.posting(here: $0.file)?.postedAt == $0.postedAt }.map(\.file))
        try await store.database.perform { try $0.remove(pathPostings: unused.map(\.file)) }
    }
}
