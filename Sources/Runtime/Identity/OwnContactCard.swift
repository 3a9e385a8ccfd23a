import Membership
import NodeSettings
import Overlay
import Primitives
import Storage
import Synchronization
import Transport
import Workers

/// The contents of this node's own contact card.
final class OwnContactCard: Sendable {
    let identity: Identity
    let name: String
    private let limits: SendingLimits
    /// Where others reach the node. This changes if the machine gets another address while the node runs.
    private let state: Mutex<(addresses: AdvertisedAddresses, place: Place?)>

    init(identity: Identity, name: String, limits: SendingLimits, at addresses: AdvertisedAddresses, in place: Place?) {
        self.identity = identity
        self.name = name
        self.limits = limits
        state = Mutex((addresses, place))
    }

    var endpoints: [Endpoint] { state.withLock(\.addresses.endpoints) }
    var url: String { state.withLock(\.addresses.url) }
    var place: Place? { state.withLock(\.place) }
    var monthlyShare: ByteCount { limits.current.offer.share.monthly(every: limits.current.offer.period) }

    /// True until the node knows its current addresses. Until then, the card has the last known addresses, or
    /// placeholders.
    var isProvisional: Bool { state.withLock { $0.addresses.waitingReason != nil } }

    /// Cards that are signed from now on have these addresses.
    func move(to addresses: AdvertisedAddresses, in place: Place?) {
        state.withLock { $0 = (addresses, place) }
    }

    /// A signed card for a network, with a higher version than `membership.cardVersion`.
    func signed(for membership: NetworkMembership, at now: WallTime) throws(WireError) -> Verified<ContactCard> {
        let (addresses, place) = state.withLock(\.self)
        let offer = limits.current.offer
        let card = ContactCard(
            nodeID: identity.nodeID, agreementKey: identity.agreementKey, network: membership.founder,
            version: max(membership.cardVersion + 1, UInt64(max(0, now.milliseconds))), name: name,
            endpoints: addresses.endpoints, url: addresses.url, place: place, share: offer.share,
            period: offer.period, certificate: membership.certificate)
        try card.checkLimits()
        return identity.sign(card)
    }
}

/// Replaces this node's card while it runs.
struct ContactCardUpdater: Sendable {
    let inbox: Inbox
    let writeQueue: DurableWriteQueue
    let currentNetwork: CurrentNetwork
    let card: OwnContactCard

    /// Signs a new card and saves its version before members can see the card. Otherwise, after a restart, the node
    /// could mistake its own card for the card of another process with the same identity.
    /// - Returns: the card; nil if its version could not be saved, or the node has joined another network meanwhile.
    func renew(above version: UInt64 = 0) async -> ContactCard? {
        let membership = currentNetwork.membership
        var raised = membership
        raised.cardVersion = max(raised.cardVersion, version)
        guard let own = try? card.signed(for: raised, at: SystemClock.wallTime) else { return nil }
        raised.cardVersion = own.value.version
        guard (try? await writeQueue.perform { [raised] in try $0.write(raised) }) != nil,
            currentNetwork.raise(cardVersion: own.value.version, in: membership.founder)
        else { return nil }
        inbox.post(.renewed(own))
        return own.value
    }
}
