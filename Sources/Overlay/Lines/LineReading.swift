public import Primitives

/// What a node has observed on its own line during a fraction of a second.
public struct LineReading: Equatable, Sendable {
    /// How fast the receivers have acknowledged bytes.
    public var rate: BitRate
    public var load: LineLoad
    public var ownLoad: LineLoad

    public static let idle = LineReading(rate: .zero, load: .idle, ownLoad: .idle)
    /// The time between two readings while the node sends files.
    public static let interval = Duration.milliseconds(500)

    public init(rate: BitRate, load: LineLoad, ownLoad: LineLoad) {
        self.rate = rate
        self.load = load
        self.ownLoad = ownLoad
    }
}
