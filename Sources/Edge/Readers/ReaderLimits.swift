public import Allowance
public import Primitives
import Routing
import Serving
import Synchronization
import Transport

/// What a publisher gives to known crawlers. Other nodes never send them its files.
public enum CrawlerPolicy: String, CaseIterable, Sendable { case limit, allow, refuse }

public protocol BlockBackend: Sendable {
    /// Keeps the list of a publisher whose files this node may serve.
    func accept(_ list: BlockList, from publisher: NodeID) async throws(HTTPError)
}

/// The readers' quotas, counts and blocks, which all event loops share. See Sources/Design/Fairness.md#groups-of-readers.
public final class ReaderLimits: Sendable {
    /// What outlasts a restart.
    public struct Counts: WireCodable, Sendable {
        var quotas = ReaderQuotas()
        public internal(set) var heavy = HeavyReaders()

        public init() {}

        public func encode(into writer: inout WireWriter) {
            writer.write(quotas)
            writer.write(heavy)
        }

        public init(from reader: inout WireReader) throws(WireError) {
            (quotas, heavy) = try (reader.value(), reader.value())
        }
    }

    private struct State {
        var counts: Counts
        var changes = 0
        var crawlers = CrawlerPolicy.limit
        var blocks: [NodeID: BlockList] = [:]
        var exempt: [AddressRange] = []
    }

    private let hash: ReaderHash
    private let state: Mutex<State>
    /// By the hash of the `User-Agent`, since reading one takes as long as a redirect.
    private let programs = Mutex([(agent: UInt64, program: Reader.Program)?](repeating: nil, count: 2048))
    /// Spares most nodes a lock in each request.
    private let hasHadBlocks = Atomic(false)
    private let hasExempt = Atomic(false)

    /// - Parameter key: a secret that is the same at each start.
    public init(key: Bytes32, _ counts: Counts = Counts()) {
        hash = ReaderHash(key: key)
        state = Mutex(State(counts: counts))
    }

    // MARK: For the owner

    public var counts: Counts { state.withLock { $0.counts } }
    /// Grows whenever `counts` changes.
    public var changes: Int { state.withLock { $0.changes } }

    public var crawlers: CrawlerPolicy {
        get { state.withLock { $0.crawlers } }
        set { state.withLock { $0.crawlers = newValue } }
    }

    /// By their publishers.
    public var blocks: [NodeID: BlockList] { state.withLock { $0.blocks } }

    public func set(_ list: BlockList, of publisher: NodeID) {
        state.withLock { $0.blocks[publisher] = list.entries.isEmpty ? nil : list }
        if !list.entries.isEmpty { hasHadBlocks.store(true, ordering: .releasing) }
    }

    /// These readers are counted, but not limited.
    public func exempt(_ readers: [ReaderPattern]) {
        state.withLock { $0.exempt = readers.compactMap { if case .range(let range) = $0 { range } else { nil } } }
        hasExempt.store(!readers.isEmpty, ordering: .releasing)
    }

    func review(_ allowance: ReaderAllowance) -> [HeavyReaders.Unusual] {
        state.withLock { $0.counts.heavy.review(allowance) }
    }

    // MARK: For each request

    func reader(
        of head: borrowing HTTPRequestHead, _ client: IPAddress, from peer: IPAddress, _ proxies: TrustedProxies
    ) -> Reader {
        let (prefix, agent) = (proxies.sitePrefix(of: client, from: peer), hash(head.userAgent))
        // A proxy that the owner has not listed must not be able to use up the part of an address that it names.
        let (address, namer) =
            prefix == nil ? (peer, 0) : (client, proxies.isAssumed && client != peer ? hash(peer) : 0)
        return Reader(
            client: client, prefix: prefix, mayBeProxy: prefix == nil || client == peer && peer.isPrivate,
            isExempt: hasExempt.load(ordering: .acquiring)
                && state.withLock { $0.exempt.contains { $0.contains(client) } },
            address: hash(address.household.first, after: namer),
            block: ~hash(address.sitePrefix.first, after: namer), identity: hash(client, after: agent),
            program: program(agent, of: head),
            site: head.foreignSite.map { hash($0) })
    }

    private func program(_ agent: UInt64, of head: borrowing HTTPRequestHead) -> Reader.Program {
        let slot = Int(agent % 2048)
        if let known = programs.withLock({ $0[slot] }), known.agent == agent { return known.program }
        let (traits, name) = (ClientTraits(userAgent: head.userAgent), ProgramName(head.userAgent))
        let program = Reader.Program(
            key: hash(Array(name.text.utf8)[...]) ^ (traits.contains(.crawls) ? 1 : 0),
            suspicion: traits.contains(.crawls) ? .crawler : name.isOfPeople ? .none : .usual, traits: traits)
        programs.withLock { $0[slot] = (agent, program) }
        return program
    }

    /// - Parameter isForFile: a blocked site may still link to pages.
    func blocks(
        _ client: IPAddress, _ head: borrowing HTTPRequestHead, by publisher: NodeID, isForFile: Bool = true,
        at now: () -> WallTime
    ) -> Bool {
        guard hasHadBlocks.load(ordering: .acquiring), let list = state.withLock({ $0.blocks[publisher] }) else {
            return false
        }
        let (agent, host) = (head.userAgent, isForFile ? head.referringHost : nil)
        let site = host.map { ReaderPattern.site(String(decoding: $0, as: UTF8.self).lowercased()) }
        return list.contains(at: now()) { pattern in
            switch pattern {
            case .range(let range): range.contains(client)
            case .program(let text): ProgramName.matches(text, agent)
            case .site: site.map(pattern.covers) == true
            }
        }
    }

    func ticket(for reader: Reader, _ file: borrowing RoutingFile, isOwn: Bool) -> ReaderQuotas.Ticket {
        var groups = ReaderGroups(
            address: reader.address, block: reader.needsSureHolder ? ~reader.block : reader.block, isAtPublisher: isOwn)
        if reader.isCrawler, crawlers != .allow { groups[.crawlers] = 0 }
        if isOwn { (groups[.site], groups[.file]) = (reader.site, hash(file.id.bytes.words.0)) }
        return ReaderQuotas.Ticket(for: groups, length: file.length)
    }

    /// Pages and feeds have groups of their own, so that a reader who has had its part of the files still gets them.
    func ticket(forPagesOf reader: Reader, length: ByteCount) -> ReaderQuotas.Ticket {
        var groups = ReaderGroups()
        (groups[.address], groups[.block]) = (hash(reader.address), hash(reader.block))
        if reader.isCrawler, crawlers != .allow { groups[.crawlers] = 1 }
        return ReaderQuotas.Ticket(for: groups, length: length)
    }

    func withQuotas<Value: Sendable>(_ body: (inout ReaderQuotas) -> Value) -> Value {
        state.withLock { body(&$0.counts.quotas) }
    }

    /// Counts a request for the owner's view.
    func count(
        _ event: HeavyReaders.Event, for reader: Reader, _ head: HTTPRequestHead, length: ByteCount, at now: WallTime
    ) {
        state.withLock { state in
            state.changes &+= 1
            state.counts.heavy.count(
                event, for: .range, reader.block, .range(reader.client.sitePrefix),
                reader.mayBeProxy ? .none : .usual,
                length: length, at: now)
            state.counts.heavy.count(
                event, for: .program, reader.program.key, .program(ProgramName(head.userAgent).text),
                reader.program.suspicion,
                length: length, at: now)
            guard let site = reader.site else { return }
            state.counts.heavy.count(
                event, for: .site, site,
                head.referringHost.map { .site(String(decoding: $0, as: UTF8.self).lowercased()) }, .usual,
                length: length, at: now)
        }
    }
}

extension SharedServerState {
    /// - Parameter file: nil for this node's own files.
    func allowance(forReadersOf file: RoutingFile?) -> ReaderAllowance {
        let (now, routing) = (services.wallTime(), services.routing)
        return ReaderAllowance(
            services.allowance.usage, withheld: file.map { routing.withheld(from: $0, isCopy: false) } ?? .zero,
            offered: routing.withRouter { $0.offered }, until: now + services.untilPeriodEnds(), at: now)
    }
}
