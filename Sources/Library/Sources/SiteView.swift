import Claims
import Edge
import Foundation
import Operations
import Primitives
import Storage
import Transport

/// What a site sends with a file that it gives to anybody.
struct SiteView: Sendable {
    /// The node has its own, or they describe only one response.
    private static let ignored = [
        "date", "age", "server", "via", "alt-svc", "connection", "keep-alive", "upgrade", "etag", "last-modified",
        "accept-ranges", "content-type", "content-length", "content-range", "x-powered-by",
        "x-request-id", "potluck-static",
        "x-cache", "x-cache-status", "x-proxy-cache", "server-timing",
    ]
    /// These do their work on a redirect too, or matter only for pages. Other holders need not send them.
    private static let ofLink = [
        "cache-control", "expires", "pragma", "vary", "access-control-", "cross-origin-", "timing-allow-origin",
        "strict-transport-security", "referrer-policy", "content-security-policy", "permissions-policy",
        "x-content-type-options", "feature-policy", "x-frame-options", "x-xss-protection",
        "x-permitted-cross-domain-policies",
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

    var modified: Int64? { fields.modified }
    var length: ByteCount { ByteCount(fields.extent?.length ?? 0) }

    /// Whether nothing decides on this reader that the web server has not applied, or is about to.
    func hasAllRules(for request: SiteRequest) -> Bool {
        request.isFromNginx || fields.head.fields.value(of: "potluck-static") == "yes"
    }

    /// An application may refuse a reader with the status 200, and a page or a placeholder.
    /// - Parameter seen: see `Wish.seenAtSite`.
    func isSeen(as seen: String) -> Bool {
        seen.prefix { $0 != "|" } == fields.head.fields.value(of: "last-modified") ?? ""
            && seen.split { "|/".contains($0) }.last == "\(length.bytes)"
    }

    /// Whether a reader names this version, whose tag only the site knows.
    func isNamed(in request: SiteRequest) -> Bool {
        fields.entityTag.map { tag in request.fields.contains { $0.name.hasPrefix("if-") && $0.value.contains(tag) } }
            ?? false
    }

    /// The names of the fields that a response of the node lacks, or has with another value.
    func lost(in head: AnswerHead) -> [String] {
        let ofFile =
            head.status == 302
            ? [] : (fileFields.map(HeaderField.init) + [HeaderField(name: "Content-Type", value: mediaType)])
        return (ofFile + linkFields.filter { !["cache-control", "expires"].contains($0.name.lowercased()) }).filter {
            field in
            let values = head.fields.values(of: field.name)
            return field.name.lowercased().hasPrefix("access-control-allow")
                ? values != [field.value] : !values.joined(separator: ", ").contains(field.value)
        }.map(\.name).sorted()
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
