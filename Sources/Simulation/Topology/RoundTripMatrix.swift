internal import Primitives

/// Measured round trips between hosts.
struct RoundTripMatrix: Equatable {
    struct Host: Equatable {
        let name: String
        /// Nil if the place is not known.
        var place: Place?
    }

    let hosts: [Host]
    /// The round trips in microseconds, row by row. A round trip that was not measured has the value `unknown`.
    private let micros: [Int32]

    private static let unknown: Int32 = -1
    /// The longest round trip in a matrix. No round trip on Earth takes longer.
    static let longest = Duration.seconds(60)
    /// The most hosts in a matrix.
    static let hostLimit = 2_000

    /// - Parameter roundTrips: row by row, with as many rows and columns as there are hosts. Nil stands for a round
    ///   trip that was not measured.
    init(hosts: [Host], roundTrips: [Duration?]) {
        precondition(roundTrips.count == hosts.count * hosts.count, "one round trip per pair of hosts")
        self.hosts = hosts
        micros = roundTrips.map { roundTrip in
            roundTrip.map { Int32(min($0, Self.longest).wholeNanoseconds / 1000) } ?? Self.unknown
        }
    }

    /// The round trip between two hosts. If it was not measured in this direction, returns the measurement in the other
    /// direction. Returns nil if neither direction was measured.
    func roundTrip(from: Int, to: Int) -> Duration? {
        let there = micros[from * hosts.count + to]
        let known = there == Self.unknown ? micros[to * hosts.count + from] : there
        return known == Self.unknown ? nil : .microseconds(Int64(known))
    }

    /// The median of all known round trips between different hosts, used for pairs that were not measured.
    var median: Duration {
        var known: [Int32] = []
        for row in hosts.indices {
            for column in hosts.indices where row != column && micros[row * hosts.count + column] != Self.unknown {
                known.append(micros[row * hosts.count + column])
            }
        }
        known.sort()
        return known.isEmpty ? .zero : .microseconds(Int64(known[known.count / 2]))
    }
}
