import Primitives

/// The holders of a file for one client's request, and the choice among them.
///
/// - A redirected client is served by this node if possible: another redirect costs more than it gains, and two nodes
///   with different data could send the client back and forth.
/// - A small response is sent by this node if possible.
/// - If the client's place is known, the highest score wins. A holder is a "near-equal" of the best holder if the two
///   are close together (`Router.onePlaceKilometres`) and have almost the same score (`Router.nearTie`).
/// - If the client's place is unknown, all candidates are near-equals: only load and remaining allowance decide.
/// - Each holder has a load class, from 0 (idle) to 7 (busiest). Among near-equals in one place, the lowest class wins.
///   If several holders have this class, one is drawn at random, with a probability in proportion to its remaining
///   allowance. In this way, simultaneous clients are spread over the holders, and all holders spend their allowance at
///   the same rate.
struct HolderSelection {
    let size: ByteCount
    private let isRedirected: Bool
    private let client: UnitVector?
    /// The client's network coordinate, estimated from members near the client; nil if there are none.
    private let estimatedCoordinate: NetworkCoordinate?
    private var candidates: [Candidate] = []
    private var exclusions: [Exclusion] = []
    /// Candidates that could serve the request too, but are not preferred.
    private var spares: [Candidate] = []

    init(
        _ query: RoutingQuery, at estimatedCoordinate: NetworkCoordinate?, size: ByteCount, holders: Int,
        reusing earlier: consuming Decision?
    ) {
        self.estimatedCoordinate = estimatedCoordinate
        self.size = size
        isRedirected = !query.tried.isEmpty
        client = query.client.map { UnitVector($0) }
        if var earlier = earlier.take() {
            swap(&candidates, &earlier.candidates)
            swap(&exclusions, &earlier.exclusions)
            candidates.removeAll(keepingCapacity: true)
            if !exclusions.isEmpty { exclusions.removeAll(keepingCapacity: true) }
        }
        candidates.reserveCapacity(holders)
    }

    var isEmpty: Bool { candidates.isEmpty }

    func hasCandidate(_ node: NodeID) -> Bool { candidates.contains { $0.node.id == node } }

    mutating func forgetExclusion(of node: NodeID) { exclusions.removeAll { $0.node == node } }

    mutating func exclude(_ node: NodeID, _ reason: Exclusion.Reason) {
        exclusions.append(Exclusion(node: node, reason: reason))
    }

    /// Inserts a candidate. The candidates stay sorted by falling score, and by rising ID if scores are equal. A linear
    /// search suffices, since there are only a few candidates.
    /// - Parameter secureURL: where the client is sent instead of the node's usual URL.
    mutating func admit(_ entry: NodeEntry, at secureURL: String?, remaining: ByteCount) {
        let spent = entry.spent(remaining: remaining)
        var kilometres: Double?
        var roundTrip: Double?
        if let client {
            kilometres = entry.direction.map { client.kilometres(to: $0) }
            roundTrip = predicted(kilometres: kilometres, of: entry)
        }
        let value = roundTrip.map { Score.value(roundTripMilliseconds: $0) } ?? 1
        let candidate = Candidate(
            node: secureURL.map { entry.node.reached(at: $0) } ?? entry.node, kilometres: kilometres,
            roundTripMilliseconds: roundTrip, spent: spent,
            score: value * Score.weight(spent: spent), direction: entry.direction, remaining: remaining)
        var index = candidates.count
        while index > 0,
            candidates[index - 1].score < candidate.score
                || candidates[index - 1].score == candidate.score && candidate.node.id < candidates[index - 1].node.id
        {
            index -= 1
        }
        candidates.insert(candidate, at: index)
    }

    /// The expected round trip in milliseconds. It is predicted from network coordinates if both the client and the
    /// holder have one; otherwise from the distance and the measured delay of the holder's access line.
    private func predicted(kilometres: Double?, of entry: NodeEntry) -> Double {
        guard let kilometres else {
            guard let estimatedCoordinate, let other = entry.estimatedCoordinate else {
                return Score.unplacedMilliseconds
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
    mutating func prefer(_ isPreferred: (RoutingNode) -> Bool) {
        let count = candidates.count { isPreferred($0.node) }
        guard count > 0, count < candidates.count else { return }
        spares = candidates.filter { !isPreferred($0.node) } + spares
        candidates.removeAll { !isPreferred($0.node) }
    }

    /// Passes over the holders that are running low while another one has plenty. A small node would otherwise spend
    /// everything on readers nearby, and could not send even one copy of its next file.
    /// - Parameter ownRemaining: what this node may send of the file, which can be more than it lends.
    mutating func spareLowHolders(own: NodeID, ownRemaining: ByteCount) {
        guard !isRedirected, size >= Router.smallResponse, candidates.count > 1 else { return }
        func remaining(_ node: RoutingNode) -> ByteCount { node.id == own ? ownRemaining : node.remaining }
        let most = candidates.reduce(ByteCount.zero) { max($0, $1.remaining) }
        let isLow = { [size] (node: RoutingNode) in
            remaining(node) / Self.fewDownloads < size && remaining(node) < min(node.share / 2, most / 4)
        }
        if candidates.contains(where: { isLow($0.node) }) { prefer { !isLow($0) } }
    }

    /// With half of this, the smallest publishers in `topology/bloggers.yaml` still run out.
    private static let fewDownloads: Int64 = 8

    consuming func decision(own: NodeID, drawing generator: inout SeededGenerator) -> Decision {
        guard !candidates.isEmpty else {
            return Decision(choice: .nobody(shortage), candidates: [], exclusions: exclusions)
        }
        let chosen = preferred(own: own) ?? drawn(with: &generator)
        if chosen > 0 { candidates.insert(candidates.remove(at: chosen), at: 0) }
        if !spares.isEmpty { candidates += spares }
        let node = candidates[0].node
        return Decision(
            choice: node.id == own ? .here : .redirect(node), candidates: candidates, exclusions: exclusions)
    }

    /// The index of this node among the candidates, if it can serve the request and should do so.
    private func preferred(own: NodeID) -> Int? {
        guard isRedirected || size < Router.smallResponse else { return nil }
        return candidates.firstIndex { $0.node.id == own }
    }

    private func drawn(with generator: inout SeededGenerator) -> Int {
        var lowest = UInt8.max
        var count = 0
        for index in candidates.indices where isNearEqual(index) {
            count += 1
            lowest = min(lowest, candidates[index].node.load)
        }
        guard count > 1 else { return 0 }
        var sum = 0.0
        for index in candidates.indices where isNearEqual(index) { sum += tickets(of: index, lowest: lowest) }
        guard sum > 0 else { return 0 }
        var draw = sum * Double(generator.next() >> 11) * 0x1p-53
        var last = 0
        for index in candidates.indices where isNearEqual(index) {
            let tickets = tickets(of: index, lowest: lowest)
            guard tickets > 0 else { continue }
            if draw < tickets { return index }
            draw -= tickets
            last = index
        }
        return last
    }

    /// Whether a candidate is as good as the best, within the precision of the prediction.
    private func isNearEqual(_ index: Int) -> Bool {
        guard index > 0, client != nil else { return true }
        guard candidates[index].score >= candidates[0].score * (1 - Router.nearTie) else { return false }
        switch (candidates[0].direction, candidates[index].direction) {
        case (nil, nil): return true
        case (nil, _), (_, nil): return false
        case (let best?, let other?): return best.isNear(other, kilometres: Router.onePlaceKilometres)
        }
    }

    /// A candidate's weight in the draw. If the client's place is known, only candidates of the lowest load class have
    /// a weight, which is their remaining allowance. If the client's place is unknown, the candidates may be anywhere
    /// on Earth. In this case, a higher load class only reduces the weight. Otherwise, one idle holder would get all
    /// these clients.
    private func tickets(of index: Int, lowest: UInt8) -> Double {
        let load = candidates[index].node.load
        let remaining = Double(candidates[index].remaining.bytes)
        if client == nil {
            return remaining * Double(HolderSelection.loadClasses - min(load, HolderSelection.loadClasses - 1))
        }
        return load == lowest ? remaining : 0
    }

    /// The number of load classes, which go from 0 to 7.
    private static let loadClasses: UInt8 = 8

    private var shortage: Unavailability { exclusions.compactMap(\.reason.shortage).min() ?? .unreachable }
}
