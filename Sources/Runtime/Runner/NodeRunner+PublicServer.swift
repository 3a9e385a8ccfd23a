import Allowance
import Catalogue
import Edge
import Foundation
import Geography
import Logging
import NodeSettings
import Operations
import Overlay
import Routing
import Storage
import Transport
import Workers

/// Starts the server that readers and other nodes reach.
extension NodeRunner {
    func server(
        _ peerRequests: PeerRequestService, _ client: PeerClient, _ buckets: BucketService, _ indexes: IndexReceiver,
        _ support: SupportDesk, _ mirrors: MirrorDesk, _ checker: LinkChecker, _ readers: ReaderLimits
    ) async throws
        -> PublicServer
    {
        var limits = EdgeSettings()
        limits.trustedProxies =
            settings.trustedProxies.isEmpty
            ? TrustedProxies(assumedBeside: AdvertisedAddresses.interfaceAddresses())
            : TrustedProxies(settings.trustedProxies)
        limits.countsPacketOverhead = true
        limits.rate = settings.rate
        limits.idleLimit = TestTimeout.idleConnection.value ?? limits.idleLimit
        limits.fit(descriptors: Int(getdtablesize()))
        limits.fit(memory: UsableMemory(setting: settings.memory).size)
        var services = EdgeServices(
            own: identity.nodeID, routing: routing, allowance: allowance,
            files: AllLocalFiles(folder: folder, supported: supportedCopies), backend: peerRequests,
            statementVerifier: statementVerifier,
            verifier: RequestVerifier(
                own: identity.nodeID, statementVerifier: statementVerifier, run: RunID(startedAt: SystemClock.wallTime),
                isPartner: support.isPartner),
            via: { [currentNetwork] in currentNetwork.via },
            place: { [locator] in locator.place(of: $0) }, now: { [clock] in clock.now },
            wallTime: { SystemClock.wallTime },
            untilPeriodEnds: { [owner = self.limits] in
                let now = SystemClock.wallTime
                return owner.period(containing: now).retryAdvice(at: now)
            },
            url: { [card] in card.url },
            frontPage: { [settings, identity, currentNetwork] in
                FrontPage(
                    name: settings.name, node: identity.nodeID, network: currentNetwork.membership.founder,
                    version: PotluckVersion.version)
            },
            shortage: { [alerts] number in
                // Nil means that connections are accepted again. The same alert is raised when files cannot be opened,
                // so it is cleared only if it was not raised recently.
                guard let number else { return alerts.clear(.descriptors, after: PeriodicTasks.quiet) }
                alerts.raise(.descriptors, SocketErrorAdvice.shortage(number))
            },
            listenerFailed: { [alerts, settings] error in
                guard let error else { return alerts.clear(.door) }
                alerts.raise(.door, SocketErrorAdvice(settings: settings).closed(settings.listen, error))
            },
            unreadable: { [fileStore, routing, identity] file, error in
                guard !support.copies.hasBytes(of: file) else {
                    // The publisher offers a damaged copy again.
                    if (error as? any FileOpenError)?.lacksDescriptors != true {
                        Task { await support.copies.drop { $0.file == file } }
                    }
                    return
                }
                fileStore.reportUnreadable(file, error, isOwn: routing.file(file)?.publisher == identity.nodeID)
            },
            reportProxies: { [alerts] in alerts.raise($0) },
            untilAffordable: { [owner = self.limits, allowance, alerts] size in
                owner.pause(
                    until: size, allowance.usage, at: SystemClock.wallTime,
                    isClockDoubted: alerts.current.contains { $0.kind == .clock })
            },
            verification: CachingPieceVerifier(
                manifest: { [fileStore, copies = supportedCopies] file in
                    guard copies.hasBytes(of: file) else { return try fileStore.manifestIfStored(file) }
                    if let manifest = copies.manifest(of: file) { return manifest }
                    // The copy may have been dropped just now.
                    guard !copies.hasBytes(of: file) else { throw DamagedPiece(0) }
                    return nil
                }))
        services.operatorDetails = { [live = self.limits] in live.current.operatorDetails }
        services.website = website
        services.ownersReserve = OwnersReserve(addresses: try database.setting(decoding: .ownersAddresses) ?? []) {
            [writeQueue] addresses in
            Task { try? await writeQueue.perform { try $0.set(encoding: addresses, for: .ownersAddresses) } }
        }
        services.paths = library
        services.downloads = website
        services.budgets = budgets
        services.buckets = buckets
        services.indexes = indexes
        services.applications = peerRequests.applications
        services.support = support
        services.mirrors = mirrors
        services.wholeAudits = WholeAudits(inbox: inbox, client: client, card: card, allowance: allowance)
        services.moves = peerRequests.moves
        services.torrents = TorrentService(
            isOn: settings.torrents,
            library: TorrentLibrary(
                at: data.torrentsPath, open: buckets.open(forTorrent:), manifest: fileStore.manifest),
            routing: routing, inbox: inbox, client: client, allowance: allowance, card: card
        ) { [secureAddress] in secureAddress.direct?.port }
        services.otherNames = { [postedFileNames] in postedFileNames.names(of: $0) }
        services.wasJustSuspended = { [suspensions, clock] in suspensions.look(at: clock.now) }
        services.isWebServer = LocalConnections.isWebServer
        if let path = settings.accessLog {
            let accessLog = AccessLog(at: path, alerts: alerts)
            services.accessLog = { accessLog.write($0) }
        }
        services.ownRequestToken = ownRequestToken
        services.certificates = serverCertificates
        services.networkNameAnswers = settings.networkName.map { [identity] in
            NetworkNameAnswers(name: $0, own: identity.nodeID)
        }
        services.isBehindHTTPS = { [card] in card.url.hasPrefix("https:") }
        services.readers = readers
        services.blocks = try HeldBlocks(readers, own: identity.nodeID, in: database, writeQueue)
        services.linkChecks = checker
        services.furtherURLs = { [secureAddress] in secureAddress.further }
        services.secureURL = { [secureAddress] in secureAddress.url }
        return try await listening {
            try await PublicServer.start(
                on: settings.listen, inheriting: replacement.takeInheritedPort(), group: EventLoops.shared,
                services: services, settings: limits)
        }
    }

    /// Opens a socket. Retries as long as the machine lacks the address to listen on, since some addresses appear only
    /// after the node has started. A node that is started to join a network fails at once, since its operator is
    /// waiting.
    func listening<Socket>(_ open: () async throws -> Socket) async throws -> Socket {
        let alert = SocketErrorAdvice(settings: settings, joinsAtStart: goal != nil, holder: PortOccupant.find)
        var isTold = false
        while true {
            do {
                return try await open()
            } catch {
                guard goal == nil, SocketErrorAdvice.isTemporary(error) else {
                    throw SettingsError(sentence: alert.closed(settings.listen, error))
                }
            }
            if !isTold { logger.warning("\(alert.absent)") }
            isTold = true
            try await Task.sleep(for: Self.listenRetryPause)
        }
    }

    private static let listenRetryPause = Duration.seconds(1)
}
