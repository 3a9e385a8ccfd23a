import Foundation
import NodeSettings
import Primitives
import Transport

/// Explains to the operator why the node cannot listen, accept connections, or send datagrams.
struct SocketErrorAdvice {
    let settings: Settings
    /// Whether the node is started to join a network.
    var joinsAtStart = false
    /// Finds the process that uses a port. The default finds nothing. A real search goes through all processes, so it
    /// is used only while the node starts.
    var holder: (UInt16) -> PortOccupant? = { _ in nil }

    /// Explains why the node cannot listen at an endpoint. Usually another program uses the port, or the port needs a
    /// privilege.
    func closed(_ endpoint: Endpoint, _ error: any Error) -> String {
        closed(endpoint, number: SocketError.number(of: error), "\(error)")
    }

    /// - Parameter number: the system's error number, if there is one.
    func closed(_ endpoint: Endpoint, number: Int32?, _ reason: String) -> String {
        switch number {
        case EADDRINUSE:
            taken(endpoint, by: holder(endpoint.port))
        case EACCES, EPERM:
            "Only administrators may listen on \(endpoint), as on all ports below 1024; use another port: \(otherPort)."
        case EADDRNOTAVAIL:
            "This machine does not have the address \(endpoint.address); use one that it has, or all of them: "
                + "\(everywhere)."
        case let number? where Self.isShortage(number):
            Self.shortage(number)
        default:
            "The node cannot listen on \(endpoint) (\(reason)); use another address, or all of them: \(everywhere)."
        }
    }

    private func taken(_ endpoint: Endpoint, by holder: PortOccupant?) -> String {
        let remedy = "or use another port: \(otherPort)."
        if let holder, let data = holder.data {
            let ending = "`kill \(holder.process)`"
            return isSameNode(data)
                ? "This node runs already, with the data in \(data), and must not run twice; stop it first: \(ending)."
                : "The node of \(data) listens on \(endpoint) already; stop it (\(ending)), \(remedy)"
        }
        guard let holder else {
            return "Another program, or an earlier run of this node, listens on \(endpoint) already; stop it, \(remedy)"
        }
        return "“\(holder.program)” (process \(holder.process)) listens on \(endpoint) already; stop it, \(remedy)"
    }

    /// Whether the process with this data directory has this node's identity. The directory's lock normally prevents
    /// this. But the directory may have been replaced while the process ran, or one node's directory may be a copy of
    /// the other's.
    private func isSameNode(_ data: String) -> Bool {
        let keys = [data, settings.data].map { FileManager.default.contents(atPath: $0 + "/identity.key") }
        return data == settings.data || keys[0] != nil && keys[0] == keys[1]
    }

    private var otherPort: String {
        let usual = Settings.listenDefault.port
        let port = settings.listen.port == usual ? 9090 : usual
        return listening(on: Endpoint(address: settings.listen.address, port: port))
    }

    private var everywhere: String {
        let address = settings.listen.address.isIPv4 ? IPAddress.v4(0) : .v6(high: 0, low: 0)
        return listening(on: Endpoint(address: address, port: settings.listen.port))
    }

    private func listening(on endpoint: Endpoint) -> String {
        settings.change(of: Settings.Key.listen, to: "\(endpoint)", joinsAtStart: joinsAtStart)
    }

    /// Whether listening may succeed a little later: while a machine starts, its addresses appear one by one.
    static func isTemporary(_ error: any Error) -> Bool { SocketError.number(of: error) == EADDRNOTAVAIL }

    /// Says that the machine does not yet have the address on which the node should listen.
    var absent: String {
        "This machine does not have the address \(settings.listen.address) yet, and the node waits for it; to listen "
            + "on all addresses that it has, \(everywhere)."
    }

    /// Explains why datagrams cannot be sent, or why the UDP socket cannot be opened again. The node recovers by
    /// itself.
    func silent(_ outage: DatagramOutage) -> String {
        switch outage {
        case .unbound(let endpoint, let error):
            return "No datagrams are sent or received: \(closed(endpoint, error))"
        case .unsendable(let number, let endpoint):
            let reason = String(cString: strerror(number))
            switch number {
            case EPERM:
                return
                    "A firewall on this machine lets no datagrams out (\(reason)); allow UDP from port "
                    + "\(endpoint.port)."
            case EINVAL, EADDRNOTAVAIL:
                return
                    "This machine has lost the address \(endpoint.address) that the node listens on (\(reason)); "
                    + "restore it, or listen on all addresses that the machine has: \(everywhere)."
            default:
                return
                    "This machine cannot reach other members (\(reason)); check its network connection. The node "
                    + "recovers by itself."
            }
        }
    }

    /// Says which resource ran out when a connection could not be accepted.
    /// - Parameters:
    ///   - number: the system's error number.
    ///   - descriptors: how many descriptors this process may have open.
    static func shortage(_ number: Int32, descriptors: Int = Int(getdtablesize())) -> String {
        switch number {
        case EMFILE:
            "The node has reached its limit of \(descriptors) open files and connections; raise the limit (ulimit -n, "
                + "LimitNOFILE=)."
        case ENFILE:
            "The programs on this machine have reached the system's limit of open files; end one that has many open, "
                + "or raise the limit (sysctl fs.file-max)."
        default:
            "This machine has no memory left for another connection; end a program that uses much of it, or add memory."
        }
    }

    private static func isShortage(_ number: Int32) -> Bool {
        [EMFILE, ENFILE, ENOBUFS, ENOMEM].contains(number)
    }
}
