import Primitives

/// The holders of a file for one client's request, and the choice among them.
///
/// - Holders that the reader surely reaches come first, while they have room and allowance (`Reach`).
/// - The holder at which the download will end first serves it (`DownloadEstimate`). Among holders that are about
///   equally fast, the nearest does.
/// - If several of these are in one place, or the client's place is unknown, one is drawn in proportion to its remaining
///   allowance, so that all spend theirs at the same rate.
/// - A small response is sent by this node if possible.
/// - So is the response to a redirected client, since two nodes with different data could send it back and forth. Only
///   a node that has offered a `WayBack` gets its reader back, if this node is clearly slower.
struct HolderSelection {
    let size: ByteCount
    private let estimate: DownloadEstimate
    private let own: NodeID
    private let publisher: NodeID
    private let now: Instant
    private let isRedirected: Bool
    private let isSmall: Bool
    private let query: RoutingQuery
    private let needsStandardPort: Bool
    private let client: UnitVector?
    /// The client's network coordinate, estimated from members near the client; nil if there are none.
    private let estimatedCoordinate: NetworkCoordinate?
    private var candidates: [Candidate] = []
    private var exclusions: [Exclusion] = []
    /// Candidates that could serve the request too, but are not preferred.
    private var spares: [Candidate] = []

    /// The round trip in milliseconds that is assumed for a node without a known place. It corresponds to about a
    /// quarter of the Earth's circumference.
    private static let unplacedRoundTrip = 155.0
    /// A holder that has spent its whole allowance counts as this many milliseconds further away. More is not needed,
    /// since new copies are made before a holder's allowance is spent.
    private static let scarcity = 16.0
    /// A reader who has been redirected loses about this many seconds by going back.
    private static let returnTime = 0.3
    /// Slow members cannot show how fast a publisher is, and its readers must not be slower than without them.
    private static let leastOfPublisher = BitRate.megabits(40)
    /// The readers who have failed at a doubtful holder need the end of a sure one's share: one of so many parts.
    private static let reserveParts: Int64 = 8
    /// A sure holder is full if a download takes twice as long as on its idle line, and this many seconds more.
    private static let tolerableWait = 2.0

    init(
        _ query: RoutingQuery, for file: RoutingFile, from estimatedCoordinate: NetworkCoordinate?, own: NodeID,
        needsStandardPort: Bool, at now: Instant, reusing earlier: consuming Decision?
    ) {
        self.estimatedCoordinate = estimatedCoordinate
        self.own = own
        self.now = now
        publisher = file.publisher
        size = Router.size(of: query, in: file)
        estimate = DownloadEstimate(query, size: query.wantsAllParts ? file.length : size, length: file.length)
        (self.query, self.needsStandardPort) = (query, needsStandardPort)
        isSmall = (query.wantsAllParts ? file.length : size) < Router.smallResponse
        isRedirected = !query.tried.isEmpty
        client = query.client.map { UnitVector($0) }
        if var earlier = earlier.take() {
            swap(&candidates, &earlier.candidates)
            swap(&exclusions, &earlier.exclusions)
            candidates.removeAll(keepingCapacity: true)
            if !exclusions.isEmpty { exclusions.removeAll(keepingCapacity: true) }
        }
        candidates.reserveCapacity(file.holders.count + 1)
    }

    var isEmpty: Bool { candidates.isEmpty }

    func hasCandidate(_ node: NodeID) -> Bool { candidates.contains { $0.node.id == node } }

    func isSuspected(_ node: ShortID) -> Bool {
        candidates.contains { $0.node.id.short == node && $0.node.line.standing == .suspected }
    }

    mutating func forgetExclusion(of node: NodeID) { exclusions.removeAll { $0.node == node } }

    mutating func exclude(_ node: NodeID, _ reason: Exclusion.Reason) {
        exclusions.append(Exclusion(node: node, reason: reason))
    }

    mutating func admit(_ entry: NodeEntry, remaining: ByteCount) {
        let (index, reach) =
            entry.entrances.best(for: query.family, isSecure: query.isSecure, needsStandardPort: needsStandardPort) ?? (
                0, .sure
            )
        let spent = entry.spent(remaining: remaining)
        var kilometres: Double?
        var roundTrip: Double?
        if let client {
            kilometres = entry.direction.map { client.kilometres(to: $0) }
            roundTrip = predicted(kilometres: kilometres, of: entry)
        }
        let time = estimate.time(
            at: entry, beside: entry.line.load(isOwn: entry.node.id == publisher, at: now),
            roundTrip: (roundTrip ?? 0) / 1000, isHere: entry.node.id == own)
        let square = spent * spent
        candidates.append(
            Candidate(
                node: index == 0 ? entry.node : entry.node.reached(at: entry.entrances[index].url),
                kilometres: kilometres,
                roundTripMilliseconds: roundTrip, spent: spent, time: time,
                reach: self.reach(of: entry.node, at: reach),
                distance: (roundTrip ?? 0) + Self.scarcity * square * square * square * square,
                direction: entry.direction, remaining: remaining))
    }

    /// - Parameter entrance: what the holder's URL alone says.
    private func reach(of node: RoutingNode, at entrance: Reach) -> Reach {
        guard node.id != own else { return .sure }
        if node.line.standing == .failing || entrance == .doubtful && query.needsSureHolder { return .unlikely }
        // A reader may also come back because it wants the file twice.
        return node.line.standing > .complete && query.missed.contains(node.id.short)
            ? max(entrance, .doubtful) : entrance
    }

    /// Corrects each estimate by what is known of the other candidates. Call this when all are admitted.
    mutating func compareEstimates() {
        var (fastest, path, reconnecting) = (BitRate.zero, SlowPath?.none, 0.0)
        for index in candidates.indices {
            let line = candidates[index].node.line
            if line.speed.isMeasured { fastest = max(fastest, line.speed.expected) }
            if let other = line.path, other.rate < path?.rate ?? .infinity { path = other }
        }
        if query.losesConnection, let here = index(of: own) {
            reconnecting = estimate.reconnecting(roundTrip: (candidates[here].roundTripMilliseconds ?? 0) / 1000)
        }
        if path == nil, client != nil { addRiskOfDistance() }
        guard fastest > .zero || path != nil || reconnecting > 0 else { return }
        for index in candidates.indices {
            let (id, speed) = (candidates[index].node.id, candidates[index].node.line.speed)
            if id != own { candidates[index].time.start += reconnecting }
            if let path, let milliseconds = candidates[index].roundTripMilliseconds {
                candidates[index].time.send(forAtLeast: estimate.size * path.secondsPerByte(at: milliseconds / 1000))
            }
            // An unmeasured line beats a measured one only by what it has carried.
            guard fastest > .zero, !speed.isMeasured else { continue }
            let rate = max(speed.rate, fastest, id == publisher ? Self.leastOfPublisher : .zero)
            candidates[index].time.send(forAtLeast: estimate.size / rate.bytesPerSecond)
        }
    }

    /// A node with few readers takes hardly any samples. It must not send them across an ocean to gain a second.
    private mutating func addRiskOfDistance() {
        var least = Double.infinity
        for index in candidates.indices { least = min(least, risk(at: index) ?? least) }
        for index in candidates.indices { candidates[index].time.start += risk(at: index).map { $0 - least } ?? 0 }
    }

    /// Nil if the holder's place is unknown.
    private func risk(at index: Int) -> Double? {
        guard candidates[index].kilometres != nil, let milliseconds = candidates[index].roundTripMilliseconds else {
            return nil
        }
        return estimate.size
            * max(0, SlowPath.presumed.secondsPerByte(at: milliseconds / 1000) - 1 / estimate.readerRate)
    }

    /// The expected round trip in milliseconds. It is predicted from network coordinates if both the client and the
    /// holder have one; otherwise from the distance and the measured delay of the holder's access line.
    private func predicted(kilometres: Double?, of entry: NodeEntry) -> Double {
        guard let kilometres else {
            guard let estimatedCoordinate, let other = entry.estimatedCoordinate else {
                return Self.unplacedRoundTrip
            }
            return estimatedCoordinate.milliseconds(to: other)
        }
        // No signal is faster than light, so there is a shortest possible round trip for each distance. If the
        // coordinates predict less, they are wrong, and this minimum is used.
        if let estimatedCoordinate, let other = entry.estimatedCoordinate {
            return max(estimatedCoordinate.milliseconds(to: other), RoundTripPrediction.least(kilometres: kilometres))
        }
        let line = entry.estimatedCoordinate.map { Double($0.height) / 10 - RoundTripPrediction.base / 2 } ?? 0
        return RoundTripPrediction.predicted(kilometres: kilometres) + line
    }

    /// Chooses only among the preferred candidates, if there are any.
    mutating func prefer(_ isPreferred: (RoutingNode) -> Bool) { keep { isPreferred($0.node) } }

    private mutating func keep(_ isPreferred: (Candidate) -> Bool) {
        let count = candidates.count { isPreferred($0) }
        guard count > 0, count < candidates.count else { return }
        Self.rank(&candidates)
        spares = candidates.filter { !isPreferred($0) } + spares
        candidates.removeAll { !isPreferred($0) }
    }

    mutating func avoidUnlikelyHolders() { keep { $0.reach != .unlikely } }

    /// Doubtful holders get readers only if the sure ones are full, or their allowance is about to end.
    mutating func preferSureHolders(ownRemaining: ByteCount) {
        guard candidates.contains(where: { $0.reach == .doubtful }) else { return }
        let remaining = { [own] (holder: Candidate) in holder.node.id == own ? ownRemaining : holder.remaining }
        let sure = candidates.filter { $0.reach == .sure }
        let lasting = sure.filter { remaining($0) - size >= $0.node.share / Self.reserveParts }
        if let most = sure.map(remaining).max(), !(hasCandidate(own) && (isRedirected || isSmall)) {
            if lasting.isEmpty {
                keep { remaining($0) > most }
            } else if lasting.allSatisfy({ $0.time.now > 2 * $0.time.idle + Self.tolerableWait }) {
                return
            }
        }
        keep { $0.reach == .sure }
    }

    /// Passes over the holders that are running low while another has plenty. A small one would otherwise spend
    /// everything on readers nearby, and have nothing left for its next file, or for its first.
    /// - Parameter ownRemaining: what this node may send of the file, which can be more than it lends.
    mutating func spareLowHolders(ownRemaining: ByteCount) {
        guard !isRedirected, !isSmall, candidates.count > 1 else { return }
        let own = own
        func remaining(_ node: RoutingNode) -> ByteCount { node.id == own ? ownRemaining : node.remaining }
        let most = candidates.reduce(ByteCount.zero) { max($0, $1.remaining) }
        let isLow = { [size = ByteCount(Int64(estimate.size))] (node: RoutingNode) in
            remaining(node) / Self.fewDownloads < size && remaining(node) < min(node.share / 2, most / 4)
        }
        guard candidates.contains(where: { isLow($0.node) }) else { return }
        for index in candidates.indices { candidates[index].isLow = isLow(candidates[index].node) }
        keep { !$0.isLow }
    }

    /// With half of this, the smallest publishers in `topology/bloggers.yaml` still run out.
    private static let fewDownloads: Int64 = 8

    mutating func decision(drawing generator: inout SeededGenerator) -> Decision {
        guard !candidates.isEmpty else {
            return Decision(choice: .nobody(shortage), candidates: [], exclusions: exclusions)
        }
        let fast = Self.rank(&candidates)
        let here = index(of: own)
        let ownSeconds = here.map { candidates[$0].seconds }
        var equals = 1
        if let here, isRedirected || isSmall {
            move(sender(ifFasterThan: candidates[here].seconds) ?? here, to: 0)
        } else {
            for index in 1..<fast where isAsNearAsFirst(index) {
                move(index, to: equals)
                equals += 1
            }
            if equals > 1 { move(drawn(fromFirst: equals, with: &generator), to: 0) }
        }
        if !spares.isEmpty { candidates += spares }
        let node = candidates[0].node
        var decision = Decision(
            choice: node.id == own ? .here : .redirect(node), candidates: candidates, exclusions: exclusions)
        decision.equals = equals
        if let ownSeconds, !isRedirected, size >= Router.largeResponse {
            decision.wayBack = WayBack(node: own.short, milliseconds: UInt32(min(ownSeconds, 1e6) * 1000))
        }
        return decision
    }

    /// Puts the candidates that are about as fast as the fastest first, by distance, and the others after them, by time.
    /// - Returns: the number of the former.
    @discardableResult
    private static func rank(_ array: inout [Candidate]) -> Int {
        // Unlike an array, a span moves its elements without counting references.
        var candidates = array.mutableSpan
        var least = Double.infinity
        for index in candidates.indices { least = min(least, candidates[index].seconds) }
        let limit = DownloadEstimate.about(least)
        var fast = 0
        // Sorts by insertion, since there are only a few candidates.
        for next in candidates.indices {
            if candidates[next].seconds <= limit { fast += 1 }
            let key = (max(limit, candidates[next].seconds), candidates[next].distance, candidates[next].node.id)
            for index in (0..<next).reversed() {
                guard
                    key < (max(limit, candidates[index].seconds), candidates[index].distance, candidates[index].node.id)
                else { break }
                candidates.swapAt(index, index + 1)
            }
        }
        return fast
    }

    private func index(of node: NodeID) -> Int? { candidates.indices.first { candidates[$0].node.id == node } }

    private mutating func move(_ index: Int, to position: Int) {
        var span = candidates.mutableSpan
        for index in (position..<index).reversed() { span.swapAt(index, index + 1) }
    }

    private func sender(ifFasterThan seconds: Double) -> Int? {
        guard let wayBack = query.wayBack,
            seconds > DownloadEstimate.about(Double(wayBack.milliseconds) / 1000) + Self.returnTime
        else { return nil }
        return candidates.firstIndex { $0.node.id.short == wayBack.node }
    }

    private func isAsNearAsFirst(_ index: Int) -> Bool {
        guard client != nil else { return true }
        guard candidates[index].distance <= candidates[0].distance + Self.scarcity else { return false }
        switch (candidates[0].direction, candidates[index].direction) {
        case (nil, nil): return true
        case (nil, _), (_, nil): return false
        case (let best?, let other?): return best.isNear(other, kilometres: Router.onePlaceKilometres)
        }
    }

    private func drawn(fromFirst count: Int, with generator: inout SeededGenerator) -> Int {
        let sum = (0..<count).reduce(0) { $0 + Double(candidates[$1].remaining.bytes) }
        var draw = sum * Double(generator.next() >> 11) * 0x1p-53
        for index in 0..<count {
            draw -= Double(candidates[index].remaining.bytes)
            if draw < 0 { return index }
        }
        return 0
    }

    private var shortage: Unavailability { exclusions.compactMap(\.reason.shortage).min() ?? .unreachable }
}
