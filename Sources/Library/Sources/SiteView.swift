import Claims
import Edge
import Foundation
import Operations
import Primitives
import Storage
import Synchronization
import Transport

/// The existing site that hands a source's files over. See Sources/Decisions/0073-Old-links.md.
struct SourceSite: Codable, Equatable, Sendable {
    /// `Source.place`
    let place: String
    /// See `SiteRequest`.
    let host: String
    let name: String
    let folder: String
    let server: String

    /// The printed lines wait three seconds for the node.
    private static let patience = Duration.seconds(2)
    /// A reader's fields that are about its connection, or about the part that it lacks.
    private static let ownFields = ["host", "connection", "keep-alive", "te", "upgrade", "expect", "range"]

    init(_ request: SiteRequest, at place: String) {
        (self.place, host, name, folder) = (place, request.host, request.name, request.folder)
        server = if let address = request.server, case .v4 = address { "\(address)" } else { "127.0.0.1" }
    }

    /// - Parameter key: begins with the source's name.
    func target(of key: String) -> String { folder + key.drop { $0 != "/" } }

    /// Nil if the configuration gives the site no name that readers could use.
    func link(to key: String) -> String? {
        guard var url = URLComponents(string: host), name.wholeMatch(of: #/[a-z0-9-]+(\.[a-z0-9-]+)+/#) != nil else {
            return nil
        }
        (url.host, url.port) = (name, [80, 443].contains(url.port) ? nil : url.port)
        return url.string.map { $0 + target(of: key) }
    }

    /// The fields with which a reader's request may get another answer than a stranger's.
    static func telling(_ fields: [HeaderField]) -> [HeaderField] {
        fields.filter { !ownFields.contains($0.name) && !$0.name.hasPrefix("if-") }
    }

    /// Each request comes from another loopback address, so that neither a rule for this machine nor a rate limit applies to it.
    /// It is for one byte, since sites have other rules for `HEAD`.
    /// - Parameter fields: nil for those of a stranger.
    func ask(for target: String, with fields: [HeaderField]? = nil, by host: any OriginHost) async -> AnswerHead? {
        var request = WebClient.request("GET", self.host + target)
        request.range = 0..<1
        if let fields { request.fields = fields + [HeaderField(name: "CDN-Loop", value: WebClient.loopMark)] }
        (request.address, request.localAddress) = (IPAddress(server), .v4(.random(in: 0x7F10_0000...0x7FEF_FFFF)))
        (request.opensConnection, request.checksCertificate, request.timeLimit) = (true, false, Self.patience)
        let answer = Mutex<AnswerHead?>(nil)
        let response = try? await host.download(request) { head in
            answer.withLock { $0 = head }
            return true
        } into: { _ in
            false
        }
        return response?.head ?? answer.withLock(\.self)
    }
}

/// What a site sends with a file that it gives to anybody.
struct SiteView: Sendable {
    /// The node has its own, or they describe only one response.
    private static let ignored = [
        "date", "age", "server", "via", "alt-svc", "connection", "keep-alive", "upgrade", "etag", "last-modified",
        "accept-ranges", "content-type", "content-length", "content-range", "x-content-type-options", "x-powered-by",
        "x-request-id",
        "x-cache", "x-cache-status", "x-proxy-cache", "server-timing",
    ]
    /// These do their work on a redirect too, or matter only for pages. Other holders need not send them.
    private static let ofLink = [
        "cache-control", "expires", "pragma", "vary", "access-control-", "cross-origin-", "timing-allow-origin",
        "strict-transport-security", "referrer-policy", "content-security-policy", "permissions-policy",
        "feature-policy", "x-frame-options", "x-xss-protection", "x-permitted-cross-domain-policies",
        "x-download-options", "x-ua-compatible", "x-dns-prefetch-control", "report-to", "reporting-endpoints", "nel",
    ]

    let mediaType: String
    /// See `PathFile.siteFields`.
    private(set) var linkFields: [HeaderField] = []
    /// See `PathFile.fields`.
    private(set) var fileFields: [String: String] = [:]
    private let fields: CacheFields

    /// Nil if the answer is no file, or is made for one reader.
    init?(_ head: AnswerHead, at second: Int64) {
        fields = CacheFields(head: head, received: second)
        guard [200, 206].contains(head.status), !fields.isPrivate, !fields.isPage, fields.coding == nil,
            head.fields.values(of: "set-cookie").isEmpty,
            case let type = head.fields.value(of: "content-type") ?? MediaType.unknown, MediaType.isWellFormed(type)
        else { return nil }
        mediaType = type
        for field in head.fields where !Self.ignored.contains(field.name.lowercased()) {
            if Self.ofLink.contains(where: field.name.lowercased().hasPrefix) {
                linkFields.append(field)
            } else {
                fileFields[field.name.capitalized] = head.fields.values(of: field.name).joined(separator: ", ")
            }
        }
    }

    /// Whether the site sends the path's file, and not another one in its place. True if the path has none.
    func shows(_ path: SourcePaths.Path?) -> Bool {
        guard let file = path?.version?.reading.file ?? path?.posted?.record.origin else { return true }
        return fields.extent?.length == file.length.bytes
            && (fields.modified == path?.written ?? file.modified || fields.entityTag == file.tag)
    }

    func isLike(_ other: SiteView) -> Bool {
        // A lifetime may count down from one answer to the next.
        func lasting(_ view: SiteView) -> [String] {
            view.linkFields.filter { $0.name.lowercased() != "expires" }.map {
                $0.name + $0.value.replacing(#/max-age=\d+/#, with: "")
            }
        }
        return mediaType == other.mediaType && fileFields == other.fileFields && lasting(self) == lasting(other)
    }
}
