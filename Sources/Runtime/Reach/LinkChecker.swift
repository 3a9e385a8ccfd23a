import Edge
import Membership
import Overlay
import Primitives
import Synchronization
import Transport
import Workers

/// Tries a member's URLs when it asks for that, as a reader would. It takes only the URLs that the member announces in a proof
/// of the URL on its card.
final class LinkChecker: LinkCheckBackend {
    /// For one member, and for all together.
    private static let rates = (
        one: TokenRate(burst: 20, every: .seconds(120)), all: TokenRate(burst: 60, every: .seconds(60))
    )

    /// A site has each of its large files checked once, which costs little.
    private static let siteRate = TokenRate(burst: 300, every: .seconds(10))

    let urls: MemberURLs
    private let client: PeerClient
    private let verifier: StatementVerifier
    private let clock = SystemClock()
    private let siteChecks = Mutex(TokenBucket())
    private let buckets = Mutex((members: [NodeID: TokenBucket](), all: TokenBucket()))

    init(_ urls: MemberURLs, client: PeerClient, verifier: StatementVerifier) {
        (self.urls, self.client, self.verifier) = (urls, client, verifier)
    }

    func perform(_ check: LinkCheck, for member: NodeID) async throws(HTTPError) -> LinkCheck.Answer {
        let card = try card(of: member, isAdmitted: admit(member, at: clock.now))
        let (outcome, secure, further, _) = await client.proveWithURLs(card)
        let all = Set([card.url, secure ?? card.url] + further)
        let trials = await withTaskGroup(of: LinkCheck.Trial?.self) { group in
            for url in all {
                for isIPv6 in [false, true] {
                    group.addTask { await self.trial(check, of: card, at: url, isIPv6: isIPv6, after: outcome) }
                }
            }
            return await group.reduce(into: [LinkCheck.Trial]()) { if let trial = $1 { $0.append(trial) } }
        }
        if outcome == .answered { await urls.follow(secure: secure, further: further, of: card, after: trials) }
        return LinkCheck.Answer(trials.isEmpty ? [LinkCheck.Trial(at: card.url, isIPv6: false, outcome)] : trials)
    }

    /// The link has to lead to an address at which the member's own URL answers.
    func perform(_ check: SiteCheck, for member: NodeID) async throws(HTTPError) -> SiteCheck.Answer {
        let card = try card(of: member, isAdmitted: siteChecks.withLock { $0.spend(Self.siteRate, at: clock.now) })
        let site = check.link.prefixMatch(of: #/https?://[A-Za-z0-9.:\[\]-]+(?=/)/#).map { String($0.0) }
        let (addresses, own) = await (MemberURLs.addresses(of: site ?? ""), MemberURLs.addresses(of: card.url))
        guard let address = addresses.first(where: { own.contains($0) && urls.canTry($0) }),
            await client.perform(LinkCheck(of: nil), of: card, at: card.url, address: address).outcome == .answered
        else { throw HTTPError(.forbidden, "This node checks only a site that has the address of your node.") }
        return await client.perform(check, at: address)
    }

    private func card(of member: NodeID, isAdmitted: @autoclosure () -> Bool) throws(HTTPError) -> ContactCard {
        guard let card = verifier.card(of: member), isAdmitted() else {
            throw HTTPError(.tooManyRequests, "This node has made enough checks for now; ask another one.")
        }
        return card
    }

    private func admit(_ member: NodeID, at now: Instant) -> Bool {
        buckets.withLock { buckets in
            buckets.members = buckets.members.filter { !$0.value.isFull(at: now) }
            return buckets.members[member, default: TokenBucket()].spend(Self.rates.one, at: now)
                && buckets.all.spend(Self.rates.all, at: now)
        }
    }

    /// Nil if the host has no address of this family.
    /// - Parameter first: the outcome at the URL on the card.
    private func trial(
        _ check: LinkCheck, of card: ContactCard, at url: String, isIPv6: Bool, after first: DialBackResult.Outcome
    ) async -> LinkCheck.Trial? {
        let addresses = await MemberURLs.addresses(of: url)
        guard let address = addresses.first(where: { $0.isIPv4 != isIPv6 }) else { return nil }
        guard urls.canTry(address) else { return LinkCheck.Trial(at: url, isIPv6: isIPv6, .untried) }
        guard first == .answered || addresses.count > 1 else { return LinkCheck.Trial(at: url, isIPv6: isIPv6, first) }
        return await client.perform(check, of: card, at: url, address: address)
    }
}
