import Edge
import Membership
import Primitives
import Routing
import Synchronization
import Transport

/// Checks the URLs that members announce besides those on their cards, so that readers can be redirected there.
final class MemberURLs: Sendable {
    private struct Check {
        let isAnswered: Bool
        let at: WallTime
    }

    /// How long a result stays valid. A check costs about 5 kB. Rare checks are enough, since certificates are renewed long
    /// before they expire.
    private static let lifetime = Duration.seconds(3600)
    /// Once there are results for this many members, the old ones are removed.
    private static let tidyingSize = 1_024

    private let client: PeerClient
    private let routing: Edge.RoutingTable
    private let checks = Mutex<[NodeID: [String: Check]]>([:])

    init(client: PeerClient, routing: Edge.RoutingTable) { (self.client, self.routing) = (client, routing) }

    /// Gives the router those at which the member answers, over HTTPS with a valid certificate.
    /// - Parameter known: results that replace the earlier ones.
    func follow(secure: String?, further: [String], of card: ContactCard, known: [String: Bool] = [:]) async {
        let now = SystemClock.wallTime
        var results = checks.withLock { $0[card.nodeID] ?? [:] }.filter { url, check in
            // The readers with https may depend on that one URL, so its failure is not kept.
            (url == secure ? check.isAnswered : further.contains(url)) && check.at <= now
                && now - check.at < Self.lifetime
        }
        results.merge(known.mapValues { Check(isAnswered: $0, at: now) }) { $1 }
        await withTaskGroup(of: (String, Bool).self) { [client] group in
            for url in Set([secure].compactMap(\.self) + further) where results[url] == nil {
                group.addTask { (url, await client.answers(card, at: url)) }
            }
            for await (url, isAnswered) in group {
                results[url] = Check(isAnswered: isAnswered, at: now)
                if url == secure, isAnswered { routing.apply(.secureURL(card.nodeID, url)) }
            }
        }
        routing.apply(.furtherURLs(card.nodeID, further.filter { results[$0]?.isAnswered == true }))
        routing.apply(.secureURL(card.nodeID, secure.flatMap { results[$0]?.isAnswered == true ? $0 : nil }))
        checks.withLock { checks in
            if checks.count >= Self.tidyingSize {
                checks = checks.filter { $0.value.values.contains { now - $0.at < Self.lifetime } }
            }
            checks[card.nodeID] = results.isEmpty ? nil : results
        }
    }
}
