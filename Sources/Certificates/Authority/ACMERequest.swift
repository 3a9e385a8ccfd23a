internal import Foundation
internal import Primitives

/// A request to a certificate authority.
public struct ACMERequest: Hashable, Sendable {
    public let method: String
    /// Always begins with `https://`.
    public let url: String
    public var body: [UInt8]?
    /// The media type of the body.
    public var contentType: String?
}

/// The answer to a request, whatever its status.
public struct ACMEResponse: Sendable {
    public let status: Int
    public let body: [UInt8]
    private let fields: [(name: String, value: String)]

    public init(status: Int, fields: [(name: String, value: String)], body: [UInt8]) {
        self.status = status
        self.fields = fields
        self.body = body
    }

    /// The value of the first field of that name; names are case-insensitive.
    public func field(_ name: String) -> String? {
        let wanted = name.lowercased()
        return fields.first { $0.name.lowercased() == wanted }?.value
    }
}

/// Sends one request and returns the answer, without following redirects. Throws `unreachable` if no answer comes in
/// time. The function must add a `User-Agent` field to the request (RFC 8555, section 6.1).
public typealias SendToAuthority = @Sendable (ACMERequest) async throws(CertificateError) -> ACMEResponse

extension ACMEResponse {
    /// The longest time that an authority can make this node wait. Let's Encrypt's rate limits cover at most a week, so
    /// a longer wait is never necessary.
    static let longestWait = Duration.seconds(7 * 86_400)

    /// How long the authority wants this node to wait before the next request. The `Retry-After` field contains a
    /// number of seconds or a date (RFC 9110, section 10.2.3).
    func retryAfter(at now: WallTime) -> Duration? {
        guard let text = field("retry-after") else { return nil }
        if let seconds = Int32(text) { return min(max(.seconds(seconds), .zero), Self.longestWait) }
        let format = DateFormatter()
        format.locale = Locale(identifier: "en_US_POSIX")
        format.timeZone = .gmt
        format.dateFormat = "EEE, dd MMM yyyy HH:mm:ss 'GMT'"
        return format.date(from: text).map { min(max(WallTime($0) - now, .zero), Self.longestWait) }
    }
}
