import Edge
import Geography
import Operations
import Primitives
import Routing
import Transport

/// Asks the public server's router what it would do for a reader.
struct RouteExplainer: RouteOperations {
    let routing: Edge.RoutingTable
    let peers: PeerRequestService
    let server: PublicServer
    let locator: AddressLocator
    let secureAddress: OwnURLs
    let allowance: LockedAllowance
    let clock: SystemClock
    let mirrors: MirrorDesk

    func why(_ file: FileID, from address: IPAddress) async throws -> Decision {
        if routing.file(file) == nil { _ = await peers.resolve(file) }
        // If this node has a certificate, the links that it prints begin with https. So the decision is explained for a
        // reader who uses HTTPS.
        var query = RoutingQuery(
            file: file, client: locator.place(of: address), family: AddressFamilies(address),
            isSecure: secureAddress.url != nil, ownRemaining: allowance.remaining)
        query.port = NodeURL(secureAddress.url ?? "")?.authority.port == 443 ? .standard : .ofOwnURL
        if let known = routing.file(file), known.length <= query.ownRemaining, server.hasHadItsPart(known) {
            query.ownRemaining = .zero
        }
        if let known = routing.file(file), let read = await mirrors.read(for: MirrorWish(for: known)) {
            query.mirrors = mirrors.links(for: read).map(\.forRouter)
        }
        return routing.explain(query, at: clock.now)
    }

    func refusal(of file: FileID, to address: IPAddress) async -> WallTime? {
        server.refusal(of: file, to: address).map { SystemClock.wallTime + $0 }
    }

    func place(of address: IPAddress) async -> Place? { locator.place(of: address) }
}
