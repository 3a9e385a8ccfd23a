/// A JSON object that an authority sends (RFC 8555, section 7.1).
protocol ACMEDocument: Decodable {
    /// Completes the sentence "The certificate authority sent …".
    static var name: String { get }
}

/// The authority's directory: the URLs for the first requests.
struct ACMEDirectory: ACMEDocument {
    struct Metadata: Decodable {
        /// The kinds of certificates that the authority offers, each with its explanation.
        var profiles: [String: String]?
        var externalAccountRequired: Bool?
    }

    static let name = "a directory"

    let newNonce: String
    let newAccount: String
    let newOrder: String
    let renewalInfo: String?
    let meta: Metadata?
}

/// The state of an order (`ACMEOrder`) or of a check (`ACMEAuthorization`).
enum ACMEStatus: String, Decodable {
    case pending, processing, ready, valid, invalid, deactivated, expired, revoked
}

/// A request for a certificate. It is `ready` when all checks have succeeded, and `valid` when there is a certificate.
struct ACMEOrder: ACMEDocument {
    static let name = "an order"

    let status: ACMEStatus
    /// The URLs of the checks, one for each subject.
    let authorizations: [String]
    /// The URL that receives the signing request.
    let finalize: String
    let certificate: String?
    let error: ProblemDocument?
}

/// The authority's check that one subject leads to this machine. Each challenge is a way to pass the check, and one of
/// them has to succeed.
struct ACMEAuthorization: ACMEDocument {
    struct Identifier: Decodable {
        let type: String
        let value: String
    }

    struct Challenge: Decodable {
        let type: String
        let url: String
        /// Nil for some kinds of challenges that this module does not know.
        let token: String?
        let error: ProblemDocument?
    }

    static let name = "a check"

    let identifier: Identifier
    let status: ACMEStatus
    let challenges: [Challenge]
}

/// When the authority wants a certificate to be renewed (RFC 9773, section 4.2).
struct ACMERenewalInformation: ACMEDocument {
    struct Window: Decodable {
        let start: String
        let end: String
    }

    static let name = "renewal information"

    let suggestedWindow: Window
}
