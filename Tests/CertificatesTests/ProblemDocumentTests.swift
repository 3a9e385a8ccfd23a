import Primitives
import Testing

@testable import Certificates

@Suite struct ProblemDocumentTests {
    private func error(_ status: Int, _ body: String, retryAfter: Duration? = nil) -> CertificateError {
        ProblemDocument(ACMEResponse(status: status, fields: [], body: Array(body.utf8))).error(
            retryAfter: retryAfter)
    }

    private func problem(_ type: String, _ rest: String = #""detail":"no""#) -> String {
        #"{"type":"urn:ietf:params:acme:error:\#(type)",\#(rest)}"#
    }

    @Test func `the kind of problem decides what the operator is told`() {
        let hour = Duration.seconds(3600)
        #expect(error(429, problem("rateLimited"), retryAfter: hour) == .rateLimited("no", retryAfter: hour))
        #expect(error(403, problem("rateLimited")) == .rateLimited("no", retryAfter: nil))
        #expect(error(400, problem("rejectedIdentifier")) == .refused("no", retryAfter: nil))
        #expect(error(500, problem("serverInternal"), retryAfter: hour) == .serverError("no", retryAfter: hour))
        #expect(error(401, problem("externalAccountRequired")) == .externalAccountRequired)
        #expect(error(403, problem("userActionRequired")) == .termsNotAgreed(nil))
        #expect(
            error(403, problem("userActionRequired", #""instance":"https://a.example/terms""#))
                == .termsNotAgreed("https://a.example/terms"))
    }

    @Test(arguments: ["", "<html>502 Bad Gateway</html>", "{}", "[]", #"{"detail":7}"#])
    func `an answer without an explanation is told by its status`(body: String) {
        #expect(error(502, body) == .serverError("status 502", retryAfter: nil))
        #expect(error(404, body) == .refused("status 404", retryAfter: nil))
        #expect(error(429, body) == .rateLimited("status 429", retryAfter: nil))
    }

    @Test func `an explanation is one printable line of limited length`() {
        let parts = #""detail":"two\nhosts \u202e","subproblems":[{"detail":"a: no"},{"detail":"b:\tno"},{}]"#
        #expect(error(400, problem("x", parts)) == .refused("two hosts \u{FFFD}; a: no; b: no", retryAfter: nil))
        let long = String(repeating: "e\u{301} ", count: 10_000)
        guard case .refused(let text, _) = error(400, #"{"detail":"\#(long)"}"#) else {
            Issue.record("another error")
            return
        }
        #expect(text.unicodeScalars.count <= 8001 && text.hasSuffix("…"))
    }

    @Test func `errors are plain sentences`() {
        let address = CertificateSubject.address(.v4(0xC000_0201))
        #expect(
            CertificateError.rateLimited("too many", retryAfter: .seconds(7200)).description == """
                The certificate authority got too many requests: “too many”.
                """)
        #expect(
            CertificateError.checkFailed(address, .tlsALPN01, "timeout").description == """
                The certificate authority did not find this machine at 192.0.2.1: “timeout”; make sure that the \
                internet reaches port 443 of this machine.
                """)
        #expect(
            CertificateError.checkFailed(.name("a.example"), .http01, "timeout").description == """
                The certificate authority did not find this machine at a.example: “timeout”; check the name's records \
                in the DNS, and make sure that the internet reaches port 80 of this machine.
                """)
    }

    @Test func `the link that ends a pause stays whole, also across a restart`() {
        let link = "https://portal.example/unpause?jwt=" + String(repeating: "x", count: 1500)
        var schedule = RenewalSchedule()
        schedule.failed(
            because: error(429, problem("rateLimited", #""detail":"Visit \#(link)""#)), at: WallTime(milliseconds: 1))
        #expect(RenewalSchedule(text: schedule.text).explanation?.contains(link) == true)
    }
}
