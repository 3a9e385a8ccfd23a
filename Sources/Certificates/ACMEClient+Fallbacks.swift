extension ACMEClient {
    /// Obtains a certificate for the first subject, and for the others too if the authority accepts them. If it does not
    /// reach this machine at one port, it is asked to try the other.
    public func obtainWithFallbacks(_ subjects: [CertificateSubject], responder: any ChallengeResponder)
        async throws(CertificateError) -> IssuedCertificate
    {
        do {
            return try await obtainAtAnyPort(subjects, responder)
        } catch {
            guard subjects.count > 1, error.mayConcernAnotherHost(than: subjects[0]) else { throw error }
            return try await obtainAtAnyPort([subjects[0]], responder)
        }
    }

    private func obtainAtAnyPort(_ subjects: [CertificateSubject], _ responder: any ChallengeResponder)
        async throws(CertificateError) -> IssuedCertificate
    {
        do {
            return try await obtain(subjects, responder: responder)
        } catch {
            guard case .checkFailed(let subject, let kind, _) = error else { throw error }
            let other = OtherChallenges(responder: responder, subject: subject, failed: kind)
            guard await !other.kinds(for: subject).isEmpty,
                let certificate = try? await obtain(subjects, responder: other)
            else { throw error }
            return certificate
        }
    }
}

/// Answers all challenges but the one that has failed.
private struct OtherChallenges: ChallengeResponder {
    let responder: any ChallengeResponder
    let subject: CertificateSubject
    let failed: ChallengeKind

    func kinds(for subject: CertificateSubject) async -> [ChallengeKind] {
        await responder.kinds(for: subject).filter { subject != self.subject || $0 != failed }
    }

    func begin(_ challenge: Challenge) async throws(CertificateError) { try await responder.begin(challenge) }

    func end(_ challenge: Challenge) async { await responder.end(challenge) }
}

extension CertificateError {
    fileprivate func mayConcernAnotherHost(than first: CertificateSubject) -> Bool {
        switch self {
        case .checkFailed(let host, _, _), .noCommonCheck(let host): host != first
        case .refused, .rateLimited, .uncheckable: true
        case .unreachable, .serverError, .termsNotAgreed, .externalAccountRequired, .malformed, .tooSlow, .cancelled,
            .unreadableCertificate, .unreadableKey, .encryptedKey, .wrongKey, .noSubject, .damagedFile, .fileFailed:
            false
        }
    }
}
