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
    private var kept: Set<UInt16>
    private var listeners: [UInt16: PublicServer.ExtraListener] = [:]
    /// Why each port could not be opened at the last attempt.
    private var obstacles: [UInt16: Obstacle] = [:]

    /// Why neither port can be opened; nil if one can.
    var obstacle: Obstacle? { obstacles[80] == nil ? nil : obstacles[443] }

    func obstacle(at port: UInt16) -> Obstacle? { obstacles[port] }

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
            obstacles[port] = nil
            return true
        } catch {
            // Another caller may have opened it meanwhile.
            if listeners[port]?.isOpen == true { return true }
            obstacles[port] = SocketError.number(of: error) == EACCES ? .rights : .otherPrograms
            return false
        }
    }

    /// Opens the ports that are to stay open. Returns the reason if one of them cannot be opened.
    func openKept() async -> Obstacle? {
        for port in kept.sorted() { _ = await open(port) }
        return kept.sorted().compactMap { obstacles[$0] }.first
    }

    /// Changes the ports that stay open. Returns those that are.
    func keep(_ ports: Set<UInt16>) async -> Set<UInt16> {
        for port in exchange(&kept, with: ports).subtracting(ports) {
            await listeners.removeValue(forKey: port)?.close()
        }
        _ = await openKept()
        return ports.filter { $0 == own || listeners[$0]?.isOpen == true }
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
