import Edge
import Testing
import Transport

@testable import Website

@Suite("A source's response")
struct SourceResponseTests {
    @Test(
        arguments: [
            ([:], nil), (["Cache-Control": "public, Max-Age=\"300\"", "Age": "100"], 200),
            (["Cache-Control": "max-age=5, s-maxage=50"], 50), (["Cache-Control": "no-cache, max-age=50"], 1),
            (["Cache-Control": "max-age=18446744073709551615"], 3600), (["Cache-Control": "max-age=-4"], 1),
            (["Date": "Sun, 06 Nov 1994 08:49:37 GMT", "Expires": "Sun, 06 Nov 1994 08:51:37 GMT"], 120),
            (["Date": "Sun, 06 Nov 1994 08:49:37 GMT", "Expires": "0"], 1),
        ] as [([String: String], Int64?)])
    func `holds as long as it says, within limits`(fields: [String: String], seconds: Int64?) {
        #expect(response(fields).lifetime?.components.seconds == seconds)
    }

    @Test(arguments: [
        ["Set-Cookie": "a=b"], ["Cache-Control": "max-age=9, Private"], ["Cache-Control": "no-store"],
        ["Vary": "Accept, Cookie"],
    ])
    func `is not shared if it is personal`(fields: [String: String]) {
        #expect(response(fields).refusal?.status == .forbidden)
    }

    @Test(
        arguments: [
            ("b", "http://blog.example/up/b"), ("https://blog.example/c", "https://blog.example/c"),
            ("//other.example/a", nil),
            ("http://blog.example:81/a", nil), ("http://blog.example@other.example/", nil),
            ("ftp://blog.example/a", nil),
        ] as [(String, String?)])
    func `may redirect only within its server`(location: String, target: String?) {
        #expect(SourceFetch.target(of: location, from: "http://blog.example/up/a") == target)
    }

    private func response(_ fields: [String: String]) -> SourceResponse {
        SourceResponse(head: AnswerHead(status: 200, fields: fields.map { HeaderField(name: $0, value: $1) }))
    }
}
