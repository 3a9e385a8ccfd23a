import Catalogue
import Claims
import Edge
import Operations
import Primitives
import Storage
import Synchronization

/// A file whose bytes have just been hashed.
struct Arrival: Sendable {
    let file: IngestedFile
    /// Nil unless the file is private.
    let link: PrivateLink?
    /// The claim that the file is about to get.
    let claim: Claim
    /// Set if its posting has to keep the date of an earlier one.
    var postedAt: WallTime?
    /// See `FleetingFiles`.
    var isFleeting = false

    var id: FileID { claim.file }
}

/// Makes this node's postings match the claims. Nothing else posts or withdraws a file.
///
/// A file is marked in the database before its posting can differ from its claims, so the next start completes whatever
/// a crash has interrupted. A file's lock is held only for work on the local disk.
final class Reconciler: Sendable {
    /// So many files wait for the disk together.
    private static let filesAtOnce = 128

    private let own: NodeID
    private let store: RecordStore
    private let node: NodeConnection
    private let now: @Sendable () -> WallTime
    private let locks = KeyedLocks<FileID>()
    let fleeting = FleetingFiles()
    /// The postings reflect the claims that have expired until then.
    private let expiredUntil = Mutex(WallTime(milliseconds: 0))

    /// When to tell the catalogue again whose copies are urgent, which a restart makes it forget. It knows their holders by then.
    private let hastensAt: Mutex<WallTime?>

    /// Files with postings that `Library.adoptReturned` has not seen yet. Their number shows whether another one has come
    /// back while it was at work.
    let returnedPostings = Mutex<[FileID: Int]>([:])

    init(own: NodeID, store: RecordStore, node: NodeConnection, now: @escaping @Sendable () -> WallTime) {
        (self.own, self.store, self.node, self.now) = (own, store, node, now)
        hastensAt = Mutex(now() + .seconds(10))
    }

    /// Goes on after a failure, so that one file cannot hold up the others, and throws at the end.
    func reconcile(_ files: Set<FileID>) async throws {
        var (rest, failure) = (files.sorted()[...], (any Error)?.none)
        while !rest.isEmpty {
            let next = Array(rest.prefix(Self.filesAtOnce))
            rest = rest.dropFirst(next.count)
            do {
                try await locks.perform(for: Set(next)) { try await self.match(next) }
            } catch let error as UnreadableFile {
                failure = error.cause
            }
            if !rest.isEmpty { try Task.checkCancellation() }
        }
        if let failure { throw failure }
    }

    /// Reconciles the marked files, and those that have lost a claim by its expiry.
    func catchUp() async throws {
        let (since, now) = (expiredUntil.withLock { $0 }, now())
        // The clock may have gone back.
        let (first, last) = (min(since, now), max(since, now))
        let lapsed = store.readIndex { $0.detailed }.filter { _, claims in
            claims.contains { !$0.isWithdrawn && $0.terms.expires.map((first...last).contains) == true }
        }
        try await reconcile(store.unreconciled.union(lapsed.keys))
        expiredUntil.withLock { $0 = now }
        if hastensAt.withLock({ $0.map { $0 <= now } == true && $0.take() != nil }) {
            try await reconcile(Set(node.host.catalogue().unreadFiles))
        }
        if store.hasSpareMarks { try await store.transact { _ in } }
    }

    /// Stores files, and lets `record` write their claims. A new file is posted before that, so a name never leads to a
    /// file that is missing. If the claim is then not written, the file is withdrawn again.
    /// - Parameter storesBytes: false if the files are posted already, and their bytes are to stay as they are.
    /// - Returns: the other files whose claims have changed. The caller has to reconcile them.
    func admit(
        _ arrivals: [Arrival], storesBytes: Bool = true, record: @escaping @Sendable (inout Transaction) throws -> Void
    ) async throws -> Set<FileID> {
        var seen: Set<FileID> = []
        let arrivals = arrivals.filter { seen.insert($0.id).inserted }
        let ids = arrivals.map(\.id)
        return try await locks.perform(for: seen) { [self] in
            let host = try node.host
            let (manifests, new) = try await prepare(arrivals, storesBytes: storesBytes)
            for (arrival, manifest) in zip(arrivals, manifests) {
                let isFleeting = arrival.isFleeting && manifest.value.posting.staysAtPublisher
                fleeting.note(arrived: arrival.id, isFleeting: isFleeting, at: now())
            }
            var changed: Set<FileID> = []
            try await host.store(storesBytes ? zip(arrivals, manifests).map { ($0.file, $1) } : []) {
                do {
                    if !new.isEmpty { try await host.post(manifests.filter { new.contains($0.value.file) }) }
                    node.forgetSnapshot()
                    changed = try await store.transact(record).files
                } catch {
                    // If this fails too, the files stay marked, and `catchUp` reports it.
                    try? await match(ids)
                    throw error
                }
                // Bytes that were lost or damaged count as whole only under a new posting.
                try await match(ids, renewing: storesBytes ? Set(ids).subtracting(new) : [])
            }
            return changed.subtracting(ids)
        }
    }

    /// The unsigned posting of a file that has no other claim.
    func draft(for arrival: Arrival, sequence: UInt64 = 0) throws -> Posting {
        guard
            var wanted = WantedPosting(for: [arrival.claim], by: own, usualCopies: try node.host.usualCopies, at: now())
        else { throw AdminError(.unusable, "“\(arrival.claim.name)” has expired while it was being posted.") }
        if arrival.isFleeting || [arrival.claim].concernNoMember(length: arrival.file.digests.length, at: now()) {
            wanted.stay(at: own)
        }
        let content = (arrival.file.digests.length, arrival.file.sha256, arrival.link?.key.sha256)
        return try draft(of: arrival.id, content, wanted, postedAt: arrival.postedAt ?? now(), sequence: sequence)
    }

    // MARK: -

    /// Marks the files, and returns their manifests and those of them that are not posted yet.
    private func prepare(_ arrivals: [Arrival], storesBytes: Bool) async throws -> ([Verified<Manifest>], Set<FileID>) {
        let host = try node.host
        let catalogue = try await host.catalogue()
        let earlier = arrivals.map { catalogue.posting(here: $0.id) }
        let new = Set(zip(arrivals, earlier).filter { $1 == nil }.map(\.0.id))
        guard storesBytes || new.isEmpty else { throw AdminError(.conflict, "The file has just been withdrawn.") }
        guard new.isEmpty || catalogue.postedCount + new.count <= catalogue.limits.files else {
            throw AdminError(
                .noRoom,
                "The file was not posted: a node can offer at most \(catalogue.limits.files) files; withdraw some with "
                    + "`\(program) unpost`, or put small ones into an archive.")
        }
        let manifests = try zip(arrivals, earlier).map { arrival, earlier in
            let posting =
                try earlier ?? draft(for: arrival, sequence: catalogue.nextSequence(for: arrival.id, at: now()))
            return host.sign(posting).part { Manifest(posting: $0, pieces: arrival.file.digests.pieces) }
        }
        let withdrawn = new.filter(catalogue.hasWithdrawn)
        try await store.transact { [store] change in
            // After a restore, members return the postings and withdrawals that are newer than the backup.
            for case (let posting?, let arrival) in zip(earlier, arrivals)
            // A source takes back its own.
            where try (arrival.claim.kind != .source || arrival.claim.postedName != posting.name)
                && !store.isUnreconciled(posting.file)
                && change.database.summaryOfClaims(on: posting.file) == .unclaimed
            {
                try change.save(Claim(operatorsLinkTo: posting))
            }
            for claim in try withdrawn.flatMap(change.liveClaims) { try change.withdraw(claim) }
            for case let link? in arrivals.map(\.link) { try change.database.write(link) }
            try change.database.noteLeftovers(Array(new))
            change.markedFiles = Set(arrivals.map(\.id))
        }
        return (manifests, new)
    }

    private struct UnreadableFile: Error { let cause: any Error }

    /// The caller holds the locks.
    private func match(_ files: [FileID], renewing: Set<FileID> = []) async throws {
        let host = try node.host
        try await store.reconciling(files) { claims in
            let plan = try await plan(for: zip(files, claims), renewing: renewing)
            defer { node.forgetSnapshot() }
            try await host.withdraw(plan.withdrawals, names: plan.withdrawnNames)
            try await host.set(plan.budgets)
            var (manifests, failure) = ([Verified<Manifest>](), UnreadableFile?.none)
            for draft in plan.postings {
                do {
                    let pieces = try await host.pieces(of: draft.file)
                    manifests.append(host.sign(draft).part { Manifest(posting: $0, pieces: pieces) })
                } catch {
                    failure = UnreadableFile(cause: error)
                }
            }
            if !manifests.isEmpty { try await host.post(manifests) }
            if !plan.urgent.isEmpty { host.hastenCopies(of: plan.urgent) }
            try await host.note(names: plan.names)
            if let failure { throw failure }
            return plan.fleeting
        }
    }

    private struct Plan {
        var fleeting: Set<FileID> = []
        var postings: [Posting] = []
        var withdrawals: [FileID] = []
        var withdrawnNames: [FileID: String] = [:]
        /// The files whose owner has named a number of copies, or whose readers at a source have earned them.
        var urgent: [FileID] = []
        var budgets: [BudgetPlan] = []
        var names: [FileID: [String]] = [:]
    }

    private func plan(for files: Zip2Sequence<[FileID], [[Claim]]>, renewing: Set<FileID>) async throws -> Plan {
        let (catalogue, copies, now) = try await (node.host.catalogue(), node.host.usualCopies, now())
        var plan = Plan()
        for (file, claims) in files {
            // The catalogue deletes an expired file by itself, once it can trust the clock.
            guard
                let posting = catalogue.posting(here: file)
                    ?? (renewing.contains(file) ? catalogue.entries.posting(of: file) : nil)
            else { continue }
            // It has come back since `Library.adoptReturned` last ran. The claim that it will get marks the file again.
            if returnedPostings.withLock({ $0[file] != nil }), store.lacksClaim(for: posting, among: claims) {
                continue
            }
            guard var wanted = WantedPosting(for: claims, by: own, usualCopies: copies, at: now) else {
                if posting.expires ?? .latest > now { plan.withdrawals.append(file) }
                if !claims.isEmpty { plan.withdrawnNames[file] = posting.name }
                continue
            }
            if posting.staysAtPublisher {
                if fleeting.contains(file) { plan.fleeting.insert(file) }
                if plan.fleeting.contains(file) || claims.concernNoMember(length: posting.length, at: now) {
                    wanted.stay(at: own)
                }
            }
            plan.budgets.append(BudgetPlan(of: file, claims, at: now))
            plan.names[file] = claims.filter { $0.isLive(at: now) }.sorted { $0.since < $1.since }.map(\.postedName)
            if claims.contains(where: { $0.isLive(at: now) && $0.terms.copies ?? ($0.kind == .source ? 1 : 0) > 0 }) {
                plan.urgent.append(file)
            }
            guard !wanted.isMet(by: posting) || renewing.contains(file) else { continue }
            plan.postings.append(
                try draft(
                    of: file, (posting.length, posting.sha256, posting.keyHash), wanted, postedAt: posting.postedAt,
                    sequence: catalogue.nextSequence(for: file, at: now)))
        }
        return plan
    }

    private func draft(
        of file: FileID, _ content: (length: ByteCount, sha256: Bytes32, keyHash: Bytes32?), _ wanted: WantedPosting,
        postedAt: WallTime, sequence: UInt64
    ) throws -> Posting {
        let draft = Posting(
            file: file, publisher: own, length: content.length, name: wanted.name, mediaType: wanted.mediaType,
            sha256: content.sha256, audience: wanted.audience, keyHash: content.keyHash,
            replicas: UInt8(clamping: wanted.replicas), postedAt: postedAt, expires: wanted.expires, sequence: sequence)
        guard let draft else {
            throw AdminError(.unusable, "This name or media type cannot be posted; give others with --name and --type.")
        }
        return draft
    }
}

extension [Claim] {
    /// Whether only sources have the file, without copies, and messages about it would cost about as much as its readers.
    fileprivate func concernNoMember(length: ByteCount, at now: WallTime) -> Bool {
        length <= PathFile.smallLimit
            && allSatisfy { !$0.isLive(at: now) || $0.kind == .source && $0.terms.copies == 0 }
    }
}

extension BudgetPlan {
    /// Holders cannot tell the readers of several owners apart. So they learn of a budget only while its owner has the
    /// file alone; otherwise this node counts the readers whom it serves or redirects.
    init(of file: FileID, _ claims: [Claim], at now: WallTime) {
        let (owners, sole) = (Set(claims.map(\.owner)), claims.soleOwner(at: now))
        var limits: [FileID: ByteCount] = [:]
        for owner in owners { limits[owner == sole ? file : file.id(for: owner)] = claims.budget(of: owner, at: now) }
        let first = claims.filter { $0.isLive(at: now) }.min { $0.since < $1.since }
        self.init(
            file: file, ownerIDs: Set(owners.map(file.id(for:))), limits: limits,
            firstOwnerID: first.map { file.id(for: $0.owner) })
    }
}
