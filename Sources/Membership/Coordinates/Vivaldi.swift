public import Primitives

/// Learns this node's network coordinate from measured round trips. Nodes send each other their coordinates, to predict
/// round trips that they have not measured.
///
/// The algorithm is Vivaldi with height vectors (Dabek, Cox, Kaashoek and Morris, SIGCOMM 2004, section 5.4). It has
/// two additions for real networks (Ledlie, Gardner and Seltzer, "Network Coordinates in the Wild", NSDI 2007). It uses
/// the median of each neighbour's samples (measured round trips), and it pulls the coordinate towards the origin to
/// prevent drift (`gravity`). In this file, a neighbour is any member to which this node has measured a round trip. To
/// use each sample well, the node keeps the last samples of recent neighbours in a window. With every new sample, it
/// applies some earlier samples again, with the present coordinates of their neighbours.
public struct Vivaldi: Sendable {
    /// A position in milliseconds. It has named fields instead of a vector type, because tests run this code very often
    /// without optimisation.
    struct Position: Equatable, Sendable {
        var x: Double
        var y: Double
        var z: Double
        var height: Double

        /// The distance from the origin, without the height.
        var offset: Double { (x * x + y * y + z * z).squareRoot() }
    }

    /// The largest move for one sample, as a fraction of the difference between the measured and the predicted round
    /// trip (c_c in the paper).
    static let movement = 0.25
    /// After this many samples, moves are scaled by `fullMovementSamples / count`. Large moves find a position quickly.
    /// But the node would then move around this position for ever, because no coordinates match all real round trips
    /// exactly. After a thousand samples between real hosts, the median relative error of predictions is 0.073 with
    /// scaling and 0.079 without. Of three hosts, the one that is predicted to be nearest is on average 2.1 ms slower
    /// than the fastest with scaling, and 2.4 ms slower without.
    static let fullMovementSamples = 250.0
    /// The scaling never takes `movement` below this value, because the network keeps changing.
    static let leastMovement = 0.05
    /// The weight of a sample in the estimate of this node's relative error (c_e in the paper).
    static let learning = 0.1
    /// The least error that is assumed for any coordinate, even if its node claims less.
    static let leastError = 0.05
    static let mostError = 1.0
    /// The least height in milliseconds. The height is the part of a round trip that all paths of a node share.
    static let leastHeight = 0.1
    /// The longest move for one sample, in milliseconds, however far away the neighbour claims to be. This limits the
    /// effect of lies.
    static let longestMove = 50.0
    /// At this distance from the origin, in milliseconds, each sample draws the node towards the origin by 1/1,024 of
    /// the distance. A nearer node is drawn by less.
    static let gravity = 1_024.0
    /// The number of neighbours in the window, and of samples kept for each.
    static let windowLength = 32
    static let sampleCount = 4
    /// The shortest time between two samples of one neighbour. Round trips are measured more often when much news is
    /// sent, or when many clients are redirected to the neighbour. These additional measurements are ignored: they
    /// contain nothing new, and would give this neighbour more weight than others.
    static let spacing = Duration.seconds(10)
    /// The number of earlier samples in the window that are applied again with each new one.
    static let again = 3
    /// The approximate number of recent samples that `meanRoundTrip` averages.
    static let longMemory = 32.0

    private struct Neighbour: Sendable {
        var id: ShortID
        var position: Position
        var error: Double
        /// The last round trips, the newest last.
        let samples: [Double]
        /// The lower median of the samples. It is used because disturbances mostly make a round trip longer.
        let roundTrip: Double
        let measured: Instant

        init(id: ShortID, at coordinate: NetworkCoordinate, samples: [Double], _ now: Instant) {
            measured = now
            self.id = id
            position = Position(coordinate)
            error = Vivaldi.error(of: coordinate)
            self.samples = samples
            roundTrip = samples.sorted()[(samples.count - 1) / 2]
        }
    }

    private(set) var position: Position
    private(set) var error: Double
    /// The mean round trip from this node in milliseconds, over the last few dozen samples.
    private(set) var meanRoundTrip = 0.0
    /// The number of round trips from which this node has learnt since it started.
    private(set) var count = 0
    private var window: [Neighbour] = []
    private var generator: SeededGenerator

    /// If the node's place on Earth is known, the coordinate starts there.
    public init(place: Place?, generator: SeededGenerator) {
        self.generator = generator
        let start = place.map { NetworkCoordinate($0) }
        error = start.map(Self.error(of:)) ?? Self.mostError
        position = start.map(Position.init) ?? Position(x: 0, y: 0, z: 0, height: RoundTripPrediction.base / 2)
        if place == nil { shift(by: direction(), 10) }
    }

    /// The coordinate to send to others; nil before the first measurement.
    public var coordinate: NetworkCoordinate? {
        window.isEmpty
            ? nil : NetworkCoordinate(at: (position.x, position.y, position.z), height: position.height, error: error)
    }

    /// Learns from a measured round trip to a neighbour that reports this coordinate.
    public mutating func measured(
        _ roundTrip: Duration, to id: ShortID, at coordinate: NetworkCoordinate, _ now: Instant
    ) {
        let sample = Double(roundTrip.wholeNanoseconds) / 1_000_000
        guard sample > 0 else { return }
        var samples: [Double] = []
        if let index = window.firstIndex(where: { $0.id == id }) {
            guard now - window[index].measured >= Self.spacing else { return }
            samples = window.remove(at: index).samples.suffix(Self.sampleCount - 1)
        } else if window.count == Self.windowLength {
            window.removeFirst()
        }
        samples.append(sample)
        window.append(Neighbour(id: id, at: coordinate, samples: samples, now))
        count += 1
        meanRoundTrip += (sample - meanRoundTrip) / (window.count == 1 ? 1 : Self.longMemory)
        move(by: window[window.count - 1])
        for _ in 0..<Self.again { move(by: window[Int.random(in: 0..<window.count, using: &generator)]) }
    }

    /// Updates the coordinate of a neighbour in the window.
    public mutating func heard(_ coordinate: NetworkCoordinate, of id: ShortID) {
        guard let index = window.firstIndex(where: { $0.id == id }) else { return }
        window[index].position = Position(coordinate)
        window[index].error = Self.error(of: coordinate)
    }

    private mutating func move(by neighbour: Neighbour) {
        let measured = max(neighbour.roundTrip, Self.leastHeight)
        let other = neighbour.position
        let away = Position(x: position.x - other.x, y: position.y - other.y, z: position.z - other.z, height: 0)
        let distance = away.offset
        let predicted = distance + position.height + other.height
        // A node with a small error moves little, and even less if the neighbour's error is large.
        let weight = error / (error + neighbour.error)
        let relative = min((predicted - measured).magnitude / measured, 2 * Self.mostError)
        let learned = Self.learning * weight
        error = min(max(relative * learned + error * (1 - learned), Self.leastError), Self.mostError)
        let movement = max(Self.leastMovement, Self.movement / max(1, Double(count) / Self.fullMovementSamples))
        let wanted = movement * weight * (measured - predicted)
        let step = min(max(wanted, -Self.longestMove), Self.longestMove)
        if distance > 0.001 { shift(by: away, step / distance) } else { shift(by: direction(), step) }
        position.height = max(Self.leastHeight, position.height + step)
        let part = position.offset / Self.gravity
        shift(by: position, -min(part * part, 1) / 1_024)
    }

    private mutating func shift(by way: Position, _ factor: Double) {
        position.x += way.x * factor
        position.y += way.y * factor
        position.z += way.z * factor
    }

    /// A random direction, uniformly distributed.
    private mutating func direction() -> Position {
        while true {
            let way = Position(
                x: .random(in: -1...1, using: &generator), y: .random(in: -1...1, using: &generator),
                z: .random(in: -1...1, using: &generator), height: 0)
            let length = way.offset
            if length <= 1 && length > 0.1 {
                return Position(x: way.x / length, y: way.y / length, z: way.z / length, height: 0)
            }
        }
    }

    private static func error(of coordinate: NetworkCoordinate) -> Double {
        max(Double(coordinate.error) / 255, leastError)
    }
}

extension Vivaldi.Position {
    init(_ coordinate: NetworkCoordinate) {
        self.init(
            x: Double(coordinate.x) / 10, y: Double(coordinate.y) / 10, z: Double(coordinate.z) / 10,
            height: Double(coordinate.height) / 10)
    }
}
