internal import Primitives

/// Where a node or a client is on the network.
struct NetworkLocation: Equatable, Sendable {
    /// Identifies the machine within a simulation.
    let word: UInt64
    let place: Place?
    /// The machine's row in the matrix of measured round trips; nil if the machine has no row.
    let host: Int?
    /// The latency of the machine's access line in each direction, in nanoseconds.
    let access: Int64
    /// The place as a point on the unit sphere.
    private let x: Double
    private let y: Double
    private let z: Double

    init(word: UInt64, place: Place?, host: Int? = nil, access: Duration) {
        self.word = word
        self.place = place
        self.host = host
        self.access = access.wholeNanoseconds
        let radians = Double.pi / 18_000
        let latitude = Double(place?.latitude ?? 0) * radians
        let longitude = Double(place?.longitude ?? 0) * radians
        x = DeterministicMath.cos(latitude) * DeterministicMath.cos(longitude)
        y = DeterministicMath.cos(latitude) * DeterministicMath.sin(longitude)
        z = DeterministicMath.sin(latitude)
    }

    /// The distance along the great circle in kilometres; nil if a place is unknown.
    func distance(to other: NetworkLocation) -> Double? {
        guard place != nil, other.place != nil else { return nil }
        let (dx, dy, dz) = (x - other.x, y - other.y, z - other.z)
        let chord = (dx * dx + dy * dy + dz * dz).squareRoot()
        return 2 * Place.earthRadius * DeterministicMath.asin(min(1, chord / 2))
    }

    /// The kind of access line: that of a server in a data centre, or of a client at home. Its latency is a fixed
    /// minimum plus a random part.
    enum Line {
        case server
        case home

        /// Draws the one-way latency. The numbers are guesses: a rented server is within a millisecond or two of an
        /// Internet exchange. Home lines take 10 to 20 ms for a round trip, and some take far more.
        func draw(using generator: inout SeededGenerator) -> Duration {
            let (floor, mean) = self == .server ? (0.3, 0.7) : (4.0, 4.0)
            return .nanoseconds(Int64((floor + mean * generator.exponential(limit: 6)) * 1_000_000))
        }
    }
}

extension SeededGenerator {
    /// Uniformly distributed from 0 to below 1.
    mutating func unit() -> Double { Double(next() >> 11) * 0x1p-53 }

    /// Exponentially distributed with mean 1, and never above `limit`.
    mutating func exponential(limit: Double) -> Double { Self.exponential(of: next(), limit: limit) }

    static func exponential(of word: UInt64, limit: Double) -> Double {
        min(limit, -DeterministicMath.log(Double((word >> 11) + 1) * 0x1p-53))
    }
}
