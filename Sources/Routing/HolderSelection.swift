import Primitives

/// The holders of a file for one client's request, and the choice among them.
///
/// - Holders that the reader surely reaches come first, while they have room and allowance (`Reach`).
/// - The holder at which the download will end first serves it (`DownloadEstimate`), where a scarce allowance counts as
///   time (`Scarcity`). Among holders that are about equal, the nearest does.
/// - If several of these are in one place, or the client's place is unknown, one is drawn in proportion to its remaining
///   allowance, so that all spend theirs at the same rate.
/// - A holder whose copy is filling is as fast as its source's idle line, and a little later.
/// - Mirrors cost nobody's share, so they serve unless they are clearly slower.
/// - A small response is sent by this node if possible.
/// - So is the response to a redirected client, since two nodes with different data could send it back and forth. Only
///   a node that has offered a `WayBack` gets its reader back, if this node is clearly slower.
struct HolderSelection {
    /// A holder that could serve the request, as plain numbers. `Candidate` explains most of them.
    struct Option {
        /// In `nodes`, and among the entrances of that node.
        let position: Int
        let entrance: Int
        let isOwn: Bool
        let reach: Reach
        let scarcity: Scarcity
        let kilometres: Double?
        let roundTripMilliseconds: Double?
        let spent: Double
        var time: DownloadEstimate.Time
        /// The allowance that the holder can be expected to have left now.
        let remaining: ByteCount
        var lacks: Preference?

        var seconds: Double { time.now }
        /// The lowest wins. Among those that are about equal, the lowest `distance` does.
        var score: Double { time.now + scarcity.seconds(ifIdle: time.idle) }
        var distance: Double { (roundTripMilliseconds ?? 0) + scarcity.milliseconds }
    }

    let nodes: [NodeEntry]
    let size: ByteCount
    private let estimate: DownloadEstimate
    let own: NodeID
    let publisher: NodeID
    /// Whether this node has no copy, and knows only postings for lists. Another posting may have other holders.
    let isKnownFromList: Bool
    let now: Instant
    private let isRedirected: Bool
    private let isSmall: Bool
    let query: RoutingQuery
    private let needsStandardPort: Bool
    private let partOfPeriodLeft: Double
    private let client: UnitVector?
    /// The client's network coordinate, estimated from members near the client; nil if there are none.
    private let estimatedCoordinate: NetworkCoordinate?
    /// The first `count` are still in the running. The others could serve the request too, but are not preferred.
    private(set) var options: [Option] = []
    private var count = 0
    private(set) var exclusions: [Exclusion] = []
    /// The position of the holder from which filling candidates fetch, and the downloads that run at these.
    private var sourceOfCopies: Int?
    private var fillingDownloads = 0.0
    /// The results of `choose`; see `Decision` and `ClientRoute`.
    private(set) var equals = 1
    private(set) var wayBack: WayBack?
    var (canServeHere, isLastResort, callsWitness) = (false, false, false)
    var offersWayBack = false

    /// The round trip in milliseconds that is assumed for a node without a known place. It corresponds to about a
    /// quarter of the Earth's circumference.
    private static let unplacedRoundTrip = 155.0
    /// Holders in one place take turns while their distances differ by no more milliseconds than this.
    private static let nearEnough = 16.0
    /// A reader who has been redirected loses about this many seconds by going back.
    private static let returnTime = 0.3
    /// Slow members cannot show how fast a publisher is, and its readers must not be slower than without them.
    private static let leastOfPublisher = BitRate.megabits(40)
    /// The readers who have failed at a doubtful holder need the end of a sure one's share: one of so many parts.
    private static let reserveParts: Int64 = 8
    /// A sure holder is full if a download takes twice as long as on its idle line, and this many seconds more.
    private static let tolerableWait = 5.0

    init(
        _ query: RoutingQuery, for file: RoutingFile, from estimatedCoordinate: NetworkCoordinate?, own: NodeID,
        needsStandardPort: Bool, among nodes: [NodeEntry], partOfPeriodLeft: Double, at now: Instant
    ) {
        (self.estimatedCoordinate, self.partOfPeriodLeft) = (estimatedCoordinate, partOfPeriodLeft)
        (self.own, self.nodes) = (own, nodes)
        self.now = now
        publisher = file.publisher
        isKnownFromList = file.own == .none && file.permittedServers != .network
        size = Router.size(of: query, in: file)
        estimate = DownloadEstimate(query, size: query.wantsAllParts ? file.length : size, length: file.length)
        (self.query, self.needsStandardPort) = (query, needsStandardPort)
        isSmall = (query.wantsAllParts ? file.length : size) < Router.smallResponse
        isRedirected = !query.tried.isEmpty
        client = query.client.map { UnitVector($0) }
        options.reserveCapacity(file.holders.count + 1)
    }

    var isEmpty: Bool { count == 0 }

    func hasCandidate(_ node: NodeID) -> Bool { first { nodes[$0.position].node.id == node } != nil }

    func isSuspected(_ node: ShortID) -> Bool {
        first { nodes[$0.position].node.id.short == node && nodes[$0.position].node.line.standing == .suspected } != nil
    }

    mutating func forgetExclusion(of node: NodeID) { exclusions.removeAll { $0.node == node } }

    mutating func exclude(_ node: NodeID, _ reason: Exclusion.Reason) {
        exclusions.append(Exclusion(node: node, reason: reason))
    }

    /// Call this before any holder is preferred.
    /// - Parameter spare: what the holder can do without, if that is not what it lends.
    /// - Parameter source: the position of the fastest complete holder, if this one has yet to fetch the bytes.
    mutating func admit(at position: Int, remaining: ByteCount, spare: ByteCount? = nil, fillingFrom source: Int? = nil)
    {
        options.append(option(nodes.span[position], at: position, remaining: remaining, spare: spare ?? remaining))
        count += 1
        guard let source else { return }
        if !query.isInCrowd { estimate.delay(&options[count - 1].time, forFillingAt: nodes[source].line.speed) }
        sourceOfCopies = source
        fillingDownloads += nodes[position].line.load(isOwn: false, at: now).downloads
    }

    @inline(__always)
    private func option(_ entry: borrowing NodeEntry, at position: Int, remaining: ByteCount, spare: ByteCount)
        -> Option
    {
        let best = entry.entrances.best(for: query, needsStandardPort: needsStandardPort)
        let (spent, isOwn) = (entry.spent(remaining: remaining), entry.node.id == own)
        var kilometres: Double?
        var roundTrip: Double?
        if let client {
            kilometres = entry.direction.map { client.kilometres(to: $0) }
            roundTrip = predicted(kilometres: kilometres, to: entry.estimatedCoordinate)
        }
        let time = estimate.time(
            at: entry, beside: entry.line.load(isOwn: entry.node.id == publisher, at: now),
            roundTrip: (roundTrip ?? 0) / 1000, isHere: isOwn, isConnected: query.connectedTo == entry.node.id.short)
        let scarcity = Scarcity(
            spare: spare, of: entry.node.share, size: estimate.size, partOfPeriodLeft: partOfPeriodLeft)
        return Option(
            position: position, entrance: best?.index ?? 0, isOwn: isOwn,
            reach: isOwn ? .sure : reach(of: entry.node.id.short, entry.node.line.standing, at: best?.reach ?? .sure),
            scarcity: query.mirrors.contains { $0.id == entry.node.id } ? .none : scarcity, kilometres: kilometres,
            roundTripMilliseconds: roundTrip, spent: spent, time: time, remaining: remaining)
    }

    /// - Parameter entrance: what the holder's URL alone says.
    private func reach(of node: ShortID, _ standing: HolderStanding, at entrance: Reach) -> Reach {
        if standing == .failing || entrance == .doubtful && query.needsSureHolder { return .unlikely }
        // A reader may also come back because it wants the file twice.
        return standing > .complete && query.missed.contains(node) ? max(entrance, .doubtful) : entrance
    }

    /// All viewers of a live stream wait for the publisher's line to carry the next segment, so it has to stay free.
    mutating func sparePublisher() {
        guard let index = first(where: { nodes[$0.position].node.id == publisher }) else { return }
        options[index].time.start += Self.segmentTime
    }

    /// About the seconds that a segment plays.
    private static let segmentTime = 2.0

    /// Corrects each estimate by what is known of the other candidates. Call this when all are admitted.
    mutating func compareEstimates() {
        var (fastest, path, reconnecting) = (BitRate.zero, SlowPath?.none, 0.0)
        for index in 0..<count {
            let line = nodes[options[index].position].node.line
            if line.speed.isMeasured { fastest = max(fastest, line.speed.expected) }
            if let other = line.path, other.rate < path?.rate ?? .infinity { path = other }
        }
        if query.losesConnection, let here = first(where: \.isOwn) {
            reconnecting = estimate.reconnecting(roundTrip: (options[here].roundTripMilliseconds ?? 0) / 1000)
        }
        if let source = sourceOfCopies, let index = first(where: { $0.position == source }) {
            estimate.delay(
                &options[index].time, forSendingCopyAt: nodes[source].line.speed, awaitedBy: fillingDownloads)
        }
        if path == nil, client != nil { addRiskOfDistance() }
        guard fastest > .zero || path != nil || reconnecting > 0 else { return }
        for index in 0..<count {
            let (id, speed) = (nodes[options[index].position].node.id, nodes[options[index].position].node.line.speed)
            if id != own { options[index].time.start += reconnecting }
            if let path, let milliseconds = options[index].roundTripMilliseconds {
                options[index].time.send(forAtLeast: estimate.size * path.secondsPerByte(at: milliseconds / 1000))
            }
            // An unmeasured line beats a measured one only by what it has carried.
            guard fastest > .zero, !speed.isMeasured else { continue }
            let rate = max(speed.rate, fastest, id == publisher ? Self.leastOfPublisher : .zero)
            options[index].time.send(forAtLeast: estimate.size / rate.bytesPerSecond)
        }
    }

    /// A node with few readers takes hardly any samples. It must not send them across an ocean to gain a second.
    private mutating func addRiskOfDistance() {
        var least = Double.infinity
        for index in 0..<count { least = min(least, risk(at: index, stretch: Self.roundTripError) ?? least) }
        for index in 0..<count { options[index].time.start += risk(at: index).map { max(0, $0 - least) } ?? 0 }
    }

    /// Round trips within this factor count as equal. With a large file, two milliseconds would otherwise decide between neighbours.
    private static let roundTripError = 1.15

    /// Nil if the holder's place is unknown.
    private func risk(at index: Int, stretch: Double = 1) -> Double? {
        guard options[index].kilometres != nil, let milliseconds = options[index].roundTripMilliseconds else {
            return nil
        }
        return estimate.size
            * max(0, SlowPath.presumed.secondsPerByte(at: stretch * milliseconds / 1000) - 1 / estimate.readerRate)
    }

    /// The expected round trip in milliseconds. It is predicted from network coordinates if both the client and the
    /// holder have one; otherwise from the distance and the measured delay of the holder's access line.
    private func predicted(kilometres: Double?, to coordinate: NetworkCoordinate?) -> Double {
        guard let kilometres else {
            guard let estimatedCoordinate, let other = coordinate else {
                return Self.unplacedRoundTrip
            }
            return estimatedCoordinate.milliseconds(to: other)
        }
        // No signal is faster than light, so there is a shortest possible round trip for each distance. If the
        // coordinates predict less, they are wrong, and this minimum is used.
        if let estimatedCoordinate, let other = coordinate {
            return max(estimatedCoordinate.milliseconds(to: other), RoundTripPrediction.least(kilometres: kilometres))
        }
        let line = coordinate.map { Double($0.height) / 10 - RoundTripPrediction.base / 2 } ?? 0
        return RoundTripPrediction.predicted(kilometres: kilometres) + line
    }

    /// Chooses only among the preferred candidates, if there are any.
    mutating func prefer(_ preference: Preference, _ isPreferred: (borrowing RoutingNode) -> Bool) {
        keep(preference) { [nodes] in isPreferred(nodes.span[$0.position].node) }
    }

    private mutating func keep(_ preference: Preference, _ isPreferred: (Option) -> Bool) {
        guard first(where: { !isPreferred($0) }) != nil, first(where: isPreferred) != nil else { return }
        rank()
        for index in 0..<exchange(&count, with: 0) {
            guard isPreferred(options[index]) else {
                options[index].lacks = preference
                continue
            }
            move(index, to: count)
            count += 1
        }
    }

    mutating func avoidUnlikelyHolders() { keep(.likely) { $0.reach != .unlikely } }

    /// Doubtful holders get readers only if the sure ones are full, or their allowance is about to end.
    /// - Parameter ownLasts: whether this node has kept enough for the file's readers, however much it has lent.
    mutating func preferSureHolders(ownRemaining: ByteCount, ownLasts: Bool) {
        guard first(where: { $0.reach == .doubtful }) != nil else { return }
        let remaining = { (holder: Option) in holder.isOwn ? ownRemaining : holder.remaining }
        let sure = options[..<count].filter { $0.reach == .sure }
        let lasting = sure.filter {
            $0.isOwn && ownLasts || remaining($0) - size >= nodes[$0.position].node.share / Self.reserveParts
        }
        if let most = sure.map(remaining).max(), !(hasCandidate(own) && (isRedirected || isSmall)) {
            if lasting.isEmpty {
                keep(.lasting) { remaining($0) > most }
            } else if lasting.allSatisfy({ $0.time.now > 2 * $0.time.idle + Self.tolerableWait }) {
                return
            }
        }
        keep(.sure) { $0.reach == .sure }
    }

    /// A mirror in reserve comes after all other holders, but before the last quarter of this node's share.
    mutating func preferMirrors(ownRemaining: ByteCount) {
        let mirror = { [nodes, mirrors = query.mirrors] (holder: Option) in
            mirrors.first { $0.id == nodes[holder.position].node.id }
        }
        let isLow = { [nodes, size] (holder: Option) in
            holder.isOwn && ownRemaining - size < nodes[holder.position].node.share / 4
        }
        if first(where: { mirror($0)?.isReserve != true && !isLow($0) }) != nil {
            keep(.notInReserve) { mirror($0)?.isReserve != true }
        }
        guard !hasCandidate(own) || !isRedirected && !isSmall else { return }
        let best = options[..<count].filter { !isLow($0) }.map(\.seconds).min() ?? .infinity
        keep(.mirror) { [nodes] in
            // Nothing says when a line is full whose limit is unknown.
            let seconds = nodes[$0.position].node.line.speed.isMeasured ? $0.seconds : $0.time.idle
            return mirror($0) != nil && seconds <= DownloadEstimate.about(best) + Self.mirrorDelay
        }
    }

    /// The seconds that a reader may lose at a mirror: about a redirect to another continent.
    private static let mirrorDelay = 1.0

    /// Makes the chosen holder the first of `options`.
    mutating func choose(drawing generator: inout SeededGenerator) {
        guard !isEmpty else { return }
        let (fast, here) = (rank(), first { $0.isOwn })
        if let here, offersWayBack {
            wayBack = WayBack(node: own.short, milliseconds: UInt32(min(options[here].score, 1e6) * 1000))
        }
        if let here, isRedirected || isSmall {
            move(sender(ifFasterThan: options[here].seconds) ?? here, to: 0)
        } else {
            for index in 1..<fast where isAsNearAsFirst(index) {
                move(index, to: equals)
                equals += 1
            }
            if equals > 1 { move(drawn(fromFirst: equals, with: &generator), to: 0) }
        }
    }

    /// Puts the candidates that are about as good as the best first, by distance, and the others after them, by score.
    /// - Returns: the number of the former.
    @discardableResult
    private mutating func rank() -> Int {
        let limit = DownloadEstimate.about((0..<count).reduce(.infinity) { min($0, options[$1].score) })
        var fast = 0
        // Sorts by insertion, since there are only a few candidates.
        for next in 0..<count {
            if options[next].score <= limit { fast += 1 }
            var place = next
            while place > 0, precedes(options[next], options[place - 1], above: limit) { place -= 1 }
            move(next, to: place)
        }
        return fast
    }

    private func precedes(_ one: Option, _ other: Option, above limit: Double) -> Bool {
        let (first, second) = ((max(limit, one.score), one.distance), (max(limit, other.score), other.distance))
        return first == second ? nodes[one.position].node.id < nodes[other.position].node.id : first < second
    }

    /// The index of one that is still in the running.
    private func first(where isSought: (Option) -> Bool) -> Int? { (0..<count).first { isSought(options[$0]) } }

    private mutating func move(_ index: Int, to position: Int) {
        var span = options.mutableSpan
        for index in (position..<index).reversed() { span.swapAt(index, index + 1) }
    }

    private func sender(ifFasterThan seconds: Double) -> Int? {
        // A filling copy is slow because its source is, whatever that node believes of its own line.
        guard let wayBack = query.wayBack, sourceOfCopies == nil,
            seconds > DownloadEstimate.about(Double(wayBack.milliseconds) / 1000) + Self.returnTime
        else { return nil }
        return first { nodes[$0.position].node.id.short == wayBack.node }
    }

    private func isAsNearAsFirst(_ index: Int) -> Bool {
        guard client != nil else { return true }
        guard options[index].distance <= options[0].distance + Self.nearEnough else { return false }
        switch (nodes[options[0].position].direction, nodes[options[index].position].direction) {
        case (nil, nil): return true
        case (nil, _), (_, nil): return false
        case (let best?, let other?): return best.isNear(other, kilometres: Router.onePlaceKilometres)
        }
    }

    private func drawn(fromFirst count: Int, with generator: inout SeededGenerator) -> Int {
        let sum = (0..<count).reduce(0) { $0 + Double(options[$1].remaining.bytes) }
        var draw = sum * Double(generator.next() >> 11) * 0x1p-53
        for index in 0..<count {
            draw -= Double(options[index].remaining.bytes)
            if draw < 0 { return index }
        }
        return 0
    }
}
