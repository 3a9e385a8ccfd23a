internal import Primitives

/// Estimates the round trips between a file's readers and its holders, and how much another copy would shorten them.
/// Assumes that each reader is served by the nearest holder that still has enough allowance.
struct ReaderDistances: Sendable {
    private struct Readers {
        let point: NetworkCoordinate
        /// How many bytes these readers are expected to download.
        let bytes: Double
        /// The mean round trip to the holders that serve these readers, in milliseconds.
        var roundTrip: Double
    }

    struct Holder: Sendable {
        let place: Place?
        /// How many bytes this holder can still send.
        let remaining: Double
    }

    private var readers: [Readers]
    let expected: Double

    /// The round trip assumed for readers that no holder can serve, in milliseconds. It is longer than any real round
    /// trip.
    private static let unserved = 400.0
    /// The round trip assumed to a holder whose place is unknown, in milliseconds.
    private static let unplaced = 155.0

    /// - Parameter expected: the bytes that readers are expected to download, by region.
    init(_ expected: [(region: ReaderRegion, bytes: Double)], from holders: [Holder]) {
        var left = holders.map(\.remaining)
        let points = holders.map { $0.place.map { NetworkCoordinate($0) } }
        self.expected = expected.reduce(0) { $0 + $1.bytes }
        readers = expected.compactMap { part in
            guard let place = part.region.place, part.bytes > 0 else { return nil }
            let point = NetworkCoordinate(place)
            let delays = points.map { $0.map { point.milliseconds(to: $0) } ?? Self.unplaced }
            var (wanted, sum) = (part.bytes, 0.0)
            for index in delays.indices.sorted(by: { (delays[$0], $0) < (delays[$1], $1) }) where wanted > 0 {
                let bytes = min(wanted, left[index])
                left[index] -= bytes
                wanted -= bytes
                sum += bytes * delays[index]
            }
            return Readers(point: point, bytes: part.bytes, roundTrip: (sum + wanted * Self.unserved) / part.bytes)
        }
    }

    /// How much a copy at this place would shorten the mean round trip of all readers, in milliseconds. `remaining` is
    /// how many bytes the copy's holder could send.
    func saving(at place: Place?, remaining: Double) -> Double {
        guard expected > 0 else { return 0 }
        let point = place.map { NetworkCoordinate($0) }
        let savings = readers.compactMap { readers -> (each: Double, bytes: Double)? in
            let delay = point.map { readers.point.milliseconds(to: $0) } ?? Self.unplaced
            return delay < readers.roundTrip ? (readers.roundTrip - delay, readers.bytes) : nil
        }
        var (left, sum) = (remaining, 0.0)
        for saving in savings.sorted(by: { $0.each > $1.each }) where left > 0 {
            let bytes = min(left, saving.bytes)
            left -= bytes
            sum += bytes * saving.each
        }
        return sum / expected
    }
}
