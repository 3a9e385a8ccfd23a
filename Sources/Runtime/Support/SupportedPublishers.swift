import Library
import Operations
import Primitives
import Storage
import Synchronization
import Transport
import Workers

/// A publisher that this node supports, or has offered to.
struct SupportedPublisher: Codable, Equatable, Sendable {
    var node: NodeReference
    var address: NodeAddress
    /// Nil for all its public files.
    var account: String?
    let support: Application.Support
    let message: String
    /// Never `unheard`, which follows from the time of the last order.
    var state: SupportedView.State
    /// When this node made its offer, or about when the publisher last answered.
    var since: WallTime
    /// The `SupportPass` of the latest order, in wire form.
    var pass: String?

    var isPartner: Bool { state == .waiting || state == .serving }
}

/// The publishers that this node supports, and when it has heard from them in this run.
final class SupportedPublishers: Sendable {
    static let limit = 16
    /// A publisher gives an order every half hour. After this time without one, its files may have been withdrawn, so they are
    /// not served.
    static let lease = Duration.seconds(2 * 3600)

    struct Contact {
        var orderedAt: ContinuousClock.Instant?
        /// Since when an order has been expected.
        var waitsSince = ContinuousClock.now
        var askedAt: ContinuousClock.Instant?
        var problem: String?
        /// What this node has last told the publisher.
        var reported: (lendable: ByteCount, speed: BitRate)?

        var isLeased: Bool { orderedAt.map { .now - $0 < SupportedPublishers.lease } ?? false }
    }

    let contacts = Watched<[NodeID: Contact]>([:])
    let isStopping = Atomic(false)
    private let stored: Mutex<[SupportedPublisher]>
    private let writeQueue: DurableWriteQueue

    init(in database: Database, _ writeQueue: DurableWriteQueue) throws {
        stored = Mutex(try database.setting(decoding: .supportedPublishers) ?? [])
        self.writeQueue = writeQueue
        for publisher in all { contacts.withLock { $0[publisher.node.id] = Contact() } }
    }

    var all: [SupportedPublisher] { stored.withLock(\.self) }

    subscript(node: NodeID) -> SupportedPublisher? { all.first { $0.node.id == node } }

    func contact(with node: NodeID) -> Contact { contacts.withLock { $0[node] } ?? Contact() }

    /// - Parameter change: sets nil to remove the publisher.
    func change(_ node: NodeID, _ change: @escaping @Sendable (inout SupportedPublisher?) -> Void) async throws {
        try await writeQueue.perform { [self] database in
            var publisher = self[node]
            change(&publisher)
            guard publisher != self[node] else { return }
            let new = all.filter { $0.node.id != node } + [publisher].compactMap(\.self)
            try database.set(encoding: new, for: .supportedPublishers)
            let isNew = publisher?.state != self[node]?.state
            stored.withLock { $0 = new }
            if isNew { contacts.withLock { [publisher] in $0[node] = publisher == nil ? nil : Contact() } }
        }
    }
}
