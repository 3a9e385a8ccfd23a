import NIOCore
import Primitives
import Testing
import Transport

@testable import Edge

@Suite struct SiteRequestTests {
    private static let variables = [
        "CONTENT_LENGTH", "", "POTLUCK_FILE", "/blog/\u{301}ä b.zip", "REMOTE_ADDR", "91.1.1.1", "HTTP_POTLUCK_FILE",
        "/x/y",
        "HTTP_USER_AGENT", "curl",
    ].flatMap { $0.utf8 + [0] }
    private static let bytes = "\(variables.count):".utf8 + variables + ",".utf8

    @Test func `is read once it is complete, and no field of the reader replaces a variable`() throws {
        for count in 1..<Self.bytes.count {
            var part = ByteBuffer(bytes: Self.bytes.prefix(count))
            #expect(try SiteRequest(takingFrom: &part) == nil && part.readableBytes == count)
        }
        var all = ByteBuffer(bytes: Self.bytes)
        let request = try #require(try SiteRequest(takingFrom: &all))
        #expect(request.segments == ["blog", "\u{301}ä b.zip"] && request.fields.value(of: "user-agent") == "curl")
        #expect(request.strangersNetwork == AddressRange("91.1.1.0/24") && all.readableBytes == 0)
    }

    @Test(arguments: ["65537:", "00000001:", "1x:", "1 / HTTP/1.1"])
    func `is refused if its length is too large or no number`(text: String) {
        var bytes = ByteBuffer(string: text)
        #expect(throws: HTTPError.self) { try SiteRequest(takingFrom: &bytes) }
    }
}
