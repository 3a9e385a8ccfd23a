import Catalogue
import Claims
public import Primitives
import Storage
import Synchronization

// After a restore, members return this node's later postings of the files that the backup has.
extension Library {
    public func noteReturnedPosting(of file: FileID) {
        reconciler.returnedPostings.withLock { $0[file, default: 0] += 1 }
    }

    /// A posting with a name that no claim has belongs to a claim that the backup lacks. It becomes the operator's link, so
    /// that the file outlasts the claims from the backup. Those take over its list and its expiry, since the file's next
    /// posting would otherwise lift these.
    func adoptReturned() async throws {
        let files = reconciler.returnedPostings.withLock { $0 }
        guard !files.isEmpty else { return }
        let postings = try await files.keys.sorted().compactMap(node.host.catalogue().posting(here:))
        try await transact { [store] change in
            for posting in postings where !store.hasChangedSinceStart(posting.file) {
                for claim in try change.liveClaims(on: posting.file) {
                    try change.limit(claim, to: claim.terms(within: posting.audience.list, until: posting.expires))
                }
                guard store.lacksClaim(for: posting, among: try change.database.claims(on: posting.file)) else {
                    continue
                }
                try change.save(Claim(operatorsLinkTo: posting))
            }
        }
        reconciler.returnedPostings.withLock { $0 = $0.filter { files[$0.key] != $0.value } }
    }
}

extension RecordStore {
    /// Whether a returned posting belongs to a claim that the backup lacks.
    func lacksClaim(for posting: Posting, among claims: [Claim]) -> Bool {
        if hasChangedSinceStart(posting.file) { return false }
        if isUnreconciled(posting.file), claims.allSatisfy(\.isWithdrawn) { return false }
        return !claims.isEmpty && !claims.contains { $0.postedName == posting.name }
    }
}
