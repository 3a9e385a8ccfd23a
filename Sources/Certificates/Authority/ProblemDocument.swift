internal import Foundation
internal import Primitives

/// An authority's explanation of an error (RFC 9457, and RFC 8555, section 6.7).
struct ProblemDocument: Decodable {
    struct Part: Decodable {
        var detail: String?
    }

    var type: String?
    /// The HTTP status that belongs to the error.
    var status: Int?
    var title: String?
    var detail: String?
    /// The URL of a page with further information. If the authority requires agreement to its terms of service, the
    /// operator can agree there.
    var instance: String?
    /// An explanation for each host, if the request named several hosts.
    var subproblems: [Part]?

    /// The longest explanation that an operator is shown, in characters. Let's Encrypt's link that ends the
    /// pause of a name can take thousands.
    private static let explanationLimit = 8000
    /// The most subproblems that `explanation` includes.
    private static let partLimit = 3
    private static let typePrefix = "urn:ietf:params:acme:error:"

    /// Reads the explanation in an answer. If there is none, the HTTP status takes its place.
    init(_ answer: ACMEResponse) {
        self = (try? JSONDecoder().decode(Self.self, from: Data(answer.body))) ?? ProblemDocument()
        status = answer.status
        if detail == nil, title == nil { title = "status \(answer.status)" }
    }

    private init() {}

    var isBadNonce: Bool { type == Self.typePrefix + "badNonce" }

    /// The authority's explanation, as one printable line.
    var explanation: String {
        let parts = (subproblems ?? []).prefix(Self.partLimit).compactMap(\.detail)
        return ([detail ?? title ?? type ?? "no reason"] + parts).joined(separator: "; ").line(
            limit: Self.explanationLimit)
    }

    func error(retryAfter: Duration?) -> CertificateError {
        switch type.map({ $0.hasPrefix(Self.typePrefix) ? $0.dropFirst(Self.typePrefix.count) : $0[...] }) {
        case "rateLimited": .rateLimited(explanation, retryAfter: retryAfter)
        case "userActionRequired": .termsNotAgreed(instance?.line(limit: Self.explanationLimit))
        case "externalAccountRequired": .externalAccountRequired
        default:
            switch status ?? 0 {
            case 429: .rateLimited(explanation, retryAfter: retryAfter)
            case 500...: .serverError(explanation, retryAfter: retryAfter)
            default: .refused(explanation, retryAfter: retryAfter)
            }
        }
    }
}

extension String {
    /// The beginning of the text as one printable line.
    fileprivate func line(limit: Int) -> String {
        let start = String(String.UnicodeScalarView(unicodeScalars.prefix(limit)))
        let line = start.split(whereSeparator: \.isWhitespace).joined(separator: " ").printable
        return line + (unicodeScalars.count > limit ? "…" : "")
    }
}
