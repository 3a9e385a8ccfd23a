/// Answers the checks of a certificate authority.
public protocol ChallengeResponder: Sendable {
    /// The kinds of challenges that this machine can answer now, in order of preference.
    func kinds(for subject: CertificateSubject) async -> [ChallengeKind]

    /// Makes the answer to the challenge available. When this method returns, the authority may connect at once,
    /// several times and from several places.
    func begin(_ challenge: Challenge) async throws(CertificateError)

    /// Called after the check, whatever its outcome, if `begin` succeeded.
    func end(_ challenge: Challenge) async
}
