import Certificates
import Primitives

/// A certificate from an authority, and when to request the next one.
struct CertificateRenewal {
    /// The hosts for which certificates are requested. The files in the certificate folder are named after the first
    /// host.
    var hosts: [CertificateSubject]
    /// The last certificate for the first host, which may have expired; nil if there was never one.
    private(set) var certificate: IssuedCertificate?
    private(set) var schedule: RenewalSchedule

    /// Continues with the certificate and the schedule that were saved before the node was restarted.
    init(of hosts: [CertificateSubject], for purpose: CertificatesInUse.Purpose, _ folder: CertificateFolder) {
        self.hosts = hosts
        certificate = folder.certificate(for: hosts[0])
        schedule = folder.schedule(for: hosts[0])
        schedule.hasSeveralMachines = purpose == .networkName
    }

    func isDue(at now: WallTime) -> Bool { schedule.isDue(certificate, at: now) }

    mutating func succeeded(with certificate: IssuedCertificate) {
        self.certificate = certificate
        schedule.succeeded()
    }

    mutating func failed(because error: CertificateError, _ explanation: String, at now: WallTime) {
        schedule.failed(because: error, at: now, explanation: explanation)
    }

    /// Tells the operator why there is no new certificate, and when the node tries again; nil if no request has failed.
    func problem(at now: WallTime) -> String? {
        guard let explanation = schedule.explanation else { return nil }
        let present =
            certificate.map {
                $0.notAfter > now
                    ? "; the present certificate is valid until \($0.notAfter.minute)"
                    : "; the last certificate expired on \($0.notAfter.minute), so links begin with http"
            } ?? ""
        // The explanation is a whole sentence that begins with a word such as “The”. It becomes a clause here, so it
        // loses its capital letter and full stop.
        let reason = explanation.prefix(1).lowercased() + explanation.dropFirst().dropLast()
        return "There is no new certificate for \(hosts[0]), since \(reason); the node tries again on "
            + "\(schedule.next(certificate, at: now).minute)\(present)."
    }
}
