import Crypto
import Edge
import Foundation
import Library
import Primitives

/// Saves allowance: compresses responses, and answers with only a head if the client has the content already.
final class Delivery: Sendable {
    private struct Version {
        let body: [UInt8]
        let tag: String
        let modified: WallTime
        /// Nil until a client has accepted it.
        var compressed: [UInt8]?
        /// The latest date with which a client may have got this version.
        var sent: WallTime
    }

    /// A shorter body fits into one packet anyway.
    private static let leastCompressed = 500

    /// A response that is forgotten counts as changed. Feeds have their own room, since visitors can ask for many pages.
    private let feeds = RecentValues<Version>(limit: .megabytes(40))
    private let pages = RecentValues<Version>(limit: .megabytes(4))

    func finish(_ response: WebResponse, of visit: Visit) -> WebResponse {
        let head = visit.request.head
        guard response.status == .ok, [.get, .head].contains(head.method), let type = response.contentType?.description,
            type != "text/event-stream"
        else { return response }
        var response = response
        let vary = response.fields.filter { $0.name == "Vary" }.map(\.value) + ["Accept-Encoding"]
        response.fields = response.fields.filter { $0.name != "Vary" } + [("Vary", vary.joined(separator: ", "))]
        let acceptsGzip = head.acceptsGzip
        guard !response.fields.contains(where: { $0 == ("Cache-Control", "no-store") }) else {
            // With text from another site's link, the compressed length would give away the page's token (BREACH).
            let isSafe = head.queryText == nil || head.value(of: "sec-fetch-site") == "same-origin"
            return response.with(gzip: acceptsGzip && isSafe ? Self.gzip(response.body) : nil)
        }
        let (path, now) = (
            visit.request.segments.joined(separator: "/"),
            WallTime(milliseconds: visit.site.now().milliseconds / 1000 * 1000)
        )
        let isFeed = type.hasPrefix("application/rss")
        let key = isFeed ? path : "\(visit.language.tag) \(path)?\(head.queryText?.prefix(300) ?? "")"
        let version = version(response.body, in: isFeed ? feeds : pages, as: key, compressing: acceptsGzip, at: now)
        let compressed = acceptsGzip ? version.compressed : nil
        response.fields.append(("ETag", "\"\(version.tag)\(compressed == nil ? "" : "-gzip")\""))
        // Pages have no date: after an unchanged index, wget would look at nothing below it.
        if isFeed { response.fields.append(("Last-Modified", Feed.date(min(version.modified, now)))) }
        let isKnown =
            head.value(of: "if-none-match")?.contains(version.tag)
            ?? head.value(of: "if-modified-since").flatMap(HTTPDate.second).map {
                isFeed && $0 >= version.modified.milliseconds / 1000 && $0 <= now.milliseconds / 1000
            }
        return isKnown == true ? WebResponse(.notModified, fields: response.fields) : response.with(gzip: compressed)
    }

    private func version(
        _ body: [UInt8], in versions: RecentValues<Version>, as key: String, compressing: Bool, at now: WallTime
    )
        -> Version
    {
        let old = versions[key]
        if let old, old.body == body, old.sent == now, old.compressed != nil || !compressing { return old }
        // A client may have got the old version within the same second.
        var new =
            old.flatMap { $0.body == body ? $0 : nil }
            ?? Version(
                body: body, tag: String(Base32.encode(Array(SHA256.hash(data: body))).prefix(20)),
                modified: old?.sent == now ? now + .seconds(1) : now, sent: now)
        new.sent = now
        if compressing, new.compressed == nil { new.compressed = Self.gzip(body) }
        versions.keep(new, size: body.count + (new.compressed?.count ?? 0), as: key)
        return new
    }

    /// Nil if it saves nothing.
    private static func gzip(_ bytes: [UInt8]) -> [UInt8]? {
        guard bytes.count >= leastCompressed else { return nil }
        return Gzip.compress(bytes)
    }
}

extension WebResponse {
    fileprivate func with(gzip bytes: [UInt8]?) -> WebResponse {
        bytes.map {
            WebResponse(status, contentType: contentType, body: $0, fields: fields + [("Content-Encoding", "gzip")])
        } ?? self
    }
}
