internal import Allowance
internal import Catalogue
internal import Membership
internal import Overlay
internal import Primitives
internal import Routing
internal import Serving

/// A node's HTTP servers during one run, with their shared allowance and the routing table.
struct VirtualServer {
    /// A message that waits to be paid for from the allowance. The message's bytes are already reserved.
    struct UnpaidMessage {
        let size: ByteCount
        let kind: TrafficClass
        let then: SimulationEvent
        let delay: Duration
    }

    var meter: AllowanceMeter
    var dispatcher: Dispatcher
    var router: Router {
        _read { yield dispatcher.router }
        _modify { yield &dispatcher.router }
    }
    /// The current allowance period.
    var period: Period
    /// Messages that wait for a lease, oldest first. A message is sent only after the node's disk has recorded its
    /// bytes as spent.
    var unpaid: [UnpaidMessage] = []
    /// Whether a report to the overlay about redirected clients is scheduled.
    var isTallying = false
    var transfers = LineTransfers()
    /// Nil while the line is idle, and is not watched.
    var lineReadAt: Instant?
    /// The bytes sent to readers since the last report.
    var traffic: [ReaderTraffic] = []
    /// Clients that wait for the look-up of a file.
    var searching: [FileID: [ClientID]] = [:]
    /// Requests of other members that this node has not answered yet.
    var asked: [IncomingRequestID: (caller: Run, call: CallID, request: PeerRequest)] = [:]
    /// Requests of this node that have not ended yet.
    var calls: Set<CallID> = []
    /// The requests in `calls` that ask a member to prove its URL, with the ID of that member.
    var proofs: [CallID: NodeID] = [:]
    var fetches: Set<PieceFetchID> = []
    /// After this moment, the server sends nothing until the next allowance period has begun.
    private(set) var endsAt: Instant?

    init(own: NodeID, limits: AllowanceLimits, state: LedgerState, generator: SeededGenerator) {
        meter = AllowanceMeter(limits: limits, spent: state.leased, durable: state.leased)
        dispatcher = Dispatcher(Router(own: own, generator: generator), readers: 1024)
        period = state.period
    }

    /// Whether the router lists the file, either as offered or as gone.
    func knows(_ file: FileID) -> Bool { router[file] != nil || router.absence(of: file) != nil }

    /// The allowance that a response with bytes of this file must leave.
    func withheld(from file: FileID, for kind: TrafficClass) -> ByteCount {
        router[file].map { kind == .serving ? router.withheld(from: $0) : router.withheld(fromCopiesOf: $0) } ?? .zero
    }

    /// Sets when the allowance period ends, as `LockedAllowance.end(when:)` does. Nil means that the end is not known,
    /// and sending is allowed.
    mutating func end(at moment: Instant?) {
        endsAt = moment
        if moment == nil { meter.isOver = false }
    }

    /// Checks whether the allowance period has ended. Has to be called before any bytes are spent.
    mutating func lookAtClock(_ now: Instant) {
        if let endsAt { meter.isOver = now >= endsAt }
    }
}

/// The simulation does not verify signatures. It only checks whether the receiver has the signer's key.
extension VirtualNetwork {
    func knows(_ id: ShortID, at index: Int) -> Bool {
        self.index(of: id).map { nodes[index].process?.keys.contains($0) ?? false } ?? false
    }

    /// Whether the node can verify all statements in an answer: it knows each signer, or the answer contains the
    /// signer's card.
    func canVerify(_ answer: PeerAnswer, at index: Int) -> Bool {
        // A member table needs no check: it lists each signer's card before that signer's statements.
        if case .table = answer { true } else { canVerify(all: answer, at: index) }
    }

    func canVerify(all bearing: some StatementContainer, at index: Int) -> Bool {
        let statements = bearing.statements
        let introduced = Set(statements.compactMap { ($0 as? ContactCard)?.nodeID.short })
        return statements.allSatisfy { statement in
            let signer =
                switch statement.signer {
                case .node(let id): id.short
                case .member(let id): id
                }
            return knows(signer, at: index) || introduced.contains(signer)
        }
    }

    /// The part of an envelope that the receiver can verify: usually all of it.
    func verifiable(_ envelope: Envelope, at index: Int) -> Envelope {
        guard !envelope.news.allSatisfy({ knows($0.author, at: index) }) else { return envelope }
        let introduced = Set(
            envelope.news.compactMap { item in
                if case .card(let card) = item { card.nodeID.short } else { nil }
            })
        return envelope.keeping { knows($0.author, at: index) || introduced.contains($0.author) }
    }
}
