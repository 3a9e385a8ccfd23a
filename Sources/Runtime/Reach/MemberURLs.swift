import Edge
import Membership
import NodeSettings
import Overlay
import Primitives
import Routing
import Synchronization
import Transport
import Workers

/// Checks the URLs that members announce besides those on their cards, so that readers can be redirected there.
final class MemberURLs: Sendable {
    private struct Way: Hashable {
        let url: String
        /// Nil for any family.
        var isIPv6: Bool?
    }

    private struct Check {
        let isAnswered: Bool
        let at: WallTime
    }

    /// How long a result stays valid. A check costs about 5 kB. Rare checks are enough, since certificates are renewed long
    /// before they expire.
    private static let lifetime = Duration.seconds(3600)
    private static let shortestLifetime = Duration.seconds(5)
    /// Once there are results for this many members, the old ones are removed.
    private static let tidyingSize = 1_024

    private let client: PeerClient
    private let routing: Edge.RoutingTable
    private let inbox: Inbox
    private let isPrivate: Bool
    private let checks = Mutex<[NodeID: [Way: Check]]>([:])

    init(client: PeerClient, routing: Edge.RoutingTable, inbox: Inbox, isPrivate: Bool) {
        (self.client, self.routing, self.inbox, self.isPrivate) = (client, routing, inbox, isPrivate)
    }

    /// Checks all again, because readers are missing there.
    func doubt(_ card: ContactCard) async {
        let now = SystemClock.wallTime
        guard checks.withLock({ $0[card.nodeID]?.values.contains { now - $0.at > Self.shortestLifetime } }) == true,
            case (.answered, let secure, let further, _) = await client.proveWithURLs(card)
        else { return }
        checks.withLock { $0[card.nodeID] = nil }
        await follow(secure: secure, further: further, of: card)
    }

    /// Gives the router those at which the member answers, over HTTPS with a valid certificate.
    /// - Parameter trials: results that replace the earlier ones.
    func follow(secure: String?, further: [String], of card: ContactCard, after trials: [LinkCheck.Trial] = []) async {
        let (now, main) = (SystemClock.wallTime, secure ?? card.url)
        let families = Self.isNamedWithBothFamilies(main, card) ? [false, true].map { Way(url: main, isIPv6: $0) } : []
        let ways = Set(([secure].compactMap(\.self) + further).map { Way(url: $0) } + families)
        var results = checks.withLock { $0[card.nodeID] ?? [:] }.filter { way, check in
            // The readers with https may depend on that one URL, so its failure is not kept.
            ways.contains(way) && (check.isAnswered || way != Way(url: main)) && check.at <= now
                && now - check.at < Self.lifetime
        }
        for way in ways {
            let tried = trials.filter {
                $0.url == way.url && $0.isIPv6 == way.isIPv6 ?? $0.isIPv6 && ![.untried, .busy].contains($0.outcome)
            }
            if !tried.isEmpty { results[way] = Check(isAnswered: tried.contains { $0.outcome == .answered }, at: now) }
        }
        await withTaskGroup(of: (Way, Bool).self) { group in
            for way in ways where results[way] == nil { group.addTask { (way, await self.answers(card, at: way)) } }
            for await (way, isAnswered) in group {
                results[way] = Check(isAnswered: isAnswered, at: now)
                if way.url == secure, way.isIPv6 == nil, isAnswered { routing.apply(.secureURL(card.nodeID, secure)) }
            }
        }
        func works(_ url: String) -> Bool { results[Way(url: url)]?.isAnswered == true }
        let silent = families.filter { results[$0]?.isAnswered == false }
        routing.apply(.silentFamily(card.nodeID, silent.count != 1 ? [] : silent[0].isIPv6 == true ? .v6 : .v4))
        // From now on, no readers will go missing there, so the member would never find out.
        if silent.count == 1, trials.isEmpty, results[silent[0]]?.at == now {
            inbox.post(.line(.familySilent(at: card.nodeID)))
        }
        routing.apply(.furtherURLs(card.nodeID, further.filter(works)))
        routing.apply(.secureURL(card.nodeID, secure.flatMap { works($0) ? $0 : nil }))
        checks.withLock { checks in
            if checks.count >= Self.tidyingSize {
                checks = checks.filter { $0.value.values.contains { now - $0.at < Self.lifetime } }
            }
            checks[card.nodeID] = results.isEmpty ? nil : results
        }
    }

    private static func isNamedWithBothFamilies(_ url: String, _ card: ContactCard) -> Bool {
        NodeURL(url)?.authority.address == nil && Set(card.endpoints.map(\.address.isIPv4)).count == 2
    }

    /// A family that this node cannot try is taken to work.
    private func answers(_ card: ContactCard, at way: Way) async -> Bool {
        guard let isIPv6 = way.isIPv6 else { return await client.answers(card, at: way.url) }
        guard let address = await Self.addresses(of: way.url).first(where: { $0.isIPv4 != isIPv6 }), canTry(address)
        else { return true }
        let outcome = await client.perform(LinkCheck(of: nil), of: card, at: way.url, address: address).outcome
        return ![.silent, .someoneElse].contains(outcome)
    }

    static func addresses(of url: String) async -> [IPAddress] {
        guard let host = NodeURL(url)?.authority.host else { return [] }
        return await AdvertisedAddresses.onOtherThread(within: 3) { AdvertisedAddresses.all(of: host) ?? [] } ?? []
    }

    func canTry(_ address: IPAddress) -> Bool {
        let hasFamily = AdvertisedAddresses.interfaceAddresses().contains {
            address.isIPv4 ? $0.isIPv4 : !$0.isIPv4 && (isPrivate || !$0.isPrivate)
        }
        return (hasFamily || address.isLoopback) && (isPrivate || !address.isPrivate)
    }
}
