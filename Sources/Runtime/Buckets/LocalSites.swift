import Dispatch
import Foundation
import Primitives
import Storage
import Synchronization
import Transport

/// Web servers give more to a client with a loopback address, and Apache also to one with the server's own address. So a
/// site on this machine is asked from an address that is neither.
final class LocalSites: Sendable {
    private typealias Way = (to: IPAddress, from: IPAddress)

    private static let lifetime = Duration.seconds(60)
    /// Beyond this many hosts, all are forgotten.
    private static let hostLimit = 1000
    private static let loopback = IPAddress.v4(0x7F00_0001)
    /// For a machine with no other address. It keeps only rules for 127.0.0.1 from applying.
    private static let otherLoopback = IPAddress.v4(0x7F4D_0001)

    private let known = Mutex<[String: (ways: Task<[Way], Never>, at: ContinuousClock.Instant)]>([:])

    /// The forms in which to try a request, until one reaches a server.
    func asStranger(_ request: HTTPClientRequest) async -> [HTTPClientRequest] {
        guard request.localAddress == nil, let host = URL(string: request.url)?.host() else { return [request] }
        let ways = await known.withLock { known in
            if let last = known[host], .now - last.at < Self.lifetime { return last.ways }
            let ways = Task {
                await DispatchQueue.global().perform {
                    Self.ways(
                        to: AdvertisedAddresses.all(of: host) ?? [], own: AdvertisedAddresses.interfaceAddresses())
                }
            }
            if known.count >= Self.hostLimit { known = [:] }
            known[host] = (ways, .now)
            return ways
        }.value
        guard !ways.isEmpty else { return [request] }
        return ways.map { way in
            var request = request
            (request.address, request.localAddress) = (way.to, way.from)
            return request
        }
    }

    /// Empty if the host is another machine.
    private static func ways(to addresses: [IPAddress], own: [IPAddress]) -> [Way] {
        let local = addresses.filter { $0.isLoopback || own.contains($0) }
        let best = local.compactMap { to in own.first { $0 != to && $0.isIPv4 == to.isIPv4 }.map { Way(to, $0) } }
        // Most servers listen on all addresses.
        let byLoopback =
            local.contains { !$0.isLoopback || !$0.isIPv4 }
            ? [Way(loopback, own.first(where: \.isIPv4) ?? otherLoopback)] : []
        let rest = local.filter { to in !best.contains { $0.to == to } }.sorted { $0.isIPv4 && !$1.isIPv4 }
        return best + byLoopback + rest.map { Way($0, $0.isIPv4 ? otherLoopback : $0) }
    }
}
