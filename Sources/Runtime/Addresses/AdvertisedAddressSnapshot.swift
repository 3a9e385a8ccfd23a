import NodeSettings
import Primitives

/// The addresses that this node tells others to use. They are compared with the addresses at which others see this
/// node.
struct AdvertisedAddressSnapshot: Sendable {
    let url: String
    let endpoints: [Endpoint]
    let settings: Settings
    /// The machine's addresses. The system can choose any of them as the source address, so others can see this node at
    /// any of them.
    var interfaces = AdvertisedAddresses.interfaceAddresses()

    /// The advertised addresses, without host names.
    var addresses: [Endpoint] {
        guard let authority = NodeURL(url)?.authority, let address = authority.address else { return endpoints }
        let inURL = Endpoint(address: address, port: authority.port)
        return endpoints.contains(inURL) ? endpoints : endpoints + [inURL]
    }

    /// The first advertised address that is private; nil if there is none, or if the settings allow private addresses.
    var unusable: IPAddress? { settings.isPrivate ? nil : addresses.lazy.map(\.address).first(where: \.isPrivate) }

    /// Returns `seenAs`, the address at which others saw this node, if it suggests that the advertised addresses are
    /// wrong. Returns nil if `seenAs` is unusable for others, is advertised, or is one of the machine's own addresses.
    func elsewhere(_ seenAs: IPAddress?) -> IPAddress? {
        guard let seenAs, seenAs.isOfUse, settings.isPrivate || !seenAs.isPrivate else { return nil }
        let named = addresses.map(\.address)
        // Only addresses of the same family are compared: a node that advertises only IPv4 may still be seen at an IPv6
        // address.
        guard named.contains(where: { $0.isIPv4 == seenAs.isIPv4 }) else { return nil }
        return named.contains(seenAs) || interfaces.contains(seenAs) ? nil : seenAs
    }

    /// A sentence for the operator if the advertised address may be wrong.
    func advice(on seenAs: IPAddress?) -> String? {
        guard let seen = elsewhere(seenAs),
            let named = addresses.first(where: { $0.address.isIPv4 == seen.isIPv4 })?.address
        else { return nil }
        let url = "http://\(Endpoint(address: seen, port: settings.listen.port))"
        return "Others see this node at \(seen), but it tells them to use \(named); if that is wrong, "
            + settings.change(of: Settings.Key.url, to: url) + "."
    }
}

extension IPAddress {
    /// Whether other machines could connect to this address: it is not unspecified, loopback, link-local, multicast or
    /// reserved.
    var isOfUse: Bool {
        guard !isLoopback, !isLinkLocal else { return false }
        return switch self {
        case .v4(let word): word >> 24 != 0 && word >> 29 != 7
        case .v6(let high, _): high != 0 && high >> 56 != 0xFF
        }
    }
}
