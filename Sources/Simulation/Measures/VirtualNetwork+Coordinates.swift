internal import Membership
internal import Overlay
internal import Primitives

/// How well the nodes' network coordinates predict the round trips between them.
struct CoordinateSamples: Sendable {
    /// When the next measurement is due: 5 minutes after the start, then 10, 20, 40 and so on. The measurements show
    /// how the coordinates improve.
    private(set) var due = Instant.zero + .seconds(300)
    private(set) var figures: [Figure] = []
    fileprivate var generator = SeededGenerator(seed: 0x506F_746C_7563_6B21)

    struct Figure: Sendable {
        let at: Duration
        /// The mean number of round trips that each node has measured.
        let samples: Double
        /// The median error of predicted round trips, over pairs of nodes: |predicted − true| ÷ true.
        let error: Double
        /// The mean extra round-trip time when a node uses coordinates to choose the nearest of three random nodes:
        /// round trip to the chosen node − shortest of the three round trips.
        let penalty: Duration
    }

    /// The number of random draws for each figure. Each draw gives a pair of nodes and a choice among three nodes.
    fileprivate static let drawn = 4_000

    fileprivate mutating func add(_ figure: Figure?, at now: Instant) {
        if let figure { figures.append(figure) }
        while due <= now { due = .zero + (due - .zero) * 2 }
    }
}

extension VirtualNetwork {
    /// Measures `error` over random pairs of nodes, and `penalty` over random choices among three nodes. The median
    /// round trip, including jitter, counts as the true value.
    ///
    /// If delays are calculated from geography, predictions cannot be exact, because the path between each pair of
    /// nodes has a random detour. Even if places and access lines were known exactly, the median error would be 0.14,
    /// and the chosen node would on average be 7 ms farther away than the nearest one. These figures do not apply if
    /// the topology has a matrix of measured round trips.
    mutating func observeCoordinates() {
        let located = nodes.indices.compactMap { index -> NodeWithCoordinate? in
            guard nodes[index].isMember,
                let coordinate = nodes[index].process?.overlay.membership.own.status?.value.coordinate
            else {
                return nil
            }
            return NodeWithCoordinate(node: index, coordinate: coordinate)
        }
        guard located.count > 3 else { return measures.coordinates.add(nil, at: now) }
        var generator = measures.coordinates.generator
        var errors: [Double] = []
        var penalty = 0.0
        var choices = 0
        for _ in 0..<CoordinateSamples.drawn {
            let drawn = (0..<4).map { _ in located[Int.random(in: 0..<located.count, using: &generator)] }
            let (here, others) = (drawn[0], drawn.dropFirst().filter { $0.node != drawn[0].node })
            let trues = others.map { typicalRoundTrip(from: here.node, to: $0.node).inSeconds * 1000 }
            guard others.count == 3, trues.allSatisfy({ $0 > 0 }) else { continue }
            let foretold = others.map { here.milliseconds(to: $0) }
            errors.append((foretold[0] - trues[0]).magnitude / trues[0])
            let chosen = foretold.indices.min { foretold[$0] < foretold[$1] } ?? 0
            penalty += trues[chosen] - (trues.min() ?? 0)
            choices += 1
        }
        measures.coordinates.generator = generator
        let samples = nodes.reduce(0) { $0 + ($1.process?.overlay.membership.roundTripsMeasured ?? 0) }
        guard let error = Quantiles(of: errors)?.p50 else { return measures.coordinates.add(nil, at: now) }
        measures.coordinates.add(
            CoordinateSamples.Figure(
                at: now - .zero, samples: Double(samples) / Double(max(1, measures.agreement.running)),
                error: error, penalty: .microseconds(Int64((penalty / Double(choices) * 1000).rounded()))),
            at: now)
    }
}

/// A node and its coordinate.
private struct NodeWithCoordinate {
    let node: Int
    let coordinate: NetworkCoordinate

    /// The predicted round trip: the distance between the coordinates plus both heights.
    func milliseconds(to other: NodeWithCoordinate) -> Double {
        let (here, there) = (coordinate, other.coordinate)
        let (dx, dy, dz) = (
            Double(Int(here.x) - Int(there.x)), Double(Int(here.y) - Int(there.y)), Double(Int(here.z) - Int(there.z))
        )
        return ((dx * dx + dy * dy + dz * dz).squareRoot() + Double(here.height) + Double(there.height)) / 10
    }
}
