internal import Foundation
public import Primitives

extension ACMEClient {
    private static let usualPollingPause = Duration.seconds(6 * 3600)

    /// Asks when a certificate should be renewed (RFC 9773). For a revoked one, that time has passed.
    /// - Returns: nil for the window if the authority does not say, and how long to wait before asking again.
    public func renewalWindow(of certificate: IssuedCertificate, at now: WallTime) async -> (
        window: Range<WallTime>?, pause: Duration
    ) {
        guard let id = certificate.renewalID,
            let directory: ACMEDirectory = try? await exchange(ACMERequest(method: "GET", url: directory)).document(),
            let base = directory.renewalInfo,
            let answer = try? await exchange(
                ACMERequest(method: "GET", url: base + (base.hasSuffix("/") ? "" : "/") + id)),
            let information: ACMERenewalInformation = try? answer.document(),
            let start = Self.time(information.suggestedWindow.start),
            let end = Self.time(information.suggestedWindow.end), start < end
        else { return (nil, Self.usualPollingPause) }
        let pause = answer.retryAfter(at: now) ?? Self.usualPollingPause
        return (start..<end, min(max(pause, .seconds(60)), .seconds(86_400)))
    }

    private static func time(_ text: String) -> WallTime? {
        (try? Date(text.replacing(#/\.\d+/#, with: ""), strategy: .iso8601)).map { WallTime($0) }
    }
}
