import Edge
import Glibc
import Primitives
import Transport

/// Opens ports 80 and 443 for the public server, in addition to its own port. Certificate authorities contact this node
/// at these ports, and so do readers who follow links with the network's name.
actor ExtraPorts {
    /// The reason why a port cannot be opened.
    enum Obstacle {
        case rights, otherPrograms
    }

    private let server: PublicServer
    private let own: UInt16
    /// The ports that stay open. The others are open only while a certificate authority checks this node.
    private let kept: Set<UInt16>
    private var listeners: [UInt16: PublicServer.ExtraListener] = [:]
    /// Why the last attempt to open a port failed; nil if it succeeded.
    private(set) var obstacle: Obstacle?

    init(_ server: PublicServer, beside own: UInt16, keeping kept: Set<UInt16>) {
        self.server = server
        self.own = own
        self.kept = kept
    }

    /// Returns false if the port is in use, or if this process lacks permission.
    func open(_ port: UInt16) async -> Bool {
        if port == own || listeners[port]?.isOpen == true { return true }
        do {
            listeners[port] = try await server.listen(alsoOn: port)
            obstacle = nil
            return true
        } catch {
            obstacle = SocketError.number(of: error) == EACCES ? .rights : .otherPrograms
            return false
        }
    }

    /// Opens the ports that are to stay open. Returns the reason if one of them cannot be opened.
    func openKept() async -> Obstacle? {
        var obstacles: [Obstacle] = []
        for port in kept.sorted() where !(await open(port)) { if let obstacle { obstacles.append(obstacle) } }
        return obstacles.first
    }

    /// Closes the ports that were opened for a check.
    func closeOthers() async {
        for port in listeners.keys where !kept.contains(port) { await listeners.removeValue(forKey: port)?.close() }
    }

    func closeAll() async {
        for listener in listeners.values { await listener.close() }
        listeners = [:]
    }
}

extension Endpoint {
    /// The endpoint at which programs on this machine reach a server that listens at this endpoint.
    var onThisMachine: Endpoint {
        [.v4(0), .v6(high: 0, low: 0)].contains(address) ? Endpoint(address: .v4(0x7F00_0001), port: port) : self
    }
}
