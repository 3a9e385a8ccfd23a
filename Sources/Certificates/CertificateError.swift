internal import Glibc
internal import Primitives

/// Why there is no usable certificate. Each description is one sentence for the operator that says what is wrong and
/// what to do.
public enum CertificateError: Error, Hashable, Sendable {
    // MARK: The certificate authority

    /// No answer came. The text says why, for example `"no answer came in time"`.
    case unreachable(String)
    /// The authority has an internal error. The text is its explanation.
    case serverError(String, retryAfter: Duration?)
    /// The authority refused the request. The text is its explanation.
    case refused(String, retryAfter: Duration?)
    /// The authority received too many requests. The text is its explanation.
    case rateLimited(String, retryAfter: Duration?)
    /// The authority contacted the host, and did not find this machine there. The text says what the authority found.
    case checkFailed(CertificateSubject, ChallengeKind, String)
    /// The authority offers no kind of challenge that this machine can answer.
    case noCommonCheck(CertificateSubject)
    /// The operator has to agree to terms of service, at this URL if the authority named one.
    case termsNotAgreed(String?)
    /// The authority serves only customers who registered on its website.
    case externalAccountRequired
    /// An answer cannot be used. The text completes the sentence "The certificate authority sent …".
    case malformed(String)
    /// The authority did not finish in time.
    case tooSlow(retryAfter: Duration)
    case cancelled
    /// Authorities cannot validate this host, for example because its name is incomplete.
    case uncheckable(String)

    // MARK: Certificates and keys as text

    case unreadableCertificate
    case unreadableKey
    /// A passphrase protects the private key.
    case encryptedKey
    /// The private key belongs to another certificate.
    case wrongKey
    /// The certificate names no host.
    case noSubject

    // MARK: The certificate folder

    /// The file is damaged, and is treated as absent.
    case damagedFile(path: String)
    /// A file cannot be read or written. `code` is the system's error number.
    case fileFailed(path: String, code: Int32)

    /// How long the authority wants this node to wait before the next request; nil if it named no time.
    public var retryAfter: Duration? {
        switch self {
        case .serverError(_, let time), .refused(_, let time), .rateLimited(_, let time): time
        case .tooSlow(let time): time
        case .unreachable, .checkFailed, .noCommonCheck, .termsNotAgreed, .externalAccountRequired, .malformed,
            .cancelled, .uncheckable, .unreadableCertificate, .unreadableKey, .encryptedKey, .wrongKey, .noSubject,
            .damagedFile, .fileFailed:
            nil
        }
    }
}

extension CertificateError: CustomStringConvertible {
    public var description: String {
        switch self {
        case .unreachable(let reason):
            "The certificate authority cannot be reached (\(reason)); if that lasts, check its URL and this machine's "
                + "connection."
        case .serverError(let explanation, _):
            "The certificate authority is out of order: “\(explanation)”."
        case .refused(let explanation, _):
            "The certificate authority refused the request: “\(explanation)”; correct this, or use another authority."
        case .rateLimited(let explanation, _):
            "The certificate authority got too many requests: “\(explanation)”."
        case .checkFailed(let subject, let kind, let finding):
            "The certificate authority did not find this machine at \(subject): “\(finding)”; "
                + "\(Self.advice(on: subject))make sure that the internet reaches port \(kind.port) of this machine."
        case .noCommonCheck(let subject):
            "The certificate authority offers no check of \(subject) that this machine can answer; free port "
                + "\(ChallengeKind.http01.port) or \(ChallengeKind.tlsALPN01.port), or use another authority."
        case .termsNotAgreed(let url):
            "The certificate authority wants you to agree to its terms of service; do so "
                + "\(url.map { "at \($0)" } ?? "on its website"), or use another authority."
        case .externalAccountRequired:
            "The certificate authority serves only customers who registered on its website, which Potluck does not "
                + "support; use another authority."
        case .malformed(let what):
            "The certificate authority sent \(what); try again later, or use another authority."
        case .tooSlow:
            "The certificate authority did not finish in time."
        case .cancelled:
            "The request for a certificate was cancelled; the node makes a new one when it runs again."
        case .uncheckable(let host):
            "No certificate can be requested for “\(host.excerpt)”; use a complete host name, such as "
                + "potluck.example.org."
        case .unreadableCertificate:
            "The certificate cannot be read; it must be in PEM format, which begins with -----BEGIN CERTIFICATE-----."
        case .unreadableKey:
            "The private key cannot be read; it must be an RSA, ECDSA or Ed25519 key in PEM format, which begins with "
                + "-----BEGIN PRIVATE KEY-----."
        case .encryptedKey:
            "A passphrase protects the private key; write a copy without one, with `openssl pkey`."
        case .wrongKey:
            "The private key belongs to another certificate; use the right key, and put the certificate of this host "
                + "first in its file."
        case .noSubject:
            "The certificate names no host in the way that browsers expect; request one with a subject alternative "
                + "name."
        case .damagedFile(let path):
            "\(path) is damaged and is not used; the node makes a new one."
        case .fileFailed(let path, let code):
            "\(path) cannot be read or written (\(String(cString: strerror(code)))); check the disk, and the owner of "
                + "the folder."
        }
    }

    private static func advice(on subject: CertificateSubject) -> String {
        if case .name = subject { "check the name's records in the DNS, and " } else { "" }
    }
}
