import Primitives

/// The router's nodes. A choice refers to them by their positions, so that it copies none.
struct NodeTable: Sendable {
    /// In no particular order.
    private(set) var entries: [NodeEntry] = []
    private var positions: [NodeID: Int] = [:]

    /// Holds until a node is removed.
    func position(of id: NodeID) -> Int? { positions[id] }

    subscript(id: NodeID) -> NodeEntry? { positions[id].map { entries[$0] } }

    mutating func change(at position: Int, _ body: (inout NodeEntry) -> Void) { body(&entries[position]) }

    mutating func set(_ entry: NodeEntry) {
        if let position = positions[entry.node.id] { return entries[position] = entry }
        positions[entry.node.id] = entries.count
        entries.append(entry)
    }

    mutating func remove(_ id: NodeID) -> NodeEntry? {
        guard let position = positions.removeValue(forKey: id) else { return nil }
        entries.swapAt(position, entries.count - 1)
        if position < entries.count - 1 { positions[entries[position].node.id] = position }
        return entries.removeLast()
    }

    func compactMapValues<Value>(_ transform: (NodeEntry) -> Value?) -> [NodeID: Value] {
        positions.compactMapValues { transform(entries[$0]) }
    }
}
