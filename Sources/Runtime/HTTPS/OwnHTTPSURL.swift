import Certificates
import Primitives
import Transport

/// This node's HTTPS URL. It has the same port as the node's usual URL, which is on its contact card, and a host that
/// the node's certificate covers.
final class OwnHTTPSURL: Sendable {
    private let card: OwnContactCard
    private let listen: Endpoint
    private let certificates: CertificatesInUse

    init(_ card: OwnContactCard, listeningOn listen: Endpoint, _ certificates: CertificatesInUse) {
        self.card = card
        self.listen = listen
        self.certificates = certificates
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
        guard let authority = direct, let certificate = certificates[.ownHost],
            SystemClock.wallTime < certificate.notAfter
        else { return nil }
        if certificate.subjects.contains(where: { $0.covers(authority.host) }) { return "https://\(authority)" }
        // The certificate does not cover the usual URL's host. The IP addresses in the certificate could belong to
        // other machines by now. If the certificate lists several names, some of them could also lead to other
        // machines. So the certificate is used only if it has exactly one host name.
        let names = certificate.subjects.compactMap(\.hostName)
        return names.count == 1 ? "https://\(HostAndPort(host: names[0], port: authority.port))" : nil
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
