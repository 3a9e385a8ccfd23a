import Glibc

/// Finds out who has opened a connection within this machine. A web server that adds nothing to the requests that it
/// passes on looks like a local browser otherwise.
enum LocalConnections {
    private static let webServers: Set<String> = [
        "apache2", "cache-main", "caddy", "cloudflared", "envoy", "haproxy", "httpd", "lighttpd", "nginx", "openresty",
        "socat", "squid", "traefik",
    ]

    /// Whether the connecting socket belongs to another system account, such as www-data, or to a known web server. The
    /// processes of other users are hidden, but the owners of their sockets are not.
    static func isWebServer(from source: Int, to target: Int) -> Bool {
        let table = ["tcp", "tcp6"].flatMap { PortOccupant.lines(of: "/proc/self/net/" + $0) }
        let (from, to) = (ending(for: source), ending(for: target))
        let rows = table.lazy.filter { strstr($0, from) != nil }.map { $0.split(separator: " ") }
        guard let row = rows.first(where: { $0.count > 9 && $0[1].hasSuffix(from) && $0[2].hasSuffix(to) }),
            let user = uid_t(row[7])
        else { return false }
        // The second range has systemd's dynamic users, and nobody.
        if user != 0, user != geteuid(), (1..<1000).contains(user) || (61_184...65_534).contains(user) { return true }
        return PortOccupant.processes().contains {
            webServers.contains(PortOccupant.lines(of: "/proc/\($0)/comm").first ?? "")
                && PortOccupant.openFiles(of: $0).contains("socket:[\(row[9])]")
        }
    }

    private static func ending(for port: Int) -> String {
        ":" + String(0x10000 + port, radix: 16, uppercase: true).dropFirst()
    }
}
