public import Primitives

/// Which holders have been away and are back, in the order of their returns.
public struct HolderReturns: Sendable {
    /// How many returns there have been.
    public private(set) var count: UInt32 = 0
    private var last: [ShortID: UInt32] = [:]

    /// Whether the holder has returned since `count` had this value.
    public func has(_ node: ShortID, since count: UInt32) -> Bool { count != self.count && last[node] ?? 0 > count }

    mutating func note(_ node: RoutingNode, after before: RoutingNode?) {
        guard let before, before.isAway, !node.isAway else { return }
        count &+= 1
        last[node.id.short] = count
    }

    mutating func forget(_ node: NodeID) { last[node.short] = nil }
}

extension RoutingNode {
    fileprivate var isAway: Bool { !isAlive || isSilent || isPassedOver }
}
