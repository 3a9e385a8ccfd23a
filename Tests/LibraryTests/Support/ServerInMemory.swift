import Foundation
import Primitives
import Storage
import Synchronization

@testable import Edge
@testable import Transport

/// A web server, which also answers for the objects of a bucket.
final class ServerInMemory: Sendable {
    struct File {
        var bytes: [UInt8]
        var modified: Int64
        var fields: [String: String?] = [:]
        var status = 200
    }

    struct State {
        var files: [String: File] = [:]
        /// What `HEAD` finds instead. With the status 0, it gets no answer.
        var heads: [String: File] = [:]
        var isDown = false
        var isHanging = false
        var hasRanges = true
        /// The next body ends after this many bytes.
        var cutAfter: Int?
        /// How many different tags it has for the same bytes, in turn.
        var backends = 1
        var requests: [String] = []
        var sent = 0
    }

    let state = Mutex(State())
    private let time: VirtualClock

    init(_ time: VirtualClock) { self.time = time }

    @Sendable func answer(
        _ request: HTTPClientRequest, accepting: @escaping @Sendable (AnswerHead) -> Bool, into sink: @escaping ByteSink
    )
        async throws(HTTPClientError) -> HTTPClientResponse
    {
        let path = String(request.url.split(separator: "/files/", omittingEmptySubsequences: false).last ?? "")
        let known = state.withLock {
            if !path.hasSuffix(".htaccess") { $0.requests.append("\(request.method) \(path)") }
            return $0
        }
        while state.withLock(\.isHanging) { try? await Task.sleep(for: .milliseconds(1)) }
        guard !known.isDown else { throw .unreachable }
        let other = request.method == "HEAD" ? known.heads[path] : nil
        let file =
            other ?? known.files[path]
            ?? File(bytes: [], modified: 0, fields: ["Content-Type": "application/xml"], status: 404)
        guard file.status != 0 else { throw .truncated }
        let tag = "\"\(file.modified)-\(file.bytes.count)-\(known.requests.count % known.backends)\""
        var (status, body) = (file.status, file.bytes[...])
        var fields: [String: String?] = [
            "ETag": tag, "Date": date(time.second), "Last-Modified": date(file.modified),
            "Accept-Ranges": known.hasRanges ? "bytes" : nil,
        ]
        if status == 200, request.fields.value(of: "if-match") ?? tag != tag { (status, body) = (412, []) }
        if status == 200, known.hasRanges, let range = request.range?.clamped(to: 0..<Int64(body.count)) {
            (status, body) = (206, body[Int(range.lowerBound)..<Int(range.upperBound)])
            fields["Content-Range"] = "bytes \(range.lowerBound)-\(range.upperBound - 1)/\(file.bytes.count)"
        }
        fields["Content-Length"] = "\(body.count)"
        let head = AnswerHead(
            status: status, fields: fields.merging(file.fields) { $1 }.compactMapValues(\.self).map(HeaderField.init))
        guard request.method == "GET", accepting(head) else {
            return HTTPClientResponse(head: head, body: [], url: request.url)
        }
        let cut = state.withLock { $0.cutAfter.take() }
        var rest = body.prefix(cut ?? .max)
        while !rest.isEmpty {
            let part = rest.prefix(50_000)
            rest = rest.dropFirst(part.count)
            state.withLock { $0.sent += part.count }
            guard part.withUnsafeBytes(sink) else { throw .declined }
        }
        guard cut == nil else { throw .truncated }
        return HTTPClientResponse(head: head, body: [], url: request.url)
    }

    private func date(_ second: Int64) -> String { String(decoding: HTTPDate.format(second), as: UTF8.self) }
}
