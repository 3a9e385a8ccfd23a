internal import Primitives

/// The latency of everything that is sent: datagrams, requests, answers and files.
///
/// Apart from jitter, the latency between two machines is the same in both directions and at all times. So a round trip
/// takes twice the latency. With geographic delays, the latency is the sum of three parts: both access lines, and the
/// cable between them. The latency of the cable is the time that light takes in glass along the great circle, times a
/// detour factor. This factor is drawn for each pair.
struct LatencyModel: Sendable {
    /// Light in glass (refractive index about 1.5) travels 200 kilometres in a millisecond.
    static let nanosecondsPerKilometre = 5_000.0
    /// Cables, and the routes that providers choose between them, are longer than great circles. The most direct cables
    /// are 1.1 to 1.5 times as long (`RoundTripPrediction.stretch` lists some). The median measured latency, including
    /// the access lines, is 3.2 × the time that light takes in a vacuum, or about 2.1 × its time in glass (Bozkurt and
    /// others, "Why is the Internet so slow?!", PAM 2017). The model's detour factor is 1.2 plus an exponentially
    /// distributed number with mean 0.6. The factor's median is 1.6, and 10 % of the pairs have a factor above 2.6.
    static let leastDetour = 1.2
    static let meanDetour = 0.6
    /// The largest detour factor. With it, light takes 340 ms to the other side of the Earth, one way.
    static let mostDetour = 3.4
    /// The distance if a place is unknown: about a quarter of the Earth's circumference.
    static let unknownKilometres = 10_000.0
    /// The largest jitter, as a multiple of the mean. Jitter is exponentially distributed, like the time in a queue.
    static let mostJitter = 10.0
    /// The median of the sum of two jitters, in units of the mean. It solves (1 + x) e⁻ˣ = ½.
    static let medianOfTwoJitters = 1.678

    private let seed: UInt64
    /// The median one-way latency in the current matrix of measured round trips, in nanoseconds. It is used for a pair
    /// that is not in the matrix, if the place of either machine is unknown.
    private var median: (hosts: Int, way: Int64)?

    init(seed: UInt64) {
        self.seed = seed
    }

    /// The one-way latency without jitter, in nanoseconds.
    mutating func way(_ one: NetworkLocation, _ other: NetworkLocation, over links: Topology.Links) -> Int64 {
        switch links.delay {
        case .geography: return geographic(one, other)
        case .matrix(let matrix): return measured(one, other, in: matrix)
        case .drawn(let range):
            let lower = range.lowerBound.wholeNanoseconds
            let width = UInt64(range.upperBound.wholeNanoseconds - lower) + 1
            return lower + Int64(pair(one, other).multipliedFullWidth(by: width).high)
        }
    }

    private func geographic(_ one: NetworkLocation, _ other: NetworkLocation) -> Int64 {
        let kilometres = one.distance(to: other) ?? Self.unknownKilometres
        let drawn = SeededGenerator.exponential(of: pair(one, other), limit: .infinity)
        let detour = min(Self.mostDetour, Self.leastDetour + Self.meanDetour * drawn)
        return one.access + other.access + Int64(kilometres * detour * Self.nanosecondsPerKilometre)
    }

    private mutating func measured(_ one: NetworkLocation, _ other: NetworkLocation, in matrix: RoundTripMatrix)
        -> Int64
    {
        if let from = one.host, let to = other.host {
            if from == to { return one.access + other.access }
            if let roundTrip = matrix.roundTrip(from: from, to: to) { return roundTrip.wholeNanoseconds / 2 }
        }
        if one.place != nil, other.place != nil { return geographic(one, other) }
        if let median, median.hosts == matrix.hosts.count { return median.way }
        let way = matrix.median.wholeNanoseconds / 2
        median = (matrix.hosts.count, way)
        return way
    }

    /// A fixed random number for a pair of machines. The order of the two machines does not matter.
    private func pair(_ one: NetworkLocation, _ other: NetworkLocation) -> UInt64 {
        SeededGenerator.mix(SeededGenerator.mix(seed ^ min(one.word, other.word)) ^ max(one.word, other.word))
    }
}
