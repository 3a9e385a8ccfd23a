import Testing

@testable import Website

@Suite("Text from users on a page")
struct LinkedTextTests {
    @Test(arguments: [
        ("to a.b+c@example.org!", #"to <a href="mailto:a.b+c@example.org">a.b+c@example.org</a>!"#),
        ("(HTTPS://a.example/?b&c)", #"(<a href="HTTPS://a.example/?b&amp;c">HTTPS://a.example/?b&amp;c</a>)"#),
        (#"http://a"b"#, #"<a href="http://a&quot;b">http://a&quot;b</a>"#),
        ("javascript:alert(1) http:// a@b @c.d (  <script>", "javascript:alert(1) http:// a@b @c.d (  &lt;script&gt;"),
    ])
    func `has links where there are addresses, and no other markup`(text: String, html: String) {
        #expect(text.linkedHTML == html)
    }
}
