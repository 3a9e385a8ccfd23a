public import Primitives

/// A plain web server that has the requested file at the requested path, and suits the reader.
public struct RoutingMirror: Equatable, Sendable {
    public let id: NodeID
    /// If not, it is being checked.
    public var isChecked: Bool
    /// Whether it is kept for when the share runs low.
    public let isReserve: Bool

    public init(_ id: NodeID, isChecked: Bool, isReserve: Bool) {
        (self.id, self.isChecked, self.isReserve) = (id, isChecked, isReserve)
    }
}
