import Claims
import Edge
import Foundation
import Operations
import Primitives
import Storage
import Synchronization
import Transport

/// Sends the requests of a source to its website, and follows the redirects that the source allows.
struct WebClient: Sendable {
    /// Like `HTTPClient.download`.
    typealias Download =
        @Sendable (HTTPClientRequest, @escaping @Sendable (AnswerHead) -> Bool, @escaping ByteSink)
        async throws(HTTPClientError) -> HTTPClientResponse

    struct Answer: Sendable {
        let fields: CacheFields
        let wasRedirected: Bool
        /// How long the temporary redirects on the way hold; nil if there were none.
        let lifetimeOfRedirects: Duration?
        /// Why the body has not arrived to its end.
        var failure: OriginFailure?
        /// Set if `smallFile` has got all of the file.
        var body: [UInt8]?

        var status: Int { fields.head.status }
    }

    /// Web servers know the node's own requests by this value of `CDN-Loop` (RFC 8586).
    static let loopMark = "potluck"
    private static let headTimeout = Duration.seconds(15)
    private static let redirectLimit = 5
    private static let redirects = [301, 302, 303, 307, 308]
    private static let slowest = HTTPClientRequest.Pace(bytesPerSecond: ByteCount(100), over: .seconds(30))

    let source: Source
    let clock: SourceClock
    let download: Download

    /// What `GET` would answer. Many servers answer `HEAD` with other code, so that is believed only if it describes an
    /// ordinary file, whose download will confirm it, or if it asks for a pause.
    /// - Parameter knownLength: the length that the file had before.
    func head(of url: String, knownLength: ByteCount?) async throws -> Answer {
        let deadline = clock.now() + Self.headTimeout
        do {
            let answer = try await send("HEAD", url, within: Self.headTimeout)
            let hasLikelyLength = answer.fields.extent?.length.map { $0 > 0 && $0 == knownLength?.bytes ?? $0 } ?? true
            if let failure = failure(in: answer) {
                if answer.status == 429 || failure.pause != nil { return answer }
            } else if hasLikelyLength, !answer.fields.isPage {
                return answer
            }
        } catch {
            guard clock.now() + .seconds(1) < deadline else { throw error }
        }
        return try await headOfDownload(of: url)
    }

    /// Asks for the first byte, and reads no body.
    func headOfDownload(of url: String) async throws -> Answer {
        let first = try await send("GET", url, range: 0..<1, within: Self.headTimeout)
        return first.status == 416 ? try await send("GET", url, within: Self.headTimeout) : first
    }

    /// Like `headOfDownload`, but reads the body if that is the whole of a small file which is not being written.
    func smallFile(at url: String) async throws -> Answer {
        let limit = PathFile.smallLimit.bytes
        let body = Mutex<[UInt8]>([])
        var answer = try await send("GET", url, range: 0..<limit, within: Self.headTimeout) {
            guard case (0, let length?)? = $0.fields.extent else { return false }
            return length <= limit && !$0.fields.isFromThisSecond && failure(in: $0) == nil
        } into: { part in
            body.withLock {
                $0 += part
                return $0.count <= limit
            }
        }
        guard answer.status != 416 else { return try await head(of: url, knownLength: nil) }
        let bytes = body.withLock(\.self)
        if answer.failure == nil, !bytes.isEmpty, answer.fields.extent?.length == Int64(bytes.count) {
            answer.body = bytes
        }
        return answer
    }

    /// - Parameter accepting: whether the body of the last response goes to the sink. Otherwise it is not read.
    /// - Throws: an `OriginFailure`, unless such a response has begun.
    func send(
        _ method: String, _ first: String, range: Range<Int64>? = nil, within limit: Duration? = nil,
        accepting: @escaping @Sendable (Answer) -> Bool = { _ in false }, into sink: @escaping ByteSink = { _ in false }
    ) async throws -> Answer {
        var (url, lifetime) = (first, Duration?.none)
        for hops in 0...Self.redirectLimit {
            var request = Self.request(method, url)
            (request.range, request.timeLimit) = (range, limit)
            let answer = try await send(request, into: sink) { [lifetime] in
                Answer(
                    fields: CacheFields(head: $0, received: clock.second, streamPart: source.streamPart(at: first)),
                    wasRedirected: hops > 0,
                    lifetimeOfRedirects: lifetime)
            } accepting: {
                !Self.redirects.contains($0.status) && accepting($0)
            }
            guard Self.redirects.contains(answer.status) else { return answer }
            url = try target(of: answer.fields.head.fields.value(of: "location") ?? "", from: url)
            if ![301, 308].contains(answer.status) || answer.fields.isPrivate {
                let stated = answer.fields.isPrivate ? .zero : answer.fields.terms.lifetime ?? .zero
                lifetime = min(lifetime ?? stated, stated)
            }
        }
        throw OriginFailure(.redirect, "it redirects in a circle")
    }

    /// Nil if the response is a file for everybody.
    func failure(in answer: Answer) -> OriginFailure? {
        let (status, fields) = (answer.status, answer.fields)
        guard status == 200 || status == 206 && fields.extent != nil else {
            let reason = "it answers with the status \(status)"
            return [401, 403].contains(status)
                ? OriginFailure(.refused, reason, advice: "let this node's address and its user agent “Potluck” in")
                : OriginFailure(.failing, reason, pause: fields.pause)
        }
        if fields.isPrivate { return .markedPrivate }
        guard fields.hasOwnCookie, source.cookies != .ignore else { return nil }
        return OriginFailure(
            .cookie, "it sends a cookie",
            advice: "if its files are the same for everybody, add it again with --ignore-cookies")
    }

    /// A redirect may stay at its server, go to its `https`, or lead to a host that the owner has listed.
    func target(of location: String, from url: String) throws(OriginFailure) -> String {
        guard let old = URL(string: url), let new = URL(string: location, relativeTo: old)?.absoluteURL,
            !location.isEmpty,
            let host = new.host()?.lowercased(), new.user() == nil,
            [old.scheme?.lowercased(), "https"].contains(new.scheme?.lowercased())
        else {
            throw OriginFailure(
                .redirect,
                "it redirects "
                    + (location.hasPrefix("http:") && url.hasPrefix("https:")
                        ? "from https to http" : "to an address that cannot be followed"))
        }
        let isHome = [old, URL(string: source.place)].contains {
            $0?.host()?.lowercased() == host && $0?.port == new.port
        }
        guard isHome || Source.hosts(source.follow ?? [], include: host) else {
            throw OriginFailure(
                .redirect, "it redirects to another host",
                advice: "to follow it, add it again with --follow \(host.excerpt)")
        }
        return new.absoluteString
    }

    private func send(
        _ request: HTTPClientRequest, into sink: @escaping ByteSink,
        reading: @escaping @Sendable (AnswerHead) -> Answer,
        accepting: @escaping @Sendable (Answer) -> Bool
    ) async throws -> Answer {
        let seen = Mutex<(answer: Answer, isAccepted: Bool)?>(nil)
        let note: @Sendable (AnswerHead) -> Bool = { head in
            seen.withLock { seen in
                guard seen == nil else { return }
                let answer = reading(head)
                seen = (answer, accepting(answer))
            }
            return true
        }
        var failure: OriginFailure?
        do {
            _ = note(try await download(request, note) { seen.withLock { $0?.isAccepted == true } && sink($0) }.head)
        } catch {
            failure =
                [.unaffordable, .declined].contains(error)
                ? OriginFailure(.allowance, "\(HTTPClientError.unaffordable)") : OriginFailure(.unreachable, "\(error)")
        }
        guard var answer = seen.withLock({ $0?.answer }) else {
            throw failure ?? OriginFailure(.unreachable, "it sends nothing")
        }
        answer.failure = failure
        return answer
    }

    static func request(_ method: String, _ url: String) -> HTTPClientRequest {
        let fields = [
            ("User-Agent", "Potluck/\(PotluckVersion.version)"), ("CDN-Loop", loopMark), ("Via", "1.1 \(loopMark)"),
            ("Accept", "*/*"), ("Accept-Encoding", "identity"),
        ]
        var request = HTTPClientRequest(method, url, fields: fields.map(HeaderField.init))
        request.slowest = slowest
        return request
    }
}
