import Allowance
import Primitives
import Routing
import Serving
import Transport

/// Gives one reader its verdict, and applies `ReaderLimits` to it. A connection and `why` both use this.
struct ReaderGate {
    var reader: Reader
    let shared: SharedServerState

    /// About the bytes in the head of a page.
    static let pageHead: Int64 = 600

    private var services: EdgeServices { @inline(__always) _read { yield shared.services } }

    var isLimited: Bool { hasLimits && (reader.prefix != nil || reader.isCrawler) }
    private var hasLimits: Bool { shared.settings.limitsClients && !reader.isExempt }

    /// - Parameter isForFile: false for a page.
    func isBlocked(_ head: borrowing HTTPRequestHead, by publisher: NodeID, isForFile: Bool = true) -> Bool {
        services.readers.blocks(reader.client, head, by: publisher, isForFile: isForFile, at: services.wallTime)
            || isForFile && reader.isCrawler && publisher == services.own && services.readers.crawlers == .refuse
    }

    /// - Parameter size: the bytes that would be reserved; nil for `HEAD`.
    mutating func verdict(on request: inout ReaderRequest, reserving size: Int64?) -> Verdict {
        if let verdict = request.admit() { return verdict }
        let now = services.now()
        services.routing.recall(&request, at: now)
        reader.needsSureHolder = request.query.needsSureHolder
        if request.obstacle == nil, let size { request.obstacle = limit(on: size, of: request.file) }
        return services.routing.resolve(&request, at: now)
    }

    /// - Parameter adjust: adds what only the caller knows.
    func refusal(for obstacle: Obstacle, to request: ReaderRequest, adjust: (inout Diagnosis) -> Void) -> Refusal {
        // What this node keeps from the files of others shrinks with time; see `Router.untilLent`.
        let isOwn = request.file.publisher == services.own
        let withheld = isOwn ? services.routing.withheld(from: request.file, isCopy: false) : .zero
        var diagnosis = Diagnosis(
            services.allowance.usage, untilPeriodEnds: services.untilPeriodEnds(),
            untilAffordable: services.untilAffordable(ByteCount(request.bytes.count) + withheld))
        adjust(&diagnosis)
        return services.routing.refusal(for: obstacle, to: request, diagnosis, at: services.now())
    }

    // MARK: Quotas

    /// What `reserve` would probably throw.
    func limit(on size: Int64, of file: borrowing RoutingFile) -> Obstacle? {
        let ticket = ticket(for: file)
        guard isLimited, services.readers.withQuotas({ $0.isNearLimit(ticket.groups) }) else { return nil }
        let allowance = shared.allowance(forReadersOf: copy file)
        return services.readers.withQuotas { $0.refusal(of: size, to: ticket, allowance) }.map(obstacle)
    }

    /// Reserves bytes for the reader's groups.
    /// - Parameter unlimited: called if a reader is beyond its limit, but is not limited.
    func reserve(_ size: Int64, of file: RoutingFile, unlimited: () -> Void) throws(Obstacle) -> ReaderQuotas.Ticket {
        var ticket = ticket(for: file)
        let (allowance, isLimited) = (shared.allowance(forReadersOf: file), isLimited)
        let refusal = services.readers.withQuotas { quotas in
            let refusal = quotas.refusal(of: size, to: ticket, allowance)
            if refusal == nil || !isLimited { quotas.reserve(size, for: &ticket) }
            return refusal
        }
        if let refusal, isLimited { throw obstacle(refusal) }
        if refusal?.group.isCrowd == false, reader.prefix == nil { unlimited() }
        return ticket
    }

    /// Bytes that are fetched for a reader who does not take them count against its limit, at what they cost this node.
    func charge(unread count: Int64, of file: RoutingFile) {
        let (ticket, cost) = (ticket(for: file), services.allowance.cost(ofFetching: max(0, count)))
        services.readers.withQuotas { $0.settle(ticket, sent: cost) }
    }

    /// Counts a page or a feed, unless the reader has had its part of these.
    func charge(page length: ByteCount, costing size: Int64) -> Obstacle? {
        let (allowance, isLimited) = (shared.allowance(forReadersOf: nil), isLimited)
        let ticket = services.readers.ticket(forPagesOf: reader, length: length)
        return services.readers.withQuotas { quotas -> ReaderQuotas.Refusal? in
            if let refusal = quotas.refusal(of: size, to: ticket, allowance), isLimited { return refusal }
            quotas.settle(ticket, sent: size)
            return nil
        }.map(obstacle)
    }

    private func ticket(for file: borrowing RoutingFile) -> ReaderQuotas.Ticket {
        services.readers.ticket(for: reader, file, isOwn: file.publisher == services.own)
    }

    private func obstacle(_ refusal: ReaderQuotas.Refusal) -> Obstacle { Obstacle(refusal, at: services.wallTime()) }

    // MARK: Small answers

    /// Counts a small answer to this client. Returns false if it must not be sent.
    func admitAnswer(_ size: ByteCount, _ kind: AnswerQuotas.Kind, of usage: AllowanceSnapshot) -> Bool {
        guard services.ownersReserve.admits(size, to: kind == .rejection ? nil : reader.address, usage) else {
            return false
        }
        guard hasLimits, case let client = namedClient, client != nil || kind != .answer else {
            return true
        }
        return shared.answerQuotas.admit(size, kind, to: client, usage, at: services.now())
    }

    /// Call this when the client has shown an owner's cookie. What its address has taken so far no longer counts.
    func noteOwner() {
        services.ownersReserve.noteOwner(at: reader.address)
        if let client = namedClient { shared.answerQuotas.forget(client) }
    }

    func admitHandshake(_ size: ByteCount, of usage: AllowanceSnapshot) -> Bool {
        admitAnswer(size, .answer, of: usage)
            || services.ownersReserve.admitsTrial(size, usage, at: services.now())
    }

    func admitDocument(_ size: ByteCount) -> Bool {
        !hasLimits
            || shared.answerQuotas.admitDocument(size, to: namedClient, services.allowance.usage, at: services.now())
    }

    private var namedClient: AnswerQuotas.Client? { reader.prefix.map { _ in (reader.address, reader.block) } }
}
