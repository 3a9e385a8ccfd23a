public import Operations
public import Primitives
import Storage

// One name of an account, which is a publication's or a path of its tree.
extension Library {
    /// What the name leads to, and since which second.
    public func current(at name: StableName) async throws -> (file: FileID, modified: Int64)? {
        if let publication = read({ $0.index.byName[name] }) {
            return publication.isWithdrawn ? nil : (publication.file, publication.postedAt.milliseconds / 1000)
        }
        return try await trees.files(at: name).files.first.flatMap { $0.isCurrent ? ($0.file, $0.modified) : nil }
    }

    /// Withdraws all publications of this name, or else deletes the path, at once.
    /// - Returns: the other names under which a path's contents stay.
    @discardableResult
    public func end(_ name: StableName) async throws -> [ClaimView] {
        guard read({ $0.index.byName[name] == nil }) else {
            try await change { records in
                for publication in records.publications.all
                where publication.stableName == name {
                    records.withdraw(publication.id)
                }
            }
            return []
        }
        var change = TreeChange(try TreeFolder(checking: name.description))
        (change.deletes, change.keeps) = (true, .zero)
        return try await apply(change).staying ?? []
    }
}
