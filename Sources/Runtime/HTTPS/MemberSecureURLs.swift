import Membership
import Primitives
import Synchronization
import Transport

/// Checks whether members answer over HTTPS with a valid certificate, so that readers who use HTTPS can be redirected
/// to them.
final class MemberSecureURLs: Sendable {
    private struct Check {
        let url: String
        let at: WallTime
    }

    /// How long the result of a check stays valid. A check costs about 5 kB. Rare checks are enough, since certificates
    /// are renewed long before they expire.
    private static let lifetime = Duration.seconds(3600)
    /// Once there are this many results, the old ones are removed.
    private static let tidyingSize = 1_024

    private let client: PeerClient
    private let checks = Mutex<[NodeID: Check]>([:])

    init(client: PeerClient) {
        self.client = client
    }

    /// Returns `claimed` if the member answers at that URL, otherwise nil.
    /// - Parameter claimed: the URL at which the member says that it answers over HTTPS.
    func checked(_ claimed: String?, of card: ContactCard) async -> String? {
        let now = SystemClock.wallTime
        guard let claimed else {
            checks.withLock { $0[card.nodeID] = nil }
            return nil
        }
        let isRecent = checks.withLock { checks in
            checks[card.nodeID].map { $0.url == claimed && $0.at <= now && now - $0.at < Self.lifetime } ?? false
        }
        if isRecent { return claimed }
        let isAnswered = await client.answers(card, at: claimed)
        checks.withLock { checks in
            if checks.count >= Self.tidyingSize { checks = checks.filter { now - $0.value.at < Self.lifetime } }
            checks[card.nodeID] = isAnswered ? Check(url: claimed, at: now) : nil
        }
        return isAnswered ? claimed : nil
    }
}
