public import Primitives

/// The content of a map: nodes, the places of clients, and the transfers between them.
public struct WorldMap: Sendable {
    public var nodes: [Node]
    public var regions: [Region] = []
    /// The transfers to clients, the largest first.
    public var flows: [Flow] = []
    /// The most flows that are kept.
    public static let flowLimit = 120

    public init(nodes: [Node] = []) { self.nodes = nodes }

    /// A node is drawn as a ring for its share, around a disc for the bytes that it has sent.
    public struct Node: Sendable {
        public var name: String
        public var place: Place
        public var share: ByteCount
        public var spent: ByteCount
        public var isUp: Bool
        /// The text of the node's tooltip, after its name; nil for the two byte counts.
        public var note: String?

        public init(name: String, place: Place, share: ByteCount, spent: ByteCount, isUp: Bool, note: String? = nil) {
            self.name = name
            self.place = place
            self.share = share
            self.spent = spent
            self.isUp = isUp
            self.note = note
        }
    }

    public struct Region: Sendable {
        public var place: Place
        public var received: ByteCount

        public init(place: Place, received: ByteCount) {
            self.place = place
            self.received = received
        }
    }

    /// `region` and `node` are positions in `regions` and `nodes`.
    public struct Flow: Sendable {
        public var region: Int
        public var node: Int
        public var size: ByteCount

        public init(region: Int, node: Int, size: ByteCount) {
            self.region = region
            self.node = node
            self.size = size
        }
    }
}
