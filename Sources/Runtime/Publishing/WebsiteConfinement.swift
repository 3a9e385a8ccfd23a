import NodeSettings
import Primitives
import Transport

/// Where an address that was entered on the website may lead: only to what the website's visitors can reach themselves.
/// See Sources/Design/Publishing.md#addresses-in-forms.
struct WebsiteConfinement {
    private static let webPorts: [UInt16] = [80, 443]

    /// Those of this machine's interfaces, and those at which others reach it.
    let own: [IPAddress]
    /// The address in the node's URL. If it is private, the visitors are in that network, or on this machine, already.
    var site: IPAddress?

    func permits(_ target: Endpoint) -> Bool {
        guard site?.isLoopback != true else { return true }
        guard !target.address.isPrivate || site?.isPrivate == true && target.address.isOfUse else { return false }
        // A firewall does not stop what the machine sends to itself.
        return !own.contains(target.address) || Self.webPorts.contains(target.port)
    }
}

extension PeerClient {
    /// A client for addresses that were entered on the website. It follows the machine's addresses as they change.
    /// - Parameter isPublicOnly: whether a private URL of the node makes no difference.
    func confined(at card: OwnContactCard, isPublicOnly: Bool = false) -> PeerClient {
        var client = self
        client.confinement = { target in
            let host = NodeURL(card.url)?.authority
            let site = host?.host.lowercased() == "localhost" ? .v4(0x7F00_0001) : host?.address
            return WebsiteConfinement(
                own: AdvertisedAddresses.interfaceAddresses() + card.endpoints.map(\.address)
                    + [site].compactMap(\.self),
                site: isPublicOnly || card.isProvisional ? nil : site
            ).permits(target)
        }
        return client
    }
}
