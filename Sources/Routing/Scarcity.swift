import Primitives

/// What a holder's bytes are worth, as time. They are free at a holder whose allowance will last, and dear at one that is running
/// low. See Sources/Design/Fairness.md#lending.
struct Scarcity {
    /// From 0 to 1.
    private let price: Double

    static let none = Scarcity(price: 0)
    /// A holder needs room for so many downloads besides, since it may have to copy a file of the same size.
    private static let downloadsAhead = 4.0
    /// Other nodes' periods may end later than this node's.
    private static let leastPartLeft = 0.25

    private init(price: Double) { self.price = price }

    /// - Parameter spare: what is left of the holder's share, less what its own readers will need.
    init(spare: ByteCount, of share: ByteCount, size: Double, partOfPeriodLeft: Double) {
        let enough = max(1, Double(share.bytes) * max(Self.leastPartLeft, partOfPeriodLeft))
        let left = Double(spare.bytes) * NodeEntry.statusStep - Self.downloadsAhead * size
        let lack = 1 - min(1, max(0, left / enough))
        price = lack * lack * lack
    }

    /// Added to the time of the download.
    /// - Parameter idle: that time on the holder's idle line.
    func seconds(ifIdle idle: Double) -> Double { price * (1 + 2 * idle) }

    /// Added to the round trip.
    var milliseconds: Double { price * 16 }

    /// Whether a reader who combines several holders should do without this one.
    func isLow(beside other: Scarcity) -> Bool { price > other.price + 0.25 }
}
