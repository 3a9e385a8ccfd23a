import Allowance
import Edge
import Library
import Membership
import NodeSettings
import Operations
import Primitives
import Routing
import ServiceLifecycle
import Storage
import Synchronization
import Transport
import Workers

/// Saves what groups of readers have taken, names the heavy ones in `status`, and gives the owner's blocks to other holders.
final class ReaderService: Service, ReaderOperations {
    private static let tick = Duration.seconds(2)
    /// A crash loses the counts of so many ticks.
    private static let ticksBetweenSaves = 5
    /// The most groups that `status` names.
    private static let namedLimit = 5

    let unusual = Mutex<[UnusualReadersView]>([])
    private let limits: ReaderLimits
    private let own: NodeID
    private let server: PublicServer
    private let client: PeerClient
    private let settings: LiveSettings
    private let routing: Edge.RoutingTable
    private let verifier: StatementVerifier
    private let roster: SupporterRoster
    private let gate: CatchUpGate
    private let writeQueue: DurableWriteQueue
    private let alerts: ActiveAlerts
    private let deliveries: Watched<BlockDeliveries>
    private let storedExemptions: Mutex<BlockList>
    private let worker = Worker()

    init(
        _ node: NodeContext, _ database: Database, _ client: PeerClient, _ settings: LiveSettings, limits: ReaderLimits,
        server: PublicServer, routing: Edge.RoutingTable, roster: SupporterRoster, gate: CatchUpGate
    ) throws {
        (own, writeQueue, alerts) = (node.identity.nodeID, node.writeQueue, node.alerts)
        (self.limits, self.server, self.client, self.settings) = (limits, server, client, settings)
        (self.routing, verifier, self.roster, self.gate) = (routing, node.verifier, roster, gate)
        deliveries = Watched(BlockDeliveries(try database.value(of: .blocks)))
        storedExemptions = Mutex(try database.value(of: .exemptions) ?? BlockList())
    }

    func run() async throws {
        await cancelWhenGracefulShutdown { [self] in
            var (saved, ticks) = (0, 0)
            await worker.run {
                limits.crawlers = settings.current.crawlers
                review()
                deliver()
                ticks += 1
                if ticks.isMultiple(of: Self.ticksBetweenSaves), exchange(&saved, with: limits.changes) != saved {
                    await save()
                }
                return Self.tick
            }
        }
        if limits.changes > 0 { await save() }
    }

    func heaviest() -> HeavyReadersView { HeavyReadersView(limits.counts.heavy, list, at: SystemClock.wallTime) }

    func blocks() -> BlocksView {
        BlocksView(
            list, exempting: exemptions,
            missingAt: deliveries.value.missingAt.map {
                roster[$0]?.node ?? NodeReference(id: $0, name: verifier.card(of: $0)?.name)
            })
    }

    func change(_ request: BlockRequest) async throws -> BlocksView {
        try await gate.pass()
        let refusal = try await writeQueue.perform { [self] database -> AdminError? in
            let next: BlockList
            let isExemption = request.isExemption == true
            do throws(AdminError) {
                next = try request.applied(to: isExemption ? exemptions : list, at: SystemClock.wallTime)
            } catch {
                return error
            }
            try database.set(Base32.encode(next.wireBytes), for: isExemption ? .exemptions : .blocks)
            guard !isExemption else {
                storedExemptions.withLock { $0 = next }
                return nil
            }
            limits.set(next, of: own)
            deliveries.withLock { $0.replace(by: next) }
            return nil
        }
        if let refusal { throw refusal }
        review()
        deliver()
        await deliveries.wait(until: \.isAtRest) { [worker] in try await worker.pause(for: .seconds(3)) }
        return blocks()
    }

    private var list: BlockList {
        BlockList(deliveries.value.list?.entries.filter { SystemClock.wallTime < $0.until } ?? [])
    }

    private var exemptions: BlockList {
        BlockList(storedExemptions.withLock(\.entries).filter { SystemClock.wallTime < $0.until })
    }

    private func review() {
        limits.exempt(exemptions.entries.map(\.pattern))
        // The owner has decided about these.
        let (list, now) = (BlockList(list.entries + exemptions.entries), SystemClock.wallTime)
        let found = server.unusualReaders().filter { each in
            each.isFlood
                || !list.contains(at: now) { each.row.pattern.map($0.covers) == true }
                    && (!each.row.isCrawler || limits.crawlers == .limit)
        }
        // The heaviest addresses are then those of the proxy.
        let hasUnknownProxy = alerts.current.contains { $0.kind == .proxyChain }
        let views = found.compactMap(UnusualReadersView.init).filter { $0.kind != .range || !hasUnknownProxy }
        unusual.withLock { $0 = Array(views.prefix(Self.namedLimit)) }
    }

    /// A copy of the node that is not in service must not replace the holders' lists.
    private func deliver() {
        guard deliveries.value.list != nil, gate.state == .open, !gate.isOverruled else { return }
        let holders = routing.withRouter { $0.holdersOfOwnFiles }
        guard case (let due, let list?) = deliveries.withLock({ ($0.takeDue(among: holders, at: worker.now), $0.list) })
        else { return }
        for id in due {
            Task {
                var isAccepted = false
                if let url = routing.url(of: id, isSecure: false) {
                    isAccepted = (try? await client.ask(list, of: id, at: url).get()) != nil
                }
                deliveries.withLock { $0.delivered(list, to: id, isAccepted: isAccepted, at: worker.now) }
            }
        }
    }

    private func save() async {
        let text = Base32.encode(limits.counts.wireBytes)
        try? await writeQueue.perform { try $0.set(text, for: .readerCounts) }
    }
}

extension ReaderLimits {
    convenience init(of identity: Identity, in database: Database, _ settings: Settings) throws {
        self.init(key: identity.secret(for: "potluck readers 1"), try database.value(of: .readerCounts) ?? Counts())
        crawlers = settings.crawlers
        set(try database.value(of: .blocks) ?? BlockList(), of: identity.nodeID)
    }
}

extension Database {
    fileprivate func value<Value: WireCodable>(of key: StoredValue) throws -> Value? {
        try setting(key).flatMap { Base32.decode($0) }.flatMap { try? Value(wireBytes: $0) }
    }
}
