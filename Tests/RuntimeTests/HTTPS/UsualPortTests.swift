import Testing
import Transport

@testable import Runtime

@Suite struct UsualPortTests {
    @Test(arguments: [
        ("http://10.99.1.1", "http://10.99.1.1:8080"), ("http://pot.example", "http://pot.example:8080"),
        ("http://[2001:db8::1]", "http://[2001:db8::1]:8080"), ("http://10.99.1.1:9090", nil),
        ("https://pot.example", nil),
    ])
    func `an address without a port is asked at the usual one, too`(url: String, usual: String?) {
        #expect(PeerClient.JoinTarget.open(url: url).atUsualPort?.url == usual)
    }

    @Test func `only where there was no node`() {
        #expect(JoinFailure.refused(status: 404, nil).isAboutAddress)
        #expect(!JoinFailure.refused(status: 403, "This network needs an invite.").isAboutAddress)
        #expect(!JoinFailure.expired.isAboutAddress)
    }
}
