import Primitives

/// How likely a reader is to get a file from a holder. See Sources/Design/Routing.md#reach.
public enum Reach: Comparable, Sendable {
    /// The holder needs no more of the reader than the link did.
    case sure
    /// Most readers get there.
    case doubtful
    /// It is only better than a refusal.
    case unlikely
}

/// The readers that a node cannot serve at any of its URLs.
public enum ReaderGap: String, Codable, CaseIterable, Sendable {
    case https, standardPorts, ipv4, ipv6
}

/// A URL of a node, with what it needs of a reader.
struct Entrance: Sendable {
    let url: String
    let isSecure: Bool
    /// 80 or 443, which even strict firewalls allow.
    let hasStandardPort: Bool
    let families: AddressFamilies

    /// - Parameter named: the families to assume if the host is a name.
    init(_ url: String, named: AddressFamilies) {
        self.url = url
        isSecure = url.utf8.starts(with: "https:".utf8)
        let authority = url.drop { $0 != "/" }.dropFirst(2).prefix { $0 != "/" }
        let isBracketed = authority.first == "["
        let host = authority.prefix { $0 != (isBracketed ? "]" : ":") }
        hasStandardPort = ["", ":80", ":443"].contains(authority.dropFirst(host.count + (isBracketed ? 1 : 0)))
        families = isBracketed ? .v6 : IPAddress(String(host)) != nil ? .v4 : named
    }

    /// Nearly all readers with IPv6 have IPv4 too. One who comes with IPv4 has probably nothing else.
    func reach(for family: AddressFamilies, needsStandardPort: Bool) -> Reach {
        guard !families.isDisjoint(with: family) else { return families.contains(.v4) ? .doubtful : .unlikely }
        return needsStandardPort && !hasStandardPort ? .doubtful : .sure
    }
}

extension RoutingQuery {
    func accepts(_ entrance: Entrance) -> Bool { entrance.isSecure == isSecure || entrance.isSecure && !keepsScheme }
}

extension [Entrance] {
    var hasHTTPS: Bool { contains { $0.isSecure } }

    /// The surest one, and among equals the first. Nil if the reader would follow a redirect to none.
    func best(for query: borrowing RoutingQuery, needsStandardPort: Bool) -> (index: Int, reach: Reach)? {
        var best: (index: Int, reach: Reach)?
        for index in indices where query.accepts(self[index]) {
            let reach = self[index].reach(for: query.family, needsStandardPort: needsStandardPort)
            if best.map({ reach < $0.reach }) ?? true { best = (index, reach) }
        }
        return best
    }

    var gaps: [ReaderGap] {
        let usual = filter { $0.isSecure == hasHTTPS }
        return ReaderGap.allCases.filter { gap in
            switch gap {
            case .https: !hasHTTPS
            case .standardPorts: !usual.contains(where: \.hasStandardPort)
            case .ipv4: !usual.contains { $0.families.contains(.v4) }
            case .ipv6: !usual.contains { $0.families.contains(.v6) }
            }
        }
    }
}
