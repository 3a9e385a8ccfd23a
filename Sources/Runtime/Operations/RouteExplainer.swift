import Edge
import Geography
import NodeSettings
import Operations
import Primitives
import Routing
import Serving

/// Asks the public server what it would do for a reader.
struct RouteExplainer: RouteOperations {
    let routing: Edge.RoutingTable
    let peers: PeerRequestService
    let server: PublicServer
    let locator: AddressLocator
    let secureAddress: OwnURLs
    let mirrors: MirrorDesk

    func why(_ file: FileID, at name: StableName?, from address: IPAddress) async throws -> Explanation {
        if routing.file(file) == nil { _ = await peers.resolve(file) }
        var links: [MirrorLink] = []
        if let known = routing.file(file), let read = await mirrors.read(for: MirrorWish(for: known)) {
            links = mirrors.links(for: read)
        }
        // If this node has a certificate, the links that it prints begin with https. So the decision is explained for a
        // reader who uses HTTPS.
        return server.explain(
            file, at: name?.name, to: address, isSecure: secureAddress.url != nil,
            port: NodeURL(secureAddress.url ?? "")?.authority.port == 443 ? .standard : .ofOwnURL, mirrors: links)
    }

    func place(of address: IPAddress) async -> Place? { locator.place(of: address) }
}
