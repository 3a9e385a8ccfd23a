import Certificates
import Edge
import Logging
import NodeSettings
import Operations
import Primitives
import Transport

/// Requests certificates from the authority in the settings. If a request fails, explains the reason to the operator.
struct CertificateRequests: Sendable {
    let settings: Settings
    let folder: CertificateFolder
    let client: PeerClient
    let ports: ExtraPorts
    let certificates: ServerCertificates
    let networkName: NetworkName?
    let logger: Logger

    func authority() throws(CertificateError) -> ACMEClient {
        ACMEClient(
            directory: settings.acme.directory, email: settings.acme.email, acmeAccountKey: try folder.acmeAccountKey(),
            send: send)
    }

    /// Obtains one certificate for all these hosts, and saves it.
    func obtain(_ hosts: [CertificateSubject]) async throws(CertificateError) -> IssuedCertificate {
        logger.info("Asking for a certificate for \(hosts[0]), under \(settings.acme.terms).")
        let responder = ChallengeResponses(
            ports: ports, certificates: certificates, port: settings.listen.port, networkName: networkName)
        var authority = try authority()
        authority.replaced = folder.certificate(for: hosts[0])
        let certificate = try await authority.obtainWithFallbacks(hosts, responder: responder)
        do {
            try folder.save(certificate, for: hosts[0])
            try folder.save(issuer: settings.acme.directory, for: hosts[0])
        } catch {
            // The node can use the certificate although it was not saved, but has to obtain another one after a
            // restart.
            logger.error("\(error)")
        }
        return certificate
    }

    /// Sends a request to the authority.
    private func send(_ request: ACMERequest) async throws(CertificateError) -> ACMEResponse {
        var sent = HTTPClientRequest(
            request.method, request.url,
            fields: [HeaderField(name: "User-Agent", value: "potluck/\(PotluckVersion.version)")]
                + (request.contentType.map { [HeaderField(name: "Content-Type", value: $0)] } ?? []),
            body: request.body)
        sent.timeLimit = .seconds(30)
        do throws(HTTPClientError) {
            let answer = try await client.send(sent, isEssential: true)
            return ACMEResponse(
                status: answer.status, fields: answer.head.fields.map { ($0.name, $0.value) }, body: answer.body)
        } catch {
            throw .unreachable("\(error)")
        }
    }

    /// Says why there is no new certificate, and what to do.
    func explanation(of error: CertificateError, _ obstacle: ExtraPorts.Obstacle?, for host: CertificateSubject)
        -> String
    {
        let reason =
            switch (error, obstacle) {
            case (.checkFailed(let checked, _, let finding), _) where networkName?.isFor(checked) == true:
                "The certificate authority looked for \(checked) at an address where no node answered (“\(finding)”); remove "
                    + "addresses of nodes that are gone from the DNS, and make sure that port 80 of the others is open."
            case (.checkFailed, .rights):
                "This program may not open ports 80 and 443, where the certificate authority looks for it; allow it with "
                    + "`sudo setcap cap_net_bind_service=+ep <program>`, and start it again."
            case (.checkFailed, .otherPrograms):
                "Other programs use ports 80 and 443, where the certificate authority looks for this node; let the web "
                    + "server at port 80 pass /.well-known/acme-challenge/ on to \(settings.listen.onThisMachine)."
            default: "\(error)"
            }
        // If the settings name no host for a certificate, perhaps the operator does not want a certificate. So the
        // explanation also says how to opt out.
        let isUnasked = settings.domain == nil && networkName?.isFor(host) != true
        guard isUnasked else { return reason }
        return "\(reason.dropLast()); to run without a certificate, write “acme: {agree: false}” into \(settings.file)."
    }
}
