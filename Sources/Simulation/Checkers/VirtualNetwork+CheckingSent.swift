internal import Allowance
internal import Catalogue
internal import Membership
internal import Overlay
internal import Primitives
internal import Routing

/// Checks everything that nodes send.
extension VirtualNetwork {
    // MARK: Allowance

    /// Runs after a node has sent bytes. Compares the simulation's own count of sent bytes with the node's share, and
    /// with the bytes that the node's disk records as spent (the lease).
    mutating func checkSent(_ kind: TrafficClass, by run: Run, in period: Period) {
        let (share, leased) = (nodes[run.node].share, nodes[run.node].disk.meter[period.starts])
        let sent = nodes[run.node].sentBytes.sent(in: period)
        let ceiling = AllowanceLimits(share: share).ceiling(kind)
        if sent.sum > share {
            judge(.overspending, at: run.node, "sent \(sent.sum), more than its share of \(share)")
        } else if sent[kind] > ceiling {
            judge(.overspending, at: run.node, "sent \(sent[kind]) of \(kind), whose part of the share is \(ceiling)")
        }
        guard let leased else {
            return judge(.unleasedBytes, at: run.node, "sends bytes in a period that is not on its disk")
        }
        if sent[kind] > leased[kind] {
            judge(
                .unleasedBytes, at: run.node, "sent \(sent[kind]) of \(kind), and its disk has leased \(leased[kind])")
        }
    }

    /// Checks a message that cannot be sent until the node has a new lease. The node's share must still cover the bytes
    /// that are reserved for the message.
    mutating func checkReserved(_ unpaidMessage: VirtualServer.UnpaidMessage, at run: Run) {
        let (size, kind) = (unpaidMessage.size, unpaidMessage.kind)
        guard let usage = nodes[run.node].process?.publicServer.meter.usage,
            !usage.limits.pays(size, for: kind, beside: usage.spent)
        else { return }
        judge(
            .brokenReservations, at: run.node,
            "has reserved \(size) for \(kind), which its share does not pay for any more")
    }

    mutating func checkStart(_ index: Int, _ state: LedgerState) {
        let sent = nodes[index].sentBytes.sent(in: state.period)
        if let kind = TrafficClass.allCases.first(where: { sent[$0] > state.leased[$0] }) {
            judge(
                .forgottenSpending, at: index,
                "restarts with \(state.leased[kind]) of \(kind) spent, having sent \(sent[kind])")
        }
        let lies = nodes[index].disk.lies
        if !lies.isEmpty {
            judge(
                .recordsMatchDisk, at: index,
                "has recorded pieces that are not on its disk, in \(lies.count) files")
        }
        let holdings = nodes[index].disk.holdings.values
        let lent = holdings.filter { $0.manifest.value.posting.publisher != nodes[index].id }.map(\.file)
        checkers.returning.began(index, holding: Set(lent), at: now)
        accept(holdings)
        checkers.audiences.began(nodes[index].id)
        if !nodes[index].troubles.isPaused { checkers.audiences.speaks(nodes[index].id, at: now) }
    }

    /// Tells the checkers that a publisher's own postings count from now on, because they are on its disk.
    mutating func accept(_ holdings: some Sequence<Holding>) {
        for holding in holdings where holding.isOwn {
            checkers.audiences.accepted(holding.manifest.value.posting, at: now)
        }
    }

    /// The largest clock error when no fault is active.
    static let clockTolerance = Duration.seconds(2)

    /// Checks a node's new allowance period.
    mutating func checkPeriod(_ period: Period?, at index: Int) {
        let last = nodes[index].lastPeriod
        if let period, period == nodes[index].disk.ledger?.period {
            let early = period.starts - latestTime(at: index)
            if let last, period.starts < last.ends {
                judge(.periodOrder, at: index, "begins a period that starts before its last one")
            } else if early > Self.clockTolerance {
                judge(.periodOrder, at: index, "begins a period \(early) before its time")
            }
        } else {
            judge(.periodOrder, at: index, "begins a period that is not on its disk")
        }
        if let period, last.map({ $0.starts < period.starts }) ?? true { nodes[index].lastPeriod = period }
    }

    /// The latest time that a node may regard as the present: the true time, plus the skew if the node's clock is fast.
    /// A node cannot notice a constant skew.
    func latestTime(at index: Int) -> WallTime { wallTime + max(.zero, nodes[index].machine.clockSkew) }

    // MARK: Datagrams and requests

    /// - Parameter size: the size of the datagram with all headers.
    mutating func noteSent(_ size: ByteCount, payload: Int, at index: Int) {
        if payload > Envelope.limit { judge(.datagramSize, at: index, "sends a datagram of \(payload) bytes") }
        checkers.conservation.sent.add(size)
    }

    mutating func noteDropped(_ size: ByteCount) {
        checkers.conservation.dropped.add(size)
        judge(.datagramConservation, checkers.conservation.check())
    }

    mutating func noteArrived(_ size: ByteCount) {
        checkers.conservation.arrived.add(size)
        judge(.datagramConservation, checkers.conservation.check())
    }

    /// Checks that the node `observer` sends no requests and no clients to a member whose card has another host's URL.
    /// A member that proved its URL to the observer earlier is exempt, because a proof stays valid for some time.
    mutating func checkHonest(_ id: NodeID, by observer: Int) {
        let index = index(of: id)
        guard nodes[index].honesty == .namesForeignURL, nodes[observer].process?.proven.contains(index) != true else {
            return
        }
        judge(.unprovenURL, at: index, "gets requests or clients for an unproven URL")
    }

    // MARK: Clients and bytes

    /// How often one client may be redirected (Sources/Design/Routing.md).
    private static let mostRedirects = 2

    /// Checks a redirect of a client from one node to another.
    mutating func checkRedirect(of client: VirtualClient, from index: Int, to target: NodeID) {
        let holder = self.index(of: target)
        switch nodes[holder].machine.role {
        case .member: checkHonest(target, by: index)
        case .supporter: checkRedirect(of: client.file, toSupporter: holder)
        case .mirror: checkRedirect(of: client, toMirror: holder, from: index)
        }
        if !nodes[holder].isMember { checkOffer(of: client.file, at: currentRun(of: index)) }
        if target == nodes[index].id {
            judge(.redirectChain, at: index, "sends a client to itself")
        } else if client.tried.contains(target.short) {
            judge(.redirectChain, at: index, "sends a client where it has been sent before")
        } else if client.tried.count >= Self.mostRedirects {
            judge(
                .redirectChain, at: index,
                "redirects a client that was already redirected \(client.tried.count) times")
        }
        checkPermitted(client.file, target)
    }

    private mutating func checkPermitted(_ file: FileID, _ server: NodeID) {
        judge(.permittedServing, at: index(of: server), checkers.audiences.check(file, by: server, at: now))
    }

    /// Checks a node that begins to send bytes of a file.
    mutating func checkServing(_ file: FileID, _ pieces: Range<Int>, from run: Run, toClient isClient: Bool) {
        // A mirror promises nothing. Its publisher is judged by the redirect.
        guard nodes[run.node].machine.role.mirror == nil else { return }
        checkBytes(of: file, pieces, at: run)
        checkOffer(of: file, at: run)
        guard isClient else { return }
        checkPermitted(file, nodes[run.node].id)
        checkKept(serving: file, at: run.node)
    }

    mutating func checkBytes(of file: FileID, _ pieces: Range<Int>, at run: Run) {
        let support = nodes[run.node].process?.support
        let isFetched = support?.wanted.contains {
            $0.file == file && support?.fills.copy(of: $0).covers($0.geometry.bytes(of: pieces)) == true
        }
        if !nodes[run.node].disk.has(pieces, of: file), !nodes[run.node].supported.contains(where: { $0.file == file }),
            isFetched != true
        {
            judge(.missingBytes, at: run.node, "serves bytes that it does not have")
        }
    }

    private mutating func checkKept(serving file: FileID, at index: Int) {
        guard let process = nodes[index].process, nodes[index].machine.keep == nil, process.overlay.catalogue.hasPosted,
            process.publicServer.router[file]?.publisher != nodes[index].id
        else { return }
        let usage = process.publicServer.meter.usage
        guard usage.remaining < usage.limits.ceiling(.serving) / 16 else { return }
        judge(.keptAllowance, at: index, "lends so much that only \(usage.remaining) is left for its own files")
    }

    /// A node must not offer clients a file that it knows to be withdrawn.
    mutating func checkOffer(of file: FileID, at run: Run) {
        guard let posting = nodes[run.node].process?.overlay.catalogue.route(of: file)?.posting else { return }
        checkOffer(posting, at: run)
        if posting.publisher == nodes[run.node].id { checkers.returning.settled(file, at: run.node) }
        guard checkers.returning.isUnconfirmed(run.node, of: file),
            let catalogue = nodes[run.node].process?.overlay.catalogue
        else { return }
        let isAlone = catalogue.trackers(of: file).allSatisfy { $0 == catalogue.own }
        judge(
            .asksTrackersAfterRestart, at: run.node,
            checkers.returning.check(file, at: run.node, isAlone: isAlone, at: now))
    }

    mutating func checkOffer(_ posting: Posting, at run: Run) {
        let kept = nodes[run.node].disk.withdrawal(of: posting.file, by: posting.publisher)
        if kept.map({ $0.voids(posting) }) ?? false {
            return judge(.withdrawals, at: run.node, "offers \(posting.file.brief), which it remembers as withdrawn")
        }
        judge(.withdrawals, at: run.node, checkers.tombstones.check(posting, at: run.node))
    }
}
