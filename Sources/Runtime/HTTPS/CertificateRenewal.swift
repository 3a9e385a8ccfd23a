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
    /// A certificate from another authority than the one in the settings is used only until it is replaced.
    private var isFromChosenAuthority: Bool
    /// When the authority is next asked for renewal information.
    private var nextInquiry = ContinuousClock.now
    private var isFresh = false

    /// Continues with the certificate and the schedule that were saved before the node was restarted.
    init(
        of hosts: [CertificateSubject], for purpose: CertificatesInUse.Purpose, at directory: String,
        _ folder: CertificateFolder
    ) {
        isFromChosenAuthority = folder.choose(authority: directory, for: hosts[0])
        self.hosts = hosts
        certificate = folder.certificate(for: hosts[0])
        schedule = folder.schedule(for: hosts[0])
        schedule.hasSeveralMachines = purpose == .networkName
        schedule.hasJustStarted = true
    }

    func isDue(at now: WallTime) -> Bool { schedule.isDue(wanted, at: now) }

    private var wanted: IssuedCertificate? { isFromChosenAuthority ? certificate : nil }

    /// Asks the authority when to renew the certificate, if it is time to ask and no renewal is pending.
    mutating func inquire(of authority: @autoclosure () -> ACMEClient?, at now: WallTime) async {
        guard .now >= nextInquiry, schedule.explanation == nil, let wanted, now < wanted.notAfter,
            let authority = authority()
        else { return }
        let (window, pause) = await authority.renewalWindow(of: wanted, at: now)
        // An authority that wants every new certificate renewed at once must not cause a loop of orders.
        if let window, !isFresh || window.lowerBound > now { schedule.suggestedWindow = window }
        (nextInquiry, isFresh) = (.now + pause, false)
    }

    mutating func succeeded(with certificate: IssuedCertificate) {
        self.certificate = certificate
        schedule.succeeded()
        (isFromChosenAuthority, nextInquiry, isFresh) = (true, .now, true)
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
            + "\(schedule.next(wanted, at: now).minute), or after a restart if the authority permits\(present)."
    }
}
