internal import Primitives

/// Fetches one file from many holders. The publisher sends the file only about once, however many members copy it at
/// the same time.
///
/// The file is divided into *runs* of consecutive pieces. The members that fetch at the same time, the *group*, divide
/// the runs among themselves. Each member fetches its own runs from *whole* holders, which have the complete file. It
/// fetches all other runs from the rest of the group, its *peers*, as soon as a peer's bitfield shows that the peer has
/// them. If a peer sends no bitfield or stops making progress, the others take over its runs. If necessary, a single
/// member takes over all runs. So no member waits for ever, and the publisher sends almost nothing twice.
///
/// The pieces that readers wait for come first.
public struct SwarmDownload: Sendable {
    struct Source: Sendable {
        enum Role: Sendable {
            /// Already had the complete file when it was added as a source.
            case whole
            /// Fetches the file too, or has just completed it. The bitfield is `nil` until the peer sends one.
            case peer(Bitfield?)
        }

        let id: NodeID
        var role: Role
        var underWay = 0
        /// The fetches from it that have ended well.
        var finished = 0
        var failures = 0
        var restsUntil: Instant
        /// Whether the source sent a wrong piece or an invalid bitfield.
        var isExcluded = false
        /// Whether this peer is waited for although it has sent no bitfield yet.
        var isExpected = true
        /// When the source's bitfield last grew.
        var grewAt: Instant
        var pollAt: Instant
        var pollPause: Duration
        var isAsked = false
    }

    struct PieceFetch: Equatable, Sendable {
        let id: PieceFetchID
        let pieces: Range<Int>
        let source: NodeID
    }

    let own: NodeID
    let geometry: PieceGeometry
    /// The members that fetch the file at the same time, including this node, in ascending order.
    private(set) var group: [NodeID]
    private(set) var have: Bitfield
    /// Pieces that this node has or is fetching.
    private(set) var closed: Bitfield
    private(set) var pieceFetches: [PieceFetch] = []
    /// In ascending order.
    private(set) var sources: [Source] = []
    private var began: Instant
    let runLength: Int
    /// The run to check first: this node has all earlier runs.
    private(set) var firstOpenRun = 0
    private var lastStored: Instant
    private var longestWait = Duration.zero
    var readers = WaitingReaders<Int>()

    init(
        own: NodeID, group: [NodeID], geometry: PieceGeometry, have: Bitfield, at now: Instant
    ) {
        self.own = own
        self.geometry = geometry
        self.have = have
        self.group = []
        closed = have
        began = now
        lastStored = now
        runLength = Int(max(1, min(Int64(Constants.longestRun), Constants.runSize.bytes / geometry.pieceSize.bytes)))
        join(group, at: now)
    }

    mutating func join(_ members: [NodeID], at now: Instant) {
        group = Set(group + members + [own]).sorted()
        for peer in group where peer != own { add(peer, isWhole: false, at: now) }
    }

    /// Adds a holder. If the holder is a known peer and now has the complete file, updates its bitfield.
    mutating func add(_ id: NodeID, isWhole: Bool, at now: Instant) {
        guard id != own else { return }
        if let index = index(of: id) {
            sources[index].isExpected = true
            if isWhole, case .peer = sources[index].role {
                note(Bitfield(count: have.count, full: true), of: id, at: now)
            }
            return
        }
        guard sources.count < Constants.sources else { return }
        let index = sources.firstIndex { $0.id > id } ?? sources.count
        sources.insert(
            Source(
                id: id, role: isWhole ? .whole : .peer(nil), restsUntil: now, grewAt: now, pollAt: now,
                pollPause: Constants.shortestPoll),
            at: index)
    }

    /// Notes that fetching begins only now, so that the peers have the full `joinPatience` to send their first
    /// bitfields.
    mutating func restart(at now: Instant) {
        began = now
        lastStored = now
        for index in sources.indices {
            sources[index].grewAt = now
            sources[index].pollAt = now
            sources[index].pollPause = Constants.shortestPoll
        }
    }

    /// The peers that have not turned up within `joinPatience`, probably because they have declined the file.
    func absentPeers(at now: Instant) -> [NodeID] {
        guard now >= began + Constants.joinPatience else { return [] }
        return sources.compactMap { if case .peer(nil) = $0.role { $0.id } else { nil } }
    }

    /// Takes over the runs of these peers at once, until they turn up.
    mutating func doWithout(_ peers: Set<NodeID>) {
        for index in sources.indices where peers.contains(sources[index].id) { sources[index].isExpected = false }
    }

    /// Removes a member that is no longer a holder.
    mutating func remove(_ id: NodeID) {
        guard let index = index(of: id), !sources[index].isExcluded else { return }
        sources.remove(at: index)
        group.removeAll { $0 == id }
    }

    var isFull: Bool { have.isFull }

    func index(of id: NodeID) -> Int? { sources.firstIndex { $0.id == id } }

    // MARK: Incoming events

    /// Stores the bitfield that a peer sent.
    mutating func note(_ pieces: Bitfield, of peer: NodeID, at now: Instant) {
        guard let index = index(of: peer), case .peer(let known) = sources[index].role else { return }
        sources[index].isAsked = false
        sources[index].failures = 0
        guard pieces.count == have.count else {
            sources[index].isExcluded = true
            return
        }
        let new = pieces.setCount - (known?.setCount ?? 0)
        if known == nil || new > 0 {
            // The peer is asked again when it should have another full run of pieces, or one piece for a reader.
            let pause = (now - sources[index].grewAt) * (readers.areHere(at: now) ? 1 : runLength) / max(1, new)
            sources[index].grewAt = now
            sources[index].pollPause = min(max(Constants.shortestPoll, pause), Constants.longestPoll)
        } else {
            lengthenPoll(of: index, at: now)
        }
        sources[index].pollAt = now + sources[index].pollPause
        sources[index].role = .peer(pieces)
    }

    /// Notes that a peer does not know the file. Perhaps the offer has not reached it yet.
    mutating func missed(_ peer: NodeID, at now: Instant) {
        guard let index = index(of: peer) else { return }
        sources[index].isAsked = false
        lengthenPoll(of: index, at: now)
        sources[index].pollAt = now + sources[index].pollPause
    }

    /// Notes that a source could not be reached or refused to serve.
    mutating func failed(_ id: NodeID, at now: Instant) {
        guard let index = index(of: id) else { return }
        sources[index].isAsked = false
        let doublings = min(sources[index].failures, 16)
        sources[index].failures += 1
        let rest = min(Constants.firstRest * (1 << doublings), Constants.longestRest)
        sources[index].restsUntil = now + rest
        lengthenPoll(of: index, at: now)
        sources[index].pollAt = max(sources[index].pollAt, now + max(rest, sources[index].pollPause))
    }

    /// Allows a paused source to be used again, because it may be able to serve now.
    /// - Returns: whether the source was paused.
    mutating func retry(_ id: NodeID, at now: Instant) -> Bool {
        guard let index = index(of: id), sources[index].restsUntil > now else { return false }
        sources[index].failures = 0
        sources[index].restsUntil = now
        return true
    }

    /// Lengthens the pause between polls of a peer that has no new pieces. Otherwise the members of a group that waits
    /// for an absent holder would go on asking each other at the normal rate. The pause grows with the time in which
    /// the peer got no new pieces. It also grows with the number of peers, so that a node polls no more often in a
    /// large group than in a small one.
    private mutating func lengthenPoll(of index: Int, at now: Instant) {
        let wait = now - sources[index].grewAt - Constants.patience
        let idle = wait * sources.count { $0.isFilling } / Constants.idlePolls
        let longest = min(max(Constants.longestPoll, idle), Constants.longestIdlePoll)
        sources[index].pollPause = min(sources[index].pollPause * 3 / 2, longest)
    }

    /// Asks all peers again soon. If this node receives pieces again after a standstill, its peers probably do too.
    private mutating func hurryPolls(at now: Instant) {
        for index in sources.indices where sources[index].failures == 0 {
            sources[index].pollPause = Constants.shortestPoll
            sources[index].pollAt = min(sources[index].pollAt, now + Constants.shortestPoll)
        }
    }

    /// Notes that pieces of a fetch were verified and written.
    mutating func stored(_ pieces: Range<Int>, by fetch: PieceFetchID, at now: Instant) {
        guard let flight = pieceFetches.first(where: { $0.id == fetch }) else { return }
        have.insert(pieces.clamped(to: flight.pieces))
        readers.release { [have] in have[$0] }
        if now - lastStored >= Constants.patience { hurryPolls(at: now) }
        longestWait = max(longestWait, now - lastStored)
        lastStored = now
    }

    /// Notes whether a check found these pieces on disk intact or damaged.
    mutating func correct(_ pieces: Range<Int>, isSound: Bool) {
        for piece in pieces where have[piece] != isSound {
            have[piece] = isSound
            // Pieces that are being fetched stay in `closed` until their fetch has ended.
            closed[piece] = isSound || pieceFetches.contains { $0.pieces.contains(piece) }
            if !isSound { firstOpenRun = min(firstOpenRun, piece / runLength) }
        }
    }

    /// Ends a fetch. The pieces that did not arrive can be fetched again.
    mutating func ended(_ fetch: PieceFetchID, _ outcome: PieceFetchOutcome, at now: Instant) -> PieceFetch? {
        guard let position = pieceFetches.firstIndex(where: { $0.id == fetch }) else { return nil }
        let flight = pieceFetches.remove(at: position)
        for piece in flight.pieces { closed[piece] = have[piece] }
        guard let index = index(of: flight.source) else { return flight }
        sources[index].underWay -= 1
        switch outcome {
        case .finished: (sources[index].failures, sources[index].finished) = (0, sources[index].finished + 1)
        case .unavailable, .failed: failed(flight.source, at: now)
        case .corrupt: sources[index].isExcluded = true
        case .unwritable: break
        }
        return flight
    }

    // MARK: What to do next

    /// Returns the peers to ask for their bitfields now, and marks them as asked. Leaves out peers that already have
    /// enough fetches under way.
    mutating func peersToAsk(at now: Instant, isAlive: (NodeID) -> Bool) -> [NodeID] {
        var peers: [NodeID] = []
        for index in sources.indices {
            let source = sources[index]
            guard case .peer(let pieces) = source.role, !source.isAsked, !source.isExcluded, source.pollAt <= now,
                pieces?.isFull != true, source.underWay * 2 < Constants.fetchesPerPeer, isAlive(source.id)
            else { continue }
            sources[index].isAsked = true
            peers.append(source.id)
        }
        return peers
    }

    /// The next run to fetch and its source, or `nil` if nothing can be fetched now. After the pieces for readers come the runs
    /// that are assigned to this node, because the rest of the group waits for them.
    /// - Parameter origins: the file's publishers. Nothing is fetched from them as long as another holder of the
    ///   complete file can be used.
    func next(
        at now: Instant, sparing origins: [NodeID] = [], member: (NodeID) -> MemberFacts?
    ) -> (pieces: Range<Int>, source: NodeID)? {
        guard pieceFetches.count < Constants.fetchesPerFile else { return nil }
        let alive = sources.filter { !$0.isExcluded && member($0.id)?.isAlive == true }
        let usable = withoutPoor(withoutSlow(alive, at: now, member), at: now, member)
        let ready = usable.filter {
            $0.restsUntil <= now && $0.underWay < $0.limit(Constants.fetchesPerPeer, fetchesPerWhole)
        }
        guard !ready.isEmpty else { return nil }
        let hasCopy = usable.contains { $0.isWhole && $0.restsUntil <= now && !origins.contains($0.id) }
        let senders = hasCopy ? ready.filter { !origins.contains($0.id) } : ready
        let whole = mostToSpare(of: senders.filter { $0.underWay < pace(of: $0, at: now) }, member)
        let present = group.filter { id in
            id == own || usable.contains { $0.id == id && !hasDroppedOut($0, at: now) }
        }
        let peers = usable.filter { $0.failures < 2 && $0.hasSome }
        if let urgent = nextForReaders(among: ready, present: present, whole: mostToSpare(of: senders, member)) {
            return urgent
        }
        guard whole != nil || !peers.isEmpty else { return nil }
        let shift = (group.firstIndex(of: own) ?? 0) * runCount / group.count
        var best: (rarity: Int, turn: Int, pieces: Range<Int>, source: NodeID)?
        for run in firstOpenRun..<runCount {
            guard let pieces = openPieces(of: run) else { continue }
            let worthwhile = min(pieces.count, leastRun)
            var rarity = 0
            var idlest: (source: Source, part: Range<Int>)?
            for peer in peers {
                let part = peer.part(of: pieces)
                guard part.count >= worthwhile else { continue }
                rarity += 1
                guard peer.restsUntil <= now, peer.underWay < Constants.fetchesPerPeer else { continue }
                if let idlest, (idlest.source.underWay, -idlest.part.count) <= (peer.underWay, -part.count) { continue }
                idlest = (peer, part)
            }
            if rarity == 0 {
                guard let whole, owner(of: run, among: present) == own else { continue }
                return (pieces, whole)
            }
            let turn = (run + runCount - shift) % runCount
            guard let idlest else { continue }
            if let best, (best.rarity, best.turn) < (rarity, turn) { continue }
            best = (rarity, turn, idlest.part, idlest.source.id)
        }
        return best.map { ($0.pieces, $0.source) }
    }

    mutating func begin(_ fetch: PieceFetchID, _ pieces: Range<Int>, from source: NodeID) {
        pieceFetches.append(PieceFetch(id: fetch, pieces: pieces, source: source))
        closed.insert(pieces)
        if let index = index(of: source) { sources[index].underWay += 1 }
    }

    /// Skips the runs that this node has, so that `next` does not check them again.
    mutating func skipClosedRuns() {
        while firstOpenRun < runCount, have.contains(self.pieces(of: firstOpenRun)) { firstOpenRun += 1 }
    }

    /// The next time at which there may be something to do even if no event occurs.
    func nextChange(after now: Instant) -> Instant? {
        var next: Instant?
        func consider(_ moment: Instant) {
            if moment > now { next = min(next ?? moment, moment) }
        }
        for source in sources where !source.isExcluded {
            consider(source.restsUntil)
            guard case .peer(let pieces) = source.role, pieces?.isFull != true else { continue }
            if !source.isAsked { consider(source.pollAt) }
            consider(pieces == nil ? began + Constants.joinPatience : source.grewAt + patience)
        }
        return next
    }

    /// Whether some source can provide all missing pieces, now or after the pause that follows a failure.
    func hasSource(_ isAlive: (NodeID) -> Bool) -> Bool {
        sources.contains { source in
            guard !source.isExcluded, source.failures < 4, isAlive(source.id) else { return false }
            switch source.role {
            case .whole: return true
            case .peer(let pieces): return pieces?.isFull == true
            }
        }
    }

    // MARK: Dividing the work

    private var runCount: Int { (geometry.count + runLength - 1) / runLength }

    func pieces(of run: Int) -> Range<Int> {
        run * runLength..<min((run + 1) * runLength, geometry.count)
    }

    /// The first part of a run that this node neither has nor is fetching.
    private func openPieces(of run: Int) -> Range<Int>? {
        let pieces = pieces(of: run)
        guard let start = closed.firstMissing(in: pieces) else { return nil }
        let end = closed.firstPresent(in: start..<pieces.upperBound) ?? pieces.upperBound
        return start..<end
    }

    /// The member that fetches a run from a whole holder. The runs are assigned to the members of the group in turn.
    /// The runs of absent members are assigned to the present members in turn.
    func owner(of run: Int, among present: [NodeID]) -> NodeID {
        let first = group[run % group.count]
        return present.contains(first) ? first : present[run / group.count % present.count]
    }

    private var patience: Duration {
        min(max(Constants.patience, longestWait * Int(Constants.patienceFactor)), Constants.longestPatience)
    }

    private func hasDroppedOut(_ source: Source, at now: Instant) -> Bool {
        guard source.failures < 2 else { return true }
        switch source.role {
        case .whole: return false
        case .peer(nil): return !source.isExpected || now >= began + Constants.joinPatience
        case .peer(let pieces?): return !pieces.isFull && now >= source.grewAt + patience
        }
    }

    /// The fewest pieces that are worth a fetch from a peer. Smaller fetches are made only if fewer pieces of the run
    /// are left to fetch.
    private var leastRun: Int { max(1, runLength / 4) }

    /// The most fetches at a time from one whole holder. The number is lower in a large group, so that the members
    /// together do not overload the holder. More fetches at a time would only make each run slower, so that it would
    /// reach the peers later.
    private var fetchesPerWhole: Int {
        max(2, min(Constants.fetchesPerWhole, 3 * Constants.fetchesPerWhole / group.count))
    }

    /// Leaves out the whole holders that would make the copy wait, while a much faster one with plenty of allowance sends.
    private func withoutSlow(_ usable: [Source], at now: Instant, _ member: (NodeID) -> MemberFacts?) -> [Source] {
        let fastest = usable.reduce(BitRate.zero) { fastest, source in
            guard source.isWhole, source.restsUntil <= now, let facts = member(source.id),
                facts.remaining / Constants.plentifulCopies >= geometry.length
            else { return fastest }
            return max(fastest, facts.speed.rate)
        }
        return usable.filter { !$0.isWhole || member($0.id)?.speed.expected ?? .zero >= fastest * Constants.slowPart }
    }

    /// Spares the sources that lend far less than a whole holder with plenty. Passing on a large friend's files would use up
    /// a small share.
    private func withoutPoor(_ usable: [Source], at now: Instant, _ member: (NodeID) -> MemberFacts?) -> [Source] {
        let most = usable.reduce(ByteCount.zero) { most, source in
            source.isWhole && source.restsUntil <= now ? max(most, member(source.id)?.remaining ?? .zero) : most
        }
        guard most / Constants.plentifulCopies >= geometry.length else { return usable }
        return usable.filter { member($0.id)?.remaining ?? .zero >= most / Constants.poorParts }
    }

    /// The whole holder with the fewest fetches under way. In a tie, the one with the most allowance left is chosen.
    private func mostToSpare(of ready: [Source], _ member: (NodeID) -> MemberFacts?) -> NodeID? {
        var best: (source: Source, remaining: ByteCount)?
        for source in ready {
            guard case .whole = source.role else { continue }
            let remaining = member(source.id)?.remaining ?? .zero
            if let best,
                best.source.underWay < source.underWay
                    || (best.source.underWay == source.underWay && best.remaining >= remaining)
            {
                continue
            }
            best = (source, remaining)
        }
        return best?.source.id
    }
}
