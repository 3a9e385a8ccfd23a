import Catalogue
import Foundation
import Operations
import Primitives
import Routing
import Synchronization
import Testing

@testable import Edge
@testable import Website

/// Sends requests to a website as the public server passes them on.
struct Visitor {
    let site: Site
    var fields: [String: String] = [:]
    var token = ""
    var address = "192.0.2.7/32"
    var protection = WebRequest.Protection.encrypted

    struct Reply {
        let status: HTTPStatus
        var fields: [String: String] = [:]
        let text: String

        /// The first group of a pattern in the body.
        func find(_ pattern: Regex<(Substring, Substring)>) throws -> String {
            String(try #require(text.firstMatch(of: pattern), "\(text)").1)
        }
    }

    func request(_ method: String, _ path: String, _ body: [UInt8] = [], _ more: [String: String] = [:]) async throws
        -> Reply
    {
        let lines = fields.merging(more) { $1 }.map { "\($0): \($1)\r\n" }.joined()
        let text = "\(method) \(path) HTTP/1.1\r\nHost: attic.example\r\nContent-Length: \(body.count)\r\n\(lines)\r\n"
        var head = HTTPRequestHead()
        try Array(text.utf8).withUnsafeBytes { try head.parse($0) }
        let (segments, range) = (try head.segments(), try #require(AddressRange(address)))
        let unread = Mutex(body.isEmpty ? nil : body)
        let request = WebRequest(
            head: head, segments: segments, file: segments.first == "f" ? file(segments[1]) : nil,
            protection: protection, household: range, prefix: range,
            body: WebRequestBody { unread.withLock { $0.take() } }, announceUpload: { _ in })
        do {
            let response = try await site.website.respond(to: request)
            return Reply(
                status: response.status, fields: Dictionary(response.fields.map { ($0.name, $0.value) }) { $1 },
                text: String(decoding: response.body, as: UTF8.self))
        } catch {
            return Reply(status: error.status, text: "\(error)")
        }
    }

    func page(_ path: String) async throws -> Reply { try await request("GET", path, [], ["Accept": "text/html"]) }

    @discardableResult
    func submit(_ path: String, _ form: [String: String] = [:]) async throws -> Reply {
        try await request("POST", path, Array("token=\(token)\(Self.encoded(form))".utf8), ["Accept": "text/html"])
    }

    @discardableResult
    func submitParts(
        _ path: String, _ form: [String: String] = [:], file: (name: String, bytes: [UInt8])? = nil,
        in field: String = "files", others: [(name: String, text: String)] = []
    )
        async throws -> Reply
    {
        func part(_ name: String, _ more: String = "", _ bytes: some Sequence<UInt8>) -> [UInt8] {
            Array("--edge\r\nContent-Disposition: form-data; name=\"\(name)\"\(more)\r\n\r\n".utf8) + bytes + [13, 10]
        }
        var body = part("token", "", token.utf8)
        if let file { body += part(field, "; filename=\"\(file.name)\"", file.bytes) }
        for other in others { body += part(field, "; filename=\"\(other.name)\"", other.text.utf8) }
        for (name, value) in form { body += part(name, "", value.utf8) }
        return try await request(
            "POST", path, body + "--edge--\r\n".utf8,
            ["Accept": "text/html", "Content-Type": "multipart/form-data; boundary=edge"])
    }

    @discardableResult
    func put(_ path: String, _ text: String) async throws -> Reply {
        try await request("PUT", path, Array(text.utf8), ["Potluck-Token": token])
    }

    func createUpload(_ name: String, length: Int) async throws -> Reply {
        try await request(
            "POST", "/-/uploads?name=\(PercentEncoding.encode(name))", [],
            ["Potluck-Token": token, "Upload-Complete": "?0", "Upload-Length": "\(length)"])
    }

    func append(_ text: String, to upload: String, at offset: Int, isLast: Bool) async throws -> Reply {
        let fields = [
            "Potluck-Token": token, "Content-Type": "application/partial-upload", "Upload-Offset": "\(offset)",
            "Upload-Complete": isLast ? "?1" : "?0",
        ]
        return try await request("PATCH", upload, Array(text.utf8), fields)
    }

    /// Uploads a file in one request. Returns its ID, and the path of its publisher's page.
    @discardableResult
    func publish(_ name: String, _ text: String, _ options: [String: String] = [:]) async throws -> (
        id: FileID, page: String
    ) {
        let reply = try await request(
            "POST", "/-/uploads?name=\(PercentEncoding.encode(name))\(Self.encoded(options))", Array(text.utf8),
            ["Potluck-Token": token, "Upload-Complete": "?1"])
        return (try FileID(typed: reply.find(/"link":"([^"]+)"/)), try reply.find(/"page":"([^"]+)"/))
    }

    private static func encoded(_ form: [String: String]) -> String {
        form.map { "&\($0)=\(PercentEncoding.encode($1))" }.joined()
    }

    private func file(_ id: String) -> RoutingFile? {
        FileID(id).flatMap(site.node.reading().posting(here:)).map {
            RoutingFile(
                id: $0.file, length: $0.length, name: $0.name, mediaType: $0.mediaType, publisher: $0.publisher,
                permittedServers: .network, holders: [], own: .complete, sha256: $0.sha256)
        }
    }
}
