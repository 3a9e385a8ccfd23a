import Geography
import Logging
import Membership
import NodeSettings
import Operations
import Primitives
import ServiceLifecycle
import Transport
import Workers

/// Sends members a new contact card when the addresses of this machine or of its host name change. Addresses change
/// when a provider or router assigns new ones. If the node was started without a network connection or a name server,
/// its addresses become known only while it runs. New location data can change its place.
struct AddressWatch: Service {
    let settings: Settings
    let locator: AddressLocator
    let card: OwnContactCard
    let statementVerifier: StatementVerifier
    let cardUpdater: ContactCardUpdater
    let alerts: ActiveAlerts
    let logger: Logger

    /// The pause between two checks.
    static let pause = Duration.seconds(30)
    /// The pause between checks while the addresses are unknown or have just changed. New addresses are announced only
    /// if they are still the same after this pause.
    static let shortPause = Duration.seconds(5)

    func run() async throws {
        await cancelWhenGracefulShutdown {
            var last: AdvertisedAddresses?
            await Worker().run(after: card.isProvisional ? Self.shortPause : Self.pause) { await look(&last) }
        }
    }

    /// Checks the addresses once.
    /// - Returns: how long to wait before the next check.
    private func look(_ last: inout AdvertisedAddresses?) async -> Duration {
        let isProvisional = card.isProvisional
        let before = statementVerifier.card(of: card.identity.nodeID)
        let found = await AdvertisedAddresses.onOtherThread { [settings] in
            try? AdvertisedAddresses(settings, joinsAtStart: true, last: before)
        }
        guard let found = found ?? nil, found.waitingReason == nil, isUsable(found) else {
            last = nil
            return isProvisional ? Self.shortPause : Self.pause
        }
        let own = statementVerifier.card(of: card.identity.nodeID)
        let place = settings.location ?? locator.place(of: found)
        guard isProvisional || own?.url != found.url || own?.endpoints != found.endpoints || card.place != place else {
            last = nil
            return Self.pause
        }
        guard isProvisional || found == last else {
            last = found
            return Self.shortPause
        }
        card.move(to: found, in: place)
        // If this fails, members keep the old card, and the next check tries again.
        guard await cardUpdater.renew() != nil else { return Self.shortPause }
        alerts.clear(.address)
        logger.notice(
            "This node's address or place has changed; the members are told.",
            metadata: [
                "url": "\(found.url)", "datagrams": "\(found.endpoints.map(\.description).joined(separator: " "))",
            ])
        return Self.pause
    }

    /// A private address does not replace a public one: while a cable is unplugged, the machine may have only a private
    /// address for a short time.
    private func isUsable(_ found: AdvertisedAddresses) -> Bool {
        settings.isPrivate || !found.endpoints.contains(where: \.address.isPrivate)
            || card.endpoints.contains(where: \.address.isPrivate)
    }
}
