import Buckets
import Membership
import Overlay
import Primitives
import Synchronization
import Transport
import Workers

/// Finds the members that have the same bucket as a source.
final class Siblings: Sendable {
    /// One `Bucket.proof` for each source.
    private struct Proofs: PeerMessage, Equatable {
        typealias Answer = Proofs
        static let requestKind = PeerRequestKind.buckets
        private static let version: UInt8 = 1
        var values: [Bytes32]

        init(_ values: some Sequence<Bytes32>) { self.values = Array(values) }

        func encode(into writer: inout WireWriter) {
            writer.write(Self.version)
            writer.write(shortList: values)
        }

        init(from reader: inout WireReader) throws(WireError) {
            try reader.expect(version: Self.version)
            values = try reader.shortList(limit: Int(UInt8.max), what: "proofs")
        }
    }

    /// Each member is asked once, this many at a time.
    private static let askedTogether = 16
    /// How many siblings are asked for a piece before the bucket.
    private static let triedLimit = 4
    private static let pauseAfterFailure = Duration.seconds(30)

    private struct State {
        /// Changes with the sources and their keys.
        var ownProofs: [String: Bytes32] = [:]
        var asked: [NodeID: (backoff: Backoff, next: ContinuousClock.Instant?)] = [:]
        var sources: [NodeID: Set<String>] = [:]
        var alive: [ContactCard] = []
        var failedAt: [NodeID: ContinuousClock.Instant] = [:]
    }

    private let context: BucketContext
    private let state = Mutex(State())

    init(_ context: BucketContext) { self.context = context }

    func has(_ source: String, _ member: NodeID) -> Bool {
        state.withLock { $0.sources[member]?.contains(source) == true }
    }

    func cards(for source: String) -> [ContactCard] {
        state.withLock { state in state.alive.filter { state.sources[$0.nodeID]?.contains(source) == true } }
    }

    /// All nodes rank each other alike for a version (rendezvous hashing). Only those before this node may fetch for it, so
    /// requests cannot go in a circle.
    func ranked(for version: FileID, of source: String) -> [(card: ContactCard, mayFetch: Bool)] {
        func rank(_ node: NodeID) -> UInt64 {
            var generator = SeededGenerator(seed: node.bytes.words.0 ^ version.bytes.words.0)
            return generator.next()
        }
        let failedAt = state.withLock(\.failedAt)
        return cards(for: source).filter { failedAt[$0.nodeID].map { .now - $0 > Self.pauseAfterFailure } ?? true }
            .sorted { rank($0.nodeID) < rank($1.nodeID) }.prefix(Self.triedLimit).map {
                ($0, rank($0.nodeID) < rank(context.own))
            }
    }

    func noteFailure(of member: NodeID) { state.withLock { $0.failedAt[member] = .now } }

    func answer(_ body: [UInt8], of member: NodeID, _ buckets: [String: Bucket]) -> [UInt8] {
        let shared = learn(try? Proofs(wireBytes: body), of: member, buckets)
        return Proofs(shared.values.compactMap { $0.proof(by: context.own, to: member) }).wireBytes
    }

    /// A member that gets a source later asks in its turn.
    func update(_ buckets: [String: Bucket]) async {
        let (own, proofs) = (context.own, buckets.compactMapValues { $0.proof(by: context.own, to: context.own) })
        state.withLock { if $0.ownProofs != proofs { $0 = State(ownProofs: proofs) } }
        guard !proofs.isEmpty, let membership = await context.inbox.ask({ $0.membership }) else { return }
        let members = membership.members.filter { $0.condition == .alive }.map(\.card.value)
        let due = state.withLock { state in
            members.filter { state.asked[$0.nodeID].map { $0.next.map { $0 <= .now } ?? false } ?? true }
        }
        try? await due.prefix(Self.askedTogether).forEach(atOnce: Self.askedTogether) { [self] card in
            let result = await context.client.ask(
                Proofs(buckets.values.compactMap { $0.proof(by: own, to: card.nodeID) }), of: card)
            let isSettled = (try? learn(result.get(), of: card.nodeID, buckets)) != nil
            state.withLock {
                var backoff = $0.asked[card.nodeID]?.backoff ?? Backoff(from: .milliseconds(500))
                let pause = backoff.next(upTo: .seconds(3600))
                $0.asked[card.nodeID] = (backoff, isSettled ? nil : .now + pause)
            }
        }
        state.withLock { state in state.alive = members.filter { state.sources[$0.nodeID] != nil } }
    }

    private func learn(_ proofs: Proofs?, of member: NodeID, _ buckets: [String: Bucket]) -> [String: Bucket] {
        let given = proofs?.values ?? []
        let shared = buckets.filter { $1.proof(by: member, to: context.own).map(given.contains) == true }
        state.withLock { ($0.sources[member], $0.failedAt[member]) = (shared.isEmpty ? nil : Set(shared.keys), nil) }
        return shared
    }
}
