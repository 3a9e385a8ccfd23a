import Primitives

/// How good a holder is for a client: v · (1 − x⁸ / 50). v rates the round trip from 0.05 (slow) to 1 (instant), and x
/// is the fraction of its allowance that the holder has spent.
enum Score {
    /// The round trip at which v is one half: v = max(smallestValue, 1 − roundTrip / (2 · slowMilliseconds)).
    static let slowMilliseconds = 400.0
    /// The lowest v: however far away a holder is, it is better than none.
    static let smallestValue = 0.05
    /// The round trip that is assumed for a node without a known place. It corresponds to about a quarter of the
    /// Earth's circumference.
    static let unplacedMilliseconds = 155.0

    /// v: the value of a round trip. A shorter round trip has a higher value.
    static func value(roundTripMilliseconds: Double) -> Double {
        max(smallestValue, 1 - 0.5 * roundTripMilliseconds / slowMilliseconds)
    }

    /// A holder that has spent its whole allowance loses this fraction of its score. An extra 16 ms of round trip costs
    /// about as much. If this constant were higher, readers would be sent to more distant holders. That is not needed,
    /// since new copies are made before a holder's allowance is spent.
    static let scarcity = 0.02

    /// The factor for a node that has spent the fraction x of its allowance. If two holders are about equally far away,
    /// and one has spent most of its allowance, the other one serves.
    static func weight(spent x: Double) -> Double {
        let square = x * x
        return 1 - scarcity * square * square * square * square
    }

    /// A status gives the remaining allowance as a power of 2^¼, rounded down: the true value is up to 2^¼ times
    /// larger. The score assumes the largest possible value, so that x is 0 for every node that has spent nothing.
    static let levelStep = 1.189_207_115_002_721

    /// x: the spent fraction of a share, 0 to 1.
    static func spent(remaining: ByteCount, of share: ByteCount) -> Double {
        guard share > .zero else { return 1 }
        return min(1, max(0, 1 - levelStep * remaining.fraction(of: share)))
    }
}
