import CLinux
import Glibc
import Primitives
import Synchronization

/// Finds out who has opened a connection within this machine. A web server that adds nothing to the requests that it
/// passes on looks like a local browser otherwise.
enum LocalConnections {
    private static let webServers: Set<String> = [
        "apache2", "cache-main", "caddy", "cloudflared", "envoy", "haproxy", "httpd", "lighttpd", "nginx", "openresty",
        "socat", "squid", "traefik",
    ]

    /// Whether the connecting socket belongs to another system account, such as www-data, or to a server. The
    /// processes of other users are hidden, but the owners of their sockets are not.
    static func isWebServer(from source: Endpoint, to target: Endpoint) -> Bool {
        let (from, to) = (source.address.networkOrder, target.address.networkOrder)
        var (user, inode): (UInt32, UInt32) = (0, 0)
        guard from.count == to.count,
            clinux_find_socket(from, source.port, to, target.port, Int32(from.count), &user, &inode) != 0
        else { return false }
        // The second range has systemd's dynamic users, and nobody.
        if user != 0, user != geteuid(), (1..<1000).contains(user) || (61_184...65_534).contains(user) { return true }
        return processes.contains { PortOccupant.openFiles(of: $0).contains("socket:[\(inode)]") }
    }

    private static let lastSearch = Mutex<(found: [Int32], at: ContinuousClock.Instant)?>(nil)

    /// The processes of known web servers, and all that other machines can connect to. A search takes milliseconds, so
    /// its result is used for a second.
    private static var processes: [Int32] {
        lastSearch.withLock { last in
            if let last, .now - last.at < .seconds(1) { return last.found }
            let sockets = Set(
                ["tcp", "tcp6"].flatMap { PortOccupant.publicSockets(in: PortOccupant.lines(of: "/proc/net/" + $0)) })
            let found = PortOccupant.processes().filter {
                webServers.contains(PortOccupant.lines(of: "/proc/\($0)/comm").first ?? "")
                    || !sockets.isEmpty && PortOccupant.openFiles(of: $0).contains(where: sockets.contains)
            }
            last = (found, .now)
            return found
        }
    }
}
