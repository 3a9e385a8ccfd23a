internal import Crypto
internal import Foundation
public import Primitives

/// Uses one account to obtain certificates from an authority that supports ACME (RFC 8555), such as Let's Encrypt.
public struct ACMEClient: Sendable {
    /// The URL of the authority's directory.
    let directory: String
    /// The operator's e-mail address, for messages from the authority.
    let email: String?
    let acmeAccountKey: ACMEAccountKey
    let send: SendToAuthority
    /// The certificate that is being renewed. Authorities exempt its successor from their limits (RFC 9773, section 5).
    public var replaced: IssuedCertificate?
    /// Waits before the authority is asked again. Tests replace this function, so that they do not wait.
    var sleep: @Sendable (Duration) async throws -> Void = { try await Task.sleep(for: $0) }

    /// The most subjects that public authorities allow in one certificate.
    private static let subjectLimit = 100

    /// Makes no request yet. The account is opened when the first certificate is requested. By opening it, the operator
    /// agrees to the authority's terms of service.
    public init(directory: String, email: String?, acmeAccountKey: ACMEAccountKey, send: @escaping SendToAuthority) {
        self.directory = directory
        self.email = email
        self.acmeAccountKey = acmeAccountKey
        self.send = send
    }

    /// Obtains a certificate with a new private key for all these subjects (hosts). The authority first checks that
    /// each host leads to this machine, unless it did so a short time ago. This usually takes a few seconds. The pauses
    /// between polls add up to at most ten minutes; the requests themselves take additional time.
    /// - Parameter now: returns the present time. Dates in the authority's answers are compared with it.
    public func obtain(
        _ subjects: [CertificateSubject], responder: any ChallengeResponder,
        now: @escaping @Sendable () -> WallTime = ACMEClient.systemTime
    ) async throws(CertificateError) -> IssuedCertificate {
        precondition((1...Self.subjectLimit).contains(subjects.count), "a certificate has one to 100 subjects")
        if let subject = subjects.first(where: { !$0.isCheckable }) { throw .uncheckable("\(subject)") }
        var session = try await ACMESession(self, now: now)
        let (url, order) = try await session.order(subjects)
        for authorization in order.authorizations {
            try await session.check(authorization, among: subjects, with: responder)
        }
        let key = P256.Signing.PrivateKey()
        let chain = try await session.chain(of: url, for: SigningRequest(for: subjects, key: key))
        guard let certificate = try? IssuedCertificate(chain: chain, key: key.pemRepresentation + "\n"),
            Set(subjects).isSubset(of: certificate.subjects)
        else { throw .malformed("a certificate other than the requested one") }
        return certificate
    }

    @usableFromInline
    static func systemTime() -> WallTime { WallTime(Date()) }
}
