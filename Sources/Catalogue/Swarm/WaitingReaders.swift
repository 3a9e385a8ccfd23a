public import Primitives

/// The readers who wait for pieces of copies that are still filling. See Sources/Design/Copies.md#filling-copies.
public struct WaitingReaders<Piece: Equatable & Sendable>: Sendable {
    /// The missing pieces that they wait for, the earliest request first.
    public private(set) var pieces: [Piece] = []
    private var until: Instant?

    /// Beyond this many pieces, the earliest request is forgotten.
    private static var limit: Int { 64 }
    /// A player asks again within this time.
    private static var memory: Duration { .seconds(10) }

    public init() {}

    public func areHere(at now: Instant) -> Bool { until.map { now < $0 } ?? false }

    public mutating func wait(for piece: Piece, at now: Instant) {
        until = now + Self.memory
        if !pieces.contains(piece) { pieces = pieces.suffix(Self.limit - 1) + [piece] }
    }

    public mutating func release(where isOver: (Piece) -> Bool) { pieces.removeAll(where: isOver) }
}
