import Buckets
import Indexes
import Operations
import Overlay
import Primitives
import Storage
import Synchronization
import Transport

/// Looks for the newest version of a node's own vault, and fetches it.
struct VaultSearch: Sendable {
    /// A place that has a version.
    struct Finding: Sendable {
        enum Place: Sendable {
            case member(VaultAnswer.Referral)
            case bucket(BucketVault)
        }

        let pointer: IndexPointer
        let note: VaultNote
        let place: Place
    }

    /// How many members hold a vault.
    static let holderCount = 3
    /// How often a version may be replaced while it is being fetched.
    private static let replacementLimit = 5

    /// How long a member or a bucket may take for its pointer.
    private let patience: Duration
    private let own: NodeID
    private let key: RecoveryKey
    private let client: PeerClient
    /// The newest first.
    private(set) var findings: [Finding] = []
    /// The members that have answered, or have not. Those that are too old to hold a vault are left out.
    private(set) var answers: [NodeID: Bool] = [:]
    private var asked: Set<NodeID> = []
    private var hasBucketAnswered = false

    init(for identity: Identity, client: PeerClient, patience: Duration) {
        self.patience = patience
        (own, key, self.client) = (identity.nodeID, RecoveryKey(seed: identity.signingSecret), client)
    }

    /// Whether a newer version than those found is unlikely: the store has answered, or half of the members that should hold
    /// the vault have.
    var isConclusive: Bool {
        let first = answers.sorted { $0.key.rank(forVaultOf: own) < $1.key.rank(forVaultOf: own) }.prefix(
            Self.holderCount)
        return hasBucketAnswered || 2 * first.count(where: \.value) >= first.count
    }

    // MARK: Asking

    mutating func ask(_ vault: BucketVault) async throws {
        let result = await PeerQueries.first(of: [vault], within: patience) {
            vault -> Result<IndexPointer?, any Error>? in
            do { return .success(try await vault.pointer()) } catch { return .failure(error) }
        }
        guard let result else { throw AdminError(.failed, "The bucket \(vault.bucket.settings.url) does not answer.") }
        note(try result.get(), at: .bucket(vault))
        hasBucketAnswered = true
    }

    /// Asks a member of which only the URL is known, and those that it names.
    mutating func ask(at url: String) async throws(CallFailure) {
        let answer = try await Self.ask(.pointer(withReferrals: true), of: nil, at: url, client, within: patience).get()
        asked.insert(answer.member)
        answers[answer.member] = true
        note(answer.pointer, at: .member(VaultAnswer.Referral(answer.member, at: url)))
        await ask(answer.referrals, followingReferrals: false)
    }

    mutating func ask(_ members: [VaultAnswer.Referral], followingReferrals: Bool) async {
        let new = members.filter { $0.id != own && asked.insert($0.id).inserted }
        let results = await withTaskGroup(of: (VaultAnswer.Referral, Result<VaultAnswer, CallFailure>).self) {
            [client, patience] group in
            for member in new {
                group.addTask {
                    (
                        member,
                        await Self.ask(
                            .pointer(withReferrals: followingReferrals), of: member.id, at: member.url, client,
                            within: patience)
                    )
                }
            }
            return await group.reduce(into: []) { $0.append($1) }
        }
        var referrals: [VaultAnswer.Referral] = []
        for (member, result) in results where result != .failure(.refused(status: 400)) {
            let answer = try? result.get()
            answers[member.id] = answer != nil
            note(answer?.pointer, at: .member(member))
            referrals += answer?.referrals ?? []
        }
        guard followingReferrals else { return }
        let ranked = Set(referrals).sorted { $0.id.rank(forVaultOf: own) < $1.id.rank(forVaultOf: own) }
        await ask(Array(ranked.prefix(2 * VaultAnswer.referralLimit)), followingReferrals: false)
    }

    private static func ask(
        _ request: VaultRequest, of member: NodeID?, at url: String, _ client: PeerClient, within limit: Duration
    ) async
        -> Result<VaultAnswer, CallFailure>
    {
        await client.exchange(
            request, as: PeerProtocol.vaultName, with: member, at: url, within: limit, isEssential: true
        )
        .flatMap { (try? VaultAnswer(wireBytes: $0)).map(Result.success) ?? .failure(.malformed) }
    }

    private mutating func note(_ pointer: IndexPointer?, at place: Finding.Place) {
        guard let pointer, pointer.key == IndexPointer.Key(.vault, of: own), pointer.isSigned,
            let note = try? VaultNote(of: pointer, key)
        else { return }
        findings.append(Finding(pointer: pointer, note: note, place: place))
        findings.sort { $0.pointer.time > $1.pointer.time }
    }

    // MARK: Fetching

    /// Makes the newest version the current one in the store. A copy that is still in service may replace that version
    /// meanwhile, and delete its blocks; the search then goes on with the replacement.
    /// - Parameter progress: gets the bytes so far, and those of all.
    func fetch(into store: IndexStore, progress: (ByteCount, ByteCount) -> Void = { _, _ in }) async throws -> Finding {
        var search = self
        for _ in 0..<Self.replacementLimit {
            do { return try await search.fetchNewest(into: store, progress: progress) } catch {
                guard await search.findsNewer() else { throw error }
            }
        }
        return try await search.fetchNewest(into: store, progress: progress)
    }

    /// Asks the places that have the newest version once more.
    private mutating func findsNewer() async -> Bool {
        let newest = findings[0].pointer
        var members: [VaultAnswer.Referral] = []
        for finding in findings where finding.pointer.root == newest.root {
            switch finding.place {
            case .member(let member): members.append(member)
            case .bucket(let vault): try? await ask(vault)
            }
        }
        asked.subtract(members.map(\.id))
        await ask(members, followingReferrals: false)
        return findings[0].pointer.root != newest.root
    }

    private func fetchNewest(into store: IndexStore, progress: (ByteCount, ByteCount) -> Void) async throws -> Finding {
        var (fetched, failure) = (ByteCount.zero, (any Error)?.none)
        for finding in findings where finding.pointer.root == findings[0].pointer.root {
            let pointer = findings[0].pointer
            do {
                let load = try await loader(at: finding.place)
                var blocks: [[UInt8]] = []
                while case .missing(let ids) = try await store.perform({ [blocks] in
                    try $0.take(pointer, blocks: blocks)
                }) {
                    blocks = try await load(ids).filter { ids.contains(IndexBlock.id(of: $0)) }
                    guard !blocks.isEmpty else {
                        throw AdminError(.failed, "a part of them is missing or damaged there")
                    }
                    fetched = blocks.reduce(fetched) { $0 + ByteCount($1.count) }
                    progress(min(fetched, pointer.size), pointer.size)
                }
                return findings[0]
            } catch { failure = error }
        }
        let reason =
            failure is CallFailure
            ? "the members that have them have stopped answering" : "\(failure ?? CancellationError())"
        throw AdminError(.failed, "The node's records cannot be fetched: \(reason)\(reason.hasSuffix(".") ? "" : ".")")
    }

    private func loader(at place: Finding.Place) async throws -> ([IndexBlock.ID]) async throws -> [[UInt8]] {
        switch place {
        case .member(let member):
            return {
                try await Self.ask(.blocks($0), of: member.id, at: member.url, client, within: .seconds(60)).get()
                    .blocks
            }
        case .bucket(let vault):
            let lengths = try await vault.contents()
            return { ids in
                let blocks = Mutex<[[UInt8]]>([])
                try await ids.forEach(atOnce: OwnStore.filesAtOnce) { id in
                    let block = try await vault.block(id, length: lengths[id] ?? .zero)
                    blocks.withLock { $0.append(block) }
                }
                return blocks.withLock(\.self)
            }
        }
    }
}
