import Claims
import Testing
import Transport

@testable import Library

@Suite("The head of an origin's response") struct CacheFieldsTests {
    /// When it arrives.
    private static let now = "Sun, 06 Nov 1994 08:49:37 GMT"

    @Test(
        arguments: [
            ([:], nil), (["Cache-Control": "public, Max-Age=\"300\"", "Age": "100"], 200),
            (["Cache-Control": "max-age=5, s-maxage=50"], 50), (["Cache-Control": "no-cache, max-age=50"], 0),
            (["Cache-Control": "max-age=18446744073709551615"], 2_147_483_647), (["Cache-Control": "max-age=-4"], 0),
            (["Date": now, "Expires": "Sun, 06 Nov 1994 08:51:37 GMT"], 120), (["Date": now, "Expires": "0"], 0),
            (["Expires": "Sun, 06 Nov 1994 08:51:37 GMT"], 120),
            (["Date": "Sun, 06 Nov 1994 08:49:07 GMT", "Cache-Control": "max-age=50"], 20),
        ] as [([String: String], Int64?)])
    func `holds as long as it says`(fields: [String: String], seconds: Int64?) {
        #expect(response(fields).terms.lifetime?.components.seconds == seconds)
    }

    @Test(arguments: [
        (["Set-Cookie": "a=b"], false), (["Cache-Control": "max-age=9, Private"], false),
        (["Cache-Control": "no-store"], false),
        (["Vary": "Accept, *"], false), (["Vary": "Cookie"], true),
        (["Set-Cookie": "a=b", "Cache-Control": "public"], true),
        (["Cache-Control": "private=\"set-cookie\""], true),
    ])
    func `is shared unless it is personal`(fields: [String: String], isShared: Bool) {
        #expect((!response(fields).isPrivate && !response(fields).hasOwnCookie) == isShared)
    }

    @Test func `has no validator in a date of the current second`() {
        #expect(response(["Date": Self.now, "Last-Modified": Self.now]).validator == nil)
    }

    @Test func `has no strong validator with the date of a reproducible build`() {
        #expect(response(["ETag": "\"1-4c4b40\"", "Last-Modified": Self.now]).hasStrongValidator)
        #expect(
            !response(["ETag": "\"1-4c4b40\"", "Last-Modified": "Thu, 01 Jan 1970 00:00:01 GMT"]).hasStrongValidator)
    }

    private func response(_ fields: [String: String]) -> CacheFields {
        CacheFields(
            head: AnswerHead(status: 200, fields: fields.map { HeaderField(name: $0, value: $1) }),
            received: 784_111_777)
    }
}
