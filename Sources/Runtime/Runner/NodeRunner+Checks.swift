import Catalogue
import Certificates
import Edge
import NodeSettings
import Operations
import Overlay
import Routing
import ServiceLifecycle
import Storage
import Transport
import Workers

/// Builds the services that work in the background.
extension NodeRunner {
    func machineChecks(_ network: Network) -> [any Service] {
        [
            ProxySetupCheck(
                httpClient: network.httpClient, advertised: advertised, mark: ownRequestToken, alerts: alerts,
                worker: repeatableChecks.proxy),
            AddressWatch(
                settings: settings, locator: locator, card: card, statementVerifier: statementVerifier,
                cardUpdater: cardUpdater, alerts: alerts, logger: logger),
            network.bill,
            LocationDatabaseReloader(locator: locator, card: card, settings: settings, alerts: alerts),
            FileIntegrityScan(
                fileStore: fileStore, folder: folder, writeQueue: writeQueue, own: identity.nodeID
            ) { [inbox] file in await inbox.ask { $0.catalogue.pieces(of: file)?.isFull ?? false } ?? false },
            MachineCheck(
                settings: network.liveSettings, card: card, secureAddress: secureAddress,
                currentNetwork: currentNetwork, server: network.server,
                files: folder, alerts: alerts),
        ]
    }

    func memberChecks(_ network: Network) throws -> [any Service] {
        [
            ReachabilityCheck(
                inbox: inbox, client: network.client, statementVerifier: statementVerifier, node: identity.nodeID,
                currentNetwork: currentNetwork, advertised: advertised, alerts: alerts,
                worker: repeatableChecks.reachability,
                selfRequest: LocalProxyCheck(
                    httpClient: network.httpClient, node: identity.nodeID, advertised: advertised, mark: ownRequestToken
                ), clock: clock),
            DuplicateIdentityDetector(
                inbox: inbox, client: network.client, statementVerifier: statementVerifier, cardUpdater: cardUpdater,
                node: identity.nodeID, allowance: allowance, alerts: alerts, clock: clock,
                pulse: settings.pulse ?? DuplicateIdentityDetector.usualPulse),
            ExpiredMemberBans(
                inbox: inbox, identity: identity, currentNetwork: currentNetwork, writeQueue: writeQueue,
                saved: CertificateTerms(try database.setting(.certificateTerms)),
                interval: settings.pulse ?? ExpiredMemberBans.usualInterval, logger: logger),
            network.budgets,
        ]
    }

    func httpsServices(_ network: Network) -> [any Service] {
        let ports = network.reach.ports
        let updates = CertificateUpdates(
            settings: settings, card: card, certificates: certificates, secureAddress: secureAddress,
            networkName: network.networkName,
            requests: CertificateRequests(
                settings: settings,
                folder: CertificateFolder(path: data.certificatesPath) { [alerts] in
                    alerts.raise(.certificate, "\($0)")
                }, client: network.client, ports: ports, certificates: serverCertificates,
                networkName: network.networkName, logger: logger), alerts: alerts, logger: logger,
            publish: { [identity, routing] url in routing.apply(.secureURL(identity.nodeID, url)) },
            checkNetworkName: { [repeatableChecks] in repeatableChecks.networkName.wake() })
        let nameCheck = network.networkName.map {
            NetworkNameService(
                name: $0, client: network.client, inbox: inbox, card: card, settings: settings, ports: ports,
                mark: ownRequestToken, alerts: alerts, worker: repeatableChecks.networkName, allowance: allowance)
        }
        return [updates] + (nameCheck.map { [$0] } ?? [])
    }
}
