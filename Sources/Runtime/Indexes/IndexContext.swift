import Dispatch
import Indexes
import Library
import Membership
import NodeSettings
import Operations
import Primitives
import Storage
import Synchronization
import Transport
import Workers

/// What the services for names and vaults share. See Sources/Design/Recovery.md#indexes.
final class IndexContext: Sendable {
    /// The largest index that a member holds.
    static let sizeLimit = ByteCount.megabytes(400)

    let identity: Identity
    let key: RecoveryKey
    let store: IndexStore
    /// For work with the whole vault.
    let building = DispatchQueue(label: "potluck.vault", qos: .utility)
    let sender: IndexSender
    let changes: ChangeCounts
    let library: Library
    let client: PeerClient
    let inbox: Inbox
    let statementVerifier: StatementVerifier
    let writeQueue: DurableWriteQueue
    let allowance: LockedAllowance
    let settings: SendingLimits
    let folder: PieceFolder
    let alerts: ActiveAlerts
    /// The network's name.
    let host: String?
    private let pointers: Mutex<[IndexPointer.Key: KeptVersions]>
    private let followedLosses = Mutex(0)
    private let problems = Mutex<[IndexPointer.Kind: String]>([:])

    init(
        _ node: NodeContext, _ database: Database, store: IndexStore, library: Library, folder: PieceFolder,
        client: PeerClient, limits: SendingLimits, networkName: String?
    ) throws {
        (identity, inbox, writeQueue) = (node.identity, node.inbox, node.writeQueue)
        (allowance, alerts, settings) = (node.allowance, node.alerts, limits)
        (self.store, self.library, self.folder, self.client) = (store, library, folder, client)
        statementVerifier = node.verifier
        (sender, key) = (IndexSender(store, client: client), RecoveryKey(seed: identity.signingSecret))
        changes = try ChangeCounts(in: database) { OwnersChange.isUnderWay }
        host = networkName?.lowercased()
        try? store.removeAll { $1 == nil }
        pointers = Mutex(
            Dictionary(
                uniqueKeysWithValues: ((try? store.allVersions()) ?? []).map { ($0.current.key, $0.withoutEarlier) }))
    }

    var own: NodeID { identity.nodeID }
    /// Whether another copy of this node runs. It may have given members its indexes, so these are made again.
    var hasTwin: Bool { allowance.isSuspended }
    /// The indexes that are complete here.
    var versions: [IndexPointer.Key: KeptVersions] { pointers.withLock(\.self) }
    /// Their current versions.
    var held: [IndexPointer.Key: IndexPointer] { versions.mapValues(\.current) }

    /// Call this within `store.perform`.
    func noteChange(of key: IndexPointer.Key) throws {
        let versions = try store.versions(of: key)?.withoutEarlier
        pointers.withLock { $0[key] = versions }
    }

    /// How often the store has been made anew, as far as `held` shows that.
    var losses: Int { followedLosses.withLock(\.self) }

    /// After damage, this node makes its indexes again, and members offer theirs as after a start.
    func followLosses() {
        followedLosses.withLock { followed in
            guard exchange(&followed, with: store.losses) != followed else { return }
            pointers.withLock { $0 = [:] }
            sender.greetAgain()
        }
    }

    func remove(_ keys: Set<IndexPointer.Key>) async {
        guard !keys.isEmpty, (try? await store.perform({ try $0.removeAll { key, _ in keys.contains(key) } })) != nil
        else { return }
        pointers.withLock { $0 = $0.filter { !keys.contains($0.key) } }
    }

    /// Signs a version of one of this node's indexes, and makes it the current one.
    /// - Parameter last: a time that a member has already.
    func publish(_ kind: IndexPointer.Kind, root: IndexBlock.ID, size: ByteCount, note: [UInt8], after last: WallTime?)
        async throws -> IndexPointer
    {
        let key = IndexPointer.Key(kind, of: own)
        let times = [last, held[key]?.time].compactMap { $0.map { min($0 + .milliseconds(1), .latest) } }
        let pointer = identity.sign(
            IndexPointer(key, time: times.reduce(SystemClock.wallTime, max), root: root, size: size, note: note)
        ).value
        try await store.perform { [self] in
            guard try $0.adopt(pointer).isEmpty else { throw CancellationError() }
            try noteChange(of: key)
        }
        return pointer
    }

    /// A dead member still is one, even after it has been forgotten.
    func isMember(_ node: NodeID, in membership: MembershipProtocol) -> Bool {
        statementVerifier.isAdmitted(node) && statementVerifier.ban(of: node) == nil
            && membership[node]?.condition != .left
    }

    /// The members that may have a node's vault, in the order in which they are asked to.
    func ranked(forVaultOf node: NodeID, among members: some Sequence<Member>) -> [Member] {
        let candidates = members.filter { $0.id != node && ![.left, .banned].contains($0.condition) }
        return candidates.map { ($0.id.rank(forVaultOf: node), $0) }.sorted { $0.0 < $1.0 }.prefix(
            VaultAnswer.referralLimit
        ).map(\.1)
    }

    /// - Parameter error: nil after a success.
    func report(_ error: (any Error)?, making kind: IndexPointer.Kind) {
        let isKnown = alerts.current.contains {
            [.diskFull, .diskReadOnly, .diskFailing, .databaseLocked].contains($0.kind)
        }
        problems.withLock { problems in
            let what =
                kind == .vault ? "keep its records current at other nodes" : "tell other nodes of its feeds and paths"
            problems[kind] =
                error is CancellationError || isKnown
                ? nil : error.map { "This node cannot \(what), and keeps trying: \($0)" }
            alerts.update(.indexes, problems.isEmpty ? nil : problems.values.sorted().joined(separator: " "))
        }
    }
}
