import Primitives
import Testing

/// What a hostile client sends, and the responses it should get.
struct Hostility: Sendable, CustomTestStringConvertible {
    var name: String
    var bytes: [UInt8]
    /// The statuses of all responses, in order.
    var statuses: [Int]

    init(_ name: String, _ text: String, _ statuses: Int...) {
        self.init(name, Array(text.utf8), statuses)
    }

    init(_ name: String, _ bytes: [UInt8], _ statuses: [Int]) {
        (self.name, self.bytes, self.statuses) = (name, bytes, statuses)
    }

    var testDescription: String { name }

    private static let id = "\(FileID(Bytes32(7, 8, 9, 50)))"
    private static func path(_ path: String, _ status: Int) -> Hostility {
        Hostility("path \(path)", "GET \(path) HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n", status)
    }
    private static func range(_ range: String, _ status: Int) -> Hostility {
        Hostility(
            "Range: \(range.prefix(40))",
            "GET /f/\(id)/a HTTP/1.1\r\nHost: a\r\nRange: \(range)\r\nConnection: close\r\n\r\n", status)
    }
    private static func fields(_ fields: String, _ status: Int, method: String = "GET") -> Hostility {
        Hostility(
            "\(method) with \(fields.prefix(50).replacing("\r\n", with: " | "))",
            "\(method) /f/\(id)/a HTTP/1.1\r\nHost: a\r\n\(fields)\r\n\r\n", status)
    }

    static let paths: [Hostility] = [
        path("/../etc/passwd", 400), path("/f/../../etc/passwd", 400), path("/f/\(id)/../\(id)/a", 400),
        path("/f/\(id)/..", 400), path("/f/\(id)/%2e%2e", 400), path("/f/\(id)/.%2E", 400),
        path("/f/\(id)/%2e%2e%2fa", 400), path("/f/\(id)/a%2fb", 400), path("/f/\(id)/..%5c..%5ca", 200),
        path("/f/\(id)/..\\..\\a", 200), path("/f/\(id)/%252e%252e", 200), path("/f/\(id)/%252e%252e%252fa", 200),
        path("/f/\(id)/a%00.mp4", 400), path("/f/\(id)/%c0%ae%c0%ae", 400), path("/f/\(id)/%c0%af", 400),
        path("/f/\(id)/%e0%80%af", 400), path("/f/\(id)/%f0%80%80%af", 400), path("/f/\(id)/%ed%a0%80", 400),
        path("/f/\(id)/%ff", 400), path("/f/\(id)/%", 400), path("/f/\(id)/%4", 400), path("/f/\(id)/%zz", 400),
        path("/f/\(id)/%u002e", 400), path("/f/\(id)/a%0d%0aSet-Cookie:%20x", 400), path("/f/\(id)/%7f", 400),
        path("/f/\(id)/", 200), path("/f//a", 404), path("//f/\(id)/a", 200), path("/f/\(id)//a", 200),
        path("/F/\(id)/a", 404), path("/f/\(id)a/a", 404), path("/peer/v1/../join", 400), path("/peer/v1/%2e%2e", 400),
        path("/f/\(id)/a#b", 400), path("http://a/f/\(id)/a", 200), path("HTTP://evil@b/f/\(id)/a", 200),
        path("http:///a", 404), path("http://a", 400), path("ftp://a/f/\(id)/a", 400), path("a:80", 400),
        path("*", 400), path("f/\(id)/a", 400), path("/f/\(id)/a b", 400), path("?x", 400),
        path("/f/\(id)/a?\(String(repeating: "via=x&", count: 2000))", 200),
    ]

    static let heads: [Hostility] = [
        fields("Content-Length: 5\r\nContent-Length: 5", 400), fields("Content-Length: 5, 5", 400),
        fields("Content-Length: +5", 400), fields("Content-Length: -1", 400), fields("Content-Length: 0x5", 400),
        fields("Content-Length: 99999999999999999999", 400), fields("Content-Length:", 400),
        fields("Content-Length: 5", 400), fields("Content-Length: 5\r\nTransfer-Encoding: chunked", 400),
        fields("Content-Length: 5\r\nTransfer-Encoding: chunked", 400, method: "POST"),
        fields("Transfer-Encoding: chunked", 411), fields("Transfer-Encoding: chunked", 411, method: "POST"),
        fields("Transfer-Encoding: gzip, chunked", 501), fields("Transfer-Encoding: xchunked", 501),
        fields("Transfer-Encoding: chunked\r\nTransfer-Encoding: identity", 501),
        fields("Transfer-Encoding : chunked", 400), fields("Transfer-Encoding:\u{B}chunked", 400),
        fields("Host: b", 400), fields(" folded: x", 400), fields("X: a\r\n b", 400), fields("X: a\r\n\tb", 400),
        fields("X", 400), fields(": x", 400), fields("X Y: z", 400), fields("X: a\u{0}b", 400),
        fields("X: a\rb", 400), fields("X: a\nY: b", 400), fields("Expect: 200-ok", 417),
        Hostility("unknown method", "BREW / HTTP/1.1\r\nHost: a\r\n\r\n", 501),
        Hostility("lower-case method", "get / HTTP/1.1\r\nHost: a\r\n\r\n", 501),
        Hostility("PUT", "PUT / HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n", 405),
        Hostility("CONNECT", "CONNECT a:80 HTTP/1.1\r\nHost: a\r\n\r\n", 400),
        Hostility("OPTIONS *", "OPTIONS * HTTP/1.1\r\nHost: a\r\n\r\n", 400),
        Hostility("HTTP/0.9", "GET /\r\n\r\n", 400),
        Hostility("HTTP/2 preface", "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n", 505),
        Hostility("HTTP/3.0", "GET / HTTP/3.0\r\nHost: a\r\n\r\n", 505),
        Hostility("no blank line", "GET / HTTP/1.1\r\nHost: a\nX: y\r\n\r\n", 400),
        Hostility("bare LF", "GET / HTTP/1.1\nHost: a\n\n", 400),
        Hostility("bare CR", "GET / HTTP/1.1\rHost: a\r\r\n\r\n", 400),
        Hostility("blank first", " GET / HTTP/1.1\r\nHost: a\r\n\r\n", 400),
        Hostility("two blanks", "GET  / HTTP/1.1\r\nHost: a\r\n\r\n", 400),
        Hostility("tabs", "GET\t/\tHTTP/1.1\r\nHost: a\r\n\r\n", 400),
        Hostility("empty lines", "\r\n\r\n\r\nGET / HTTP/1.1\r\nHost: a\r\n\r\n", 400),
        Hostility("no Host", "GET / HTTP/1.1\r\n\r\n", 400),
        Hostility("Host with a path", "GET / HTTP/1.1\r\nHost: a/../b\r\n\r\n", 400),
        Hostility("HTTP/1.0", "GET / HTTP/1.0\r\n\r\n", 200),
        Hostility("HTTP/1.0, kept alive", "GET / HTTP/1.0\r\nConnection: keep-alive\r\n\r\n", 200),
        Hostility(
            "half a TLS hello", [0x16, 0x03, 0x01, 0x02, 0x00, 0x01, 0x00, 0x01, 0xFC, 0x03, 0x03, 0x0A, 0x0D, 0x0A], []
        ),
        Hostility("NULs", Array(repeating: 0, count: 20_000), [414]),
        Hostility("long line", "GET /" + String(repeating: "a", count: 17_000), 414),
        Hostility("long field", "GET / HTTP/1.1\r\nX: " + String(repeating: "a", count: 17_000), 431),
        Hostility(
            "101 fields",
            "GET / HTTP/1.1\r\nHost: a\r\n" + String(repeating: "X: y\r\n", count: 100) + "\r\n", 431),
        Hostility(
            "100 fields, pipelined with junk",
            "GET / HTTP/1.1\r\nHost: a\r\n" + String(repeating: "X: y\r\n", count: 99) + "\r\n\u{1}\r\n\r\n", 200, 400),
        Hostility(
            "a body on GET is not the next request",
            "GET / HTTP/1.1\r\nHost: a\r\nContent-Length: 33\r\n\r\nGET / HTTP/1.1\r\nHost: a\r\n\r\n", 400),
    ]

    static let ranges: [Hostility] = [
        range("bytes=0-0,1-1", 206), range("bytes=50-,60-", 416), range("bytes=0-0,60-", 206),
        range("bytes=" + (0..<1000).map { "\($0)-" }.joined(separator: ","), 200),
        range("bytes=0-,0-,0-", 200), range("bytes=99999999999999999999-", 416),
        range("bytes=0-99999999999999999999", 206), range("bytes=-99999999999999999999", 206),
        range("bytes=-0", 416), range("bytes=50-", 416), range("bytes=49-", 206), range("bytes=9-3", 200),
        range("bytes=-", 200), range("bytes=--1", 200), range("bytes=0x1-", 200), range("octets=0-1", 200),
        range("bytes=0-1\r\nRange: bytes=2-3", 200), range("bytes=0-1\r\nIf-Range: \"other\"", 200),
        range("bytes=0-1\r\nIf-Range: W/\"\(id)\"", 200), range("bytes=0-1\r\nIf-Range: \"\(id)\"", 206),
        range("bytes=0-1\r\nIf-Range: Sun, 06 Nov 1994 08:49:37 GMT", 200),
    ]
}
