import CLinux
import Foundation
public import Operations
import Primitives
import Storage

/// Keeps a node's public port open between two of its processes, so that readers wait in the port's backlog. The process
/// that holds the listening socket offers it in the data directory, and the node takes it from there when it starts.
public struct PortHandover: Sendable {
    private let port: Int32
    private let offer: UnixSocket
    private let path: String

    /// If no node has started by then, readers had better be refused.
    private static let offerMilliseconds: Int32 = 10_000

    /// Takes over the descriptor. Nil if it cannot be offered; it is closed then.
    /// - Parameter user: the node's, if this process may have another one.
    init?(_ port: Int32, in data: String, for user: uid_t? = nil) {
        let path = Self.path(in: data)
        unlink(path)
        guard let offer = UnixSocket(), fchmod(offer.descriptor, 0o600) == 0, offer.bind(to: path),
            user.map({ lchown(path, $0, .max) }) ?? 0 == 0, listen(offer.descriptor, 1) == 0
        else {
            close(port)
            return nil
        }
        (self.port, self.offer, self.path) = (port, offer, path)
    }

    /// Holds the port of a running node that would close it at a restart, as all before version 0.6.0 do. Nil for later
    /// ones, and if this process lacks the right.
    public static func holdPort(of node: StatusView, in data: String) -> PortHandover? {
        var (process, user) = (pid_t(), uid_t())
        guard node.software.compare("0.6.0", options: .numeric) == .orderedAscending,
            let console = UnixSocket(), console.connect(to: data + "/" + AdminAPI.socketName),
            withExtendedLifetime(console, { clinux_peer(console.descriptor, &process, &user) }),
            let number = Endpoint(node.listen).flatMap({ PortOccupant.descriptor(listeningOn: $0.port, in: process) }),
            case let port = clinux_copy_descriptor(process, number), port >= 0
        else { return nil }
        return PortHandover(port, in: data, for: user)
    }

    /// Returns when a node has taken the port, or the time is over. Call it once.
    public func complete() async {
        await DispatchQueue.global().perform {
            let isAsked = Self.hasNews(offer, within: Self.offerMilliseconds)
            let node = isAsked ? UnixSocket(descriptor: accept(offer.descriptor, nil, nil)) : nil
            if let node { clinux_send_descriptor(node.descriptor, port) }
            unlink(path)
            withExtendedLifetime(node) { _ = close(port) }
        }
    }

    /// The listening socket that another process offers, if there is one. That process has closed its own by then, so that
    /// a node with another address can use the same port.
    static func take(in data: String) -> Int32? {
        guard let holder = UnixSocket(), holder.connect(to: path(in: data)) else { return nil }
        defer { withExtendedLifetime(holder) {} }
        guard hasNews(holder, within: 2000), case let port = clinux_receive_descriptor(holder.descriptor), port >= 0
        else { return nil }
        _ = hasNews(holder, within: 2000)
        return port
    }

    private static func hasNews(_ socket: UnixSocket, within milliseconds: Int32) -> Bool {
        var event = pollfd(fd: socket.descriptor, events: Int16(POLLIN), revents: 0)
        return poll(&event, 1, milliseconds) == 1
    }

    /// The name is as long as that of the commands' socket, so the path fits too.
    private static func path(in data: String) -> String { data + "/port.sock" }
}
