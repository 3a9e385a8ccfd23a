import Certificates
import Foundation
import Logging
import NodeSettings
import Operations
import Primitives
import ServiceLifecycle
import Workers

/// Keeps the public server's certificates valid. If the operator provides a certificate, this service reads it again
/// when its file changes. Otherwise, the service obtains a certificate from an authority and renews it in time. The
/// certificate for the network's name comes from an authority, unless the operator's certificate covers that name.
///
/// A host that the node has had before keeps its certificate while it leads here, since earlier links have it.
///
/// If there is a problem, the present certificates stay in use, and `node status` explains the problem.
struct CertificateUpdates: Service {
    let settings: Settings
    let card: OwnContactCard
    let certificates: CertificatesInUse
    let secureAddress: OwnURLs
    let networkName: NetworkName?
    let requests: CertificateRequests
    let alerts: ActiveAlerts
    let logger: Logger
    /// Called with the URL at which this node now answers over HTTPS.
    let publish: @Sendable (String?) -> Void
    /// Called when there is a new certificate for the network's name.
    let checkNetworkName: @Sendable () async -> Void

    /// How often the operator's files and the node's address are checked for changes.
    private static let interval = Duration.seconds(10)

    /// The most earlier hosts that keep their certificates, and how often the node checks that they lead here.
    private static let earlierHosts = (limit: 8, checkedEvery: Duration.seconds(3600))

    func run() async throws {
        await cancelWhenGracefulShutdown {
            // The operator's own certificate is read first. If it also covers the network's name, no certificate for
            // that name is requested.
            var read = ReadFiles()
            await readFiles(&read)
            async let own: Void = followFiles(after: read)
            async let issued: Void = renew()
            _ = await (own, issued)
            // This service must not end by itself, since the node would then stop.
            await Worker().run { .seconds(86_400) }
        }
    }

    // MARK: The operator's own certificate

    /// The contents of the certificate and key files in use; empty if the files are unusable.
    private struct ReadFiles {
        var texts: [String] = []
        var end = WallTime(milliseconds: 0)
    }

    private func followFiles(after read: ReadFiles) async {
        var read = read
        guard settings.tls != nil else { return }
        await Worker().run(after: Self.interval) {
            await readFiles(&read)
            return Self.interval
        }
    }

    private func readFiles(_ read: inout ReadFiles) async {
        guard let files = settings.tls else { return }
        let texts = [files.certificate, files.key].map { try? String(contentsOfFile: $0, encoding: .utf8) }
        guard let chain = texts[0], let key = texts[1] else {
            let missing = texts[0] == nil ? files.certificate : files.key
            alerts.raise(.certificate, "\(missing) cannot be read, so \(consequence); check its owner and path.")
            read = ReadFiles()
            return
        }
        guard read.texts != [chain, key] || read.end <= SystemClock.wallTime else { return }
        do {
            let certificate = try IssuedCertificate(chain: chain, key: key)
            try await use(certificate, for: .ownHost)
            read = ReadFiles(texts: [chain, key], end: certificate.notAfter)
        } catch {
            read = ReadFiles()
            alerts.raise(.certificate, "\(files.certificate) cannot be used, so \(consequence): \(error)")
        }
    }

    /// Says how a problem with the files affects readers.
    private var consequence: String {
        secureAddress.url == nil ? "links with https do not work" : "the last certificate stays in use"
    }

    private func use(_ certificate: IssuedCertificate, for purpose: CertificatesInUse.Purpose) async throws {
        try certificates.use(certificate, for: purpose)
        switch purpose {
        case .ownHost: publish(secureAddress.url)
        case .networkName:
            // The last check of the network's name predates the new certificate, so its result is out of date.
            networkName?.report = nil
            await checkNetworkName()
        case .earlier: return alerts.clear(purpose.alert)
        }
        let hosts = certificate.subjects.map(\.description)
        if certificate.notAfter <= SystemClock.wallTime {
            alerts.raise(
                purpose.alert,
                "The certificate for \(hosts.joined(separator: ", ")) has expired; browsers refuse links "
                    + "with https until it is renewed.")
        } else {
            alerts.clear(purpose.alert)
            logger.info("Links with https work.", metadata: ["hosts": "\(hosts.joined(separator: " "))"])
        }
    }

    // MARK: A certificate authority

    /// This node's own host, if an authority can check it.
    private var ownHost: CertificateSubject? {
        guard let authority = secureAddress.direct else { return nil }
        if let domain = settings.domain { return .name(domain) }
        // The hosts of a private network are not revealed to an authority.
        guard !card.isProvisional, !settings.isPrivate else { return nil }
        guard let address = authority.address else {
            return authority.host.contains(".") ? .name(authority.host) : nil
        }
        return address.isPrivate ? nil : .address(address)
    }

    /// The hosts for which an authority has to issue a certificate, the most important one first. Nil if no certificate
    /// is to be requested.
    private func hosts(for purpose: CertificatesInUse.Purpose) -> [CertificateSubject]? {
        switch purpose {
        case .ownHost:
            guard settings.tls == nil, let ownHost else { return nil }
            return [ownHost] + (secureAddress.findIPv6(settings).map { [.address($0)] } ?? [])
        case .networkName:
            guard let host = networkName?.host else { return nil }
            let operators = settings.tls == nil ? nil : certificates[.ownHost]
            guard operators?.subjects.contains(where: { $0.covers(host) }) != true else { return nil }
            // Several nodes share the network's name, and each requests its own certificate. Authorities limit how many
            // certificates they issue per week for the same set of hosts. Adding this node's own host makes the set
            // unique.
            return [.name(host)] + (ownHost.map { [$0] } ?? [])
        case .earlier(let host):
            let operators = settings.tls == nil ? nil : certificates[.ownHost]
            let isCurrent = host == ownHost && settings.tls == nil || networkName?.isFor(host) == true
            return isCurrent || operators?.subjects.contains { $0.covers("\(host)") } == true ? nil : [host]
        }
    }

    /// Whether links with this host still reach this machine.
    private func leadsHere(_ host: CertificateSubject) async -> Bool {
        let addresses =
            await AdvertisedAddresses.onOtherThread(within: 10) { AdvertisedAddresses.all(of: "\(host)") } ?? nil
        let own = card.endpoints.map(\.address) + AdvertisedAddresses.interfaceAddresses()
        return addresses?.contains(where: own.contains) == true
    }

    private func renew() async {
        guard settings.acme.isAgreed else { return }
        var renewals: [CertificatesInUse.Purpose: CertificateRenewal] = [:]
        var earlier: (hosts: [CertificateSubject], until: ContinuousClock.Instant, beside: CertificateSubject?) = (
            [], .now, nil
        )
        await Worker().run {
            if earlier.until <= .now || earlier.beside != ownHost {
                earlier = ([], .now + Self.earlierHosts.checkedEvery, ownHost)
                for host in requests.folder.subjects().filter({ hosts(for: .earlier($0)) != nil }).prefix(
                    Self.earlierHosts.limit)
                {
                    // The name may only fail to resolve now, so a valid certificate stays in use.
                    if await leadsHere(host) {
                        earlier.hosts.append(host)
                    } else if case .name = host, let stored = requests.folder.certificate(for: host) {
                        try? await use(stored, for: .earlier(host))
                    }
                }
            }
            // The certificates are renewed one after the other, since both need the same ports and the same account.
            for purpose in [.ownHost, .networkName] + earlier.hosts.map(CertificatesInUse.Purpose.earlier) {
                guard let hosts = hosts(for: purpose) else { continue }
                let known = renewals[purpose].flatMap { $0.hosts[0] == hosts[0] ? $0 : nil }
                var renewal =
                    known ?? CertificateRenewal(of: hosts, for: purpose, at: settings.acme.directory, requests.folder)
                renewal.hosts = hosts
                if known == nil {
                    if let stored = renewal.certificate { try? await use(stored, for: purpose) }
                    // If a request failed before the node was restarted, the next attempt may still have to wait. The
                    // operator is told about this.
                    tell(renewal, purpose)
                }
                await renew(&renewal, for: purpose)
                renewals[purpose] = renewal
            }
            return Self.interval
        }
    }

    private func renew(_ renewal: inout CertificateRenewal, for purpose: CertificatesInUse.Purpose) async {
        await renewal.inquire(of: try? requests.authority(), at: SystemClock.wallTime)
        guard renewal.isDue(at: SystemClock.wallTime) else { return }
        // Without an address in the DNS, no authority could check the name. `NetworkNameService` tells the operator.
        if purpose == .networkName, await networkName?.addresses()?.isEmpty != false { return }
        do throws(CertificateError) {
            let certificate = try await requests.obtain(renewal.hosts)
            renewal.succeeded(with: certificate)
            do {
                try await use(certificate, for: purpose)
            } catch {
                throw .malformed("a certificate that cannot be used")
            }
        } catch {
            let explanation = requests.explanation(
                of: error, await requests.ports.obstacle, for: renewal.hosts[0])
            renewal.failed(because: error, explanation, at: SystemClock.wallTime)
            tell(renewal, purpose)
        }
        // The schedule is saved, so that restarts do not lead to more attempts than the authority allows.
        try? requests.folder.save(renewal.schedule, for: renewal.hosts[0])
        await requests.ports.closeOthers()
    }

    private func tell(_ renewal: CertificateRenewal, _ purpose: CertificatesInUse.Purpose) {
        guard let problem = renewal.problem(at: SystemClock.wallTime) else { return }
        // A node without `domain` and the standard ports that never had a certificate may not need one. So its problem is
        // only logged.
        if purpose == .networkName || settings.domain != nil || settings.standardPorts || renewal.certificate != nil {
            alerts.raise(purpose.alert, problem)
        } else {
            logger.notice("\(problem)")
        }
    }
}

extension CertificatesInUse.Purpose {
    fileprivate var alert: Alert.Kind {
        switch self {
        case .ownHost: .certificate
        case .networkName: .networkNameCertificate
        case .earlier: .earlierCertificate
        }
    }
}
