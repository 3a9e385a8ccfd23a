import Certificates
import NodeSettings
import Primitives
import Synchronization
import Workers

/// This node's URLs besides the usual one on its contact card: with HTTPS, on the ports 80 and 443, and with IPv6.
final class OwnURLs: Sendable {
    struct Ways: Equatable {
        /// Those of 80 and 443 on which the node listens for readers.
        var ports: Set<UInt16> = []
        /// False if these are open only for the network's name.
        var linksUsePorts = false
        /// Set if the usual URL has the machine's IPv4 address.
        var ipv6: IPAddress?
        /// The URLs that members do not reach.
        var blocked: Set<String> = []
    }

    let ways = Mutex(Ways())
    private let card: OwnContactCard
    private let listen: Endpoint
    private let certificates: CertificatesInUse

    init(_ card: OwnContactCard, listeningOn listen: Endpoint, _ certificates: CertificatesInUse) {
        self.card = card
        self.listen = listen
        self.certificates = certificates
    }

    /// Looks at the machine's addresses again. Nothing is added to an address that the operator has chosen.
    @discardableResult
    func findIPv6(_ settings: Settings) -> IPAddress? {
        let isWanted = settings.advertise == nil && !listen.address.isIPv4 && direct?.address?.isIPv4 == true
        let usable = isWanted ? NetworkInterfaces().lastingIPv6.filter { settings.isPrivate || !$0.isPrivate } : []
        return ways.withLock { ways in
            ways.ipv6 = usable.first { $0 == ways.ipv6 } ?? usable.first
            return ways.ipv6
        }
    }

    /// The host and port of the usual URL. Nil if they lead to a web server or router in front of this node, which
    /// might not let TLS connections through.
    var direct: HostAndPort? {
        guard let authority = NodeURL(card.url)?.authority, !card.url.hasPrefix("https:"),
            authority.port == listen.port, !listen.address.isLoopback || authority.address?.isLoopback == true
        else { return nil }
        return authority
    }

    /// `"https://potluck.example.org:8080"`; nil if there is no valid certificate. If a proxy in front of this node has
    /// the certificate, the usual URL already begins with `https`.
    var url: String? {
        let usual = card.url
        guard !usual.hasPrefix("https:") else { return usual }
        guard let host = certifiedHost else { return nil }
        let (urls, ways) = (urls("https", at: host), ways.withLock(\.self))
        return urls.first { ways.linksUsePorts && !ways.blocked.contains($0) } ?? urls.last
    }

    /// All but the usual URL and `url`. Members try each before they use it.
    var further: [String] {
        guard let direct else { return [] }
        let (ipv6, secure) = (ways.withLock(\.ipv6).map { "\($0)" }, certifiedHost)
        let isCertified = certificates[.ownHost]?.subjects.contains { $0.description == ipv6 } == true
        let plain = [direct.host, ipv6].compactMap(\.self).flatMap { urls("http", at: $0) }
        let encrypted = [secure, secure != nil && isCertified ? ipv6 : nil].compactMap(\.self).flatMap {
            urls("https", at: $0)
        }
        let known = [card.url, url]
        return (plain + encrypted).filter { !known.contains($0) }
    }

    /// The one with a standard port comes first.
    private func urls(_ scheme: String, at host: String) -> [String] {
        let standard: UInt16 = scheme == "https" ? 443 : 80
        let own = "\(scheme)://\(HostAndPort(host: host, port: listen.port))"
        guard standard != listen.port, ways.withLock(\.ports).contains(standard),
            let url = NodeURL("\(scheme)://\(HostAndPort(host: host, port: standard))")
        else { return [own] }
        return [url.description, own]
    }

    private var certifiedHost: String? {
        guard let authority = direct, let certificate = certificates[.ownHost],
            SystemClock.wallTime < certificate.notAfter
        else { return nil }
        if certificate.subjects.contains(where: { $0.covers(authority.host) }) { return authority.host }
        // The certificate does not cover the usual URL's host. The IP addresses in the certificate could belong to
        // other machines by now. If the certificate lists several names, some of them could also lead to other
        // machines. So the certificate is used only if it has exactly one host name.
        let names = certificate.subjects.compactMap(\.hostName)
        return names.count == 1 ? names[0] : nil
    }
}

extension CertificateSubject {
    /// Nil for an address, and for a name such as `*.example.org`.
    fileprivate var hostName: String? {
        if case .name(let name) = self, !name.hasPrefix("*") { name } else { nil }
    }

    /// Whether a certificate with this subject is valid for the host.
    func covers(_ host: String) -> Bool {
        let name = description
        return name == host || name.hasPrefix("*.") && host.drop { $0 != "." } == name.dropFirst()
    }
}
