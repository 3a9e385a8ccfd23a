import Membership
import NodeSettings
import Overlay
import Primitives

/// The combined answers of the members that were asked to contact this node.
struct ReachabilityReport: Equatable {
    /// The result for the URL; nil if no member tried it.
    let url: DialBackResult.Outcome?
    /// The result for each endpoint on this node's card that a member tried.
    let endpoints: [DialBackResult.EndpointResult]

    /// - Parameter own: this node's contact card, with the addresses that the members were asked to try.
    init(_ reports: [DialBackResult], about own: ContactCard) {
        url = Self.sum(of: reports.map(\.url))
        endpoints = own.endpoints.compactMap { endpoint in
            let outcomes = reports.flatMap(\.endpoints).filter { $0.endpoint == endpoint }.map(\.outcome)
            return Self.sum(of: outcomes).map { DialBackResult.EndpointResult(endpoint, $0) }
        }
    }

    /// One success outweighs all failures: members that fail may have problems of their own.
    private static func sum(of outcomes: [DialBackResult.Outcome]) -> DialBackResult.Outcome? {
        let tried = outcomes.filter { $0 != .untried && $0 != .busy }
        return tried.contains(.answered) ? .answered : tried.first
    }

    /// Whether the URL or an endpoint is known not to work.
    var isBlocked: Bool { (url ?? .answered) != .answered || closed != nil }

    /// The first endpoint at which datagrams do not arrive.
    var closed: Endpoint? { endpoints.first { $0.outcome != .answered }?.endpoint }
}

extension ReachabilityReport {
    /// Explains why others do not reach this node's URL; nil if they reach it, or if that is not known.
    func complaint(about own: AdvertisedAddressSnapshot, seenAs: IPAddress?) -> String? {
        guard let url, url != .answered else { return nil }
        let authority = NodeURL(own.url)?.authority
        let (port, inside) = (authority?.port ?? own.settings.listen.port, own.settings.listen.port)
        let hint = Self.hint(authority.map { $0.address == nil ? nil : own.elsewhere(seenAs) } ?? nil)
        let place = own.settings.whereToSet(Settings.Key.url)
        // A member that does not trust this node's certificate reports that the URL does not answer. So with HTTPS, the
        // explanation also names the certificate as a possible cause.
        let isSecure = own.url.hasPrefix("https:")
        return switch url {
        case .someoneElse:
            "TCP port \(port) leads to another server than this node (at \(own.url)\(hint)); forward it to this node "
                + "in your router or web server, or set this node's public URL \(place)."
        case .silent, .untried, .busy, .answered:
            "TCP port \(port) cannot be reached from outside"
                + (isSecure ? ", or the certificate there is not trusted or has expired" : "")
                + " (nobody answers at \(own.url)\(hint)); " + (isSecure ? "renew the certificate, " : "")
                + (port == inside ? "" : "start the web server that has this port, or ")
                + "\(Self.remedy(port, inside)), or set this node's public URL \(place)."
        }
    }

    /// Explains why datagrams do not reach this node; nil if they reach it, or if that is not known.
    func complaintAboutDatagrams(to own: AdvertisedAddressSnapshot, seenAs: IPAddress?) -> String? {
        guard let closed else { return nil }
        return "UDP port \(closed.port) cannot be reached from outside (nobody answers at "
            + "\(closed)\(Self.hint(own.elsewhere(seenAs)))); \(Self.remedy(closed.port, own.settings.listen.port)), "
            + "or set this node's public address for datagrams \(own.settings.whereToSet(Settings.Key.advertise))."
    }

    private static func hint(_ seen: IPAddress?) -> String { seen.map { ", and this node was seen at \($0)" } ?? "" }

    private static func remedy(_ port: UInt16, _ inside: UInt16) -> String {
        "open it in your firewall or router"
            + (port == inside ? "" : " and forward it to port \(inside) of this machine")
    }
}
