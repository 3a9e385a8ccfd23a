public import Primitives
public import Torrent

/// What the public server needs from the rest of the node for torrents, Metalink and checksums.
public protocol TorrentSource: Sendable {
    /// The setting `torrents`.
    var isOn: Bool { get }
    /// A torrent that this node seeds. Called on the event loop.
    func info(withHash hash: [UInt8]) -> TorrentInfo?
    /// Hashes this node's copy if necessary; nil if there is none, or if that takes longer than a reader waits.
    func info(of torrent: TorrentName) async -> TorrentInfo?
    /// This node's answer to a member.
    func status(of torrent: TorrentName) async -> SeedingStatus
    /// Those of the nodes that answer, in the same order. Asking makes them seed the torrent.
    func holders(of torrent: TorrentName, among nodes: [NodeID]) async -> [TorrentHolder]
    /// The SHA-256 of a file according to its publisher.
    func digest(of file: FileID) async -> Bytes32?
}

public struct TorrentHolder: Sendable {
    let node: NodeID
    let url: String
    let addresses: [IPAddress]
    public let status: SeedingStatus

    public init(node: NodeID, url: String, addresses: [IPAddress], status: SeedingStatus) {
        self.node = node
        self.url = url
        self.addresses = addresses
        self.status = status
    }

    /// One address, since a client would otherwise connect twice.
    func seed(for client: IPAddress) -> Endpoint? {
        guard status.isOn, let port = status.port else { return nil }
        let alike = addresses.first { $0.networkOrder.count == client.networkOrder.count }
        return (alike ?? addresses.first).map { Endpoint(address: $0, port: port) }
    }
}
