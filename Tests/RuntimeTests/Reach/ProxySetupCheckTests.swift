import Edge
import Testing

@testable import Runtime

struct ProxySetupCheckTests {
    private func complaint(_ path: String, _ server: String) -> String? {
        ProxySetupCheck.complaint(ProxyEcho("\(path)\n127.0.0.1\ntrue"), server)
    }

    @Test func `a path that arrives unchanged is right`() {
        #expect(complaint(ProxyEcho.requestedPath, "nginx") == nil)
        #expect(ProxySetupCheck.complaint(ProxyEcho("<h1>404 Not Found</h1>"), "nginx") == nil)
    }

    @Test(arguments: [("nginx/1.22.1", "proxy_pass"), ("Apache/2.4.62 (Debian)", "nocanon"), ("", "as they are")])
    func `names the line to change`(server: String, remedy: String) throws {
        for path in [ProxyEcho.requestedPath.replacing("%3B", with: ";"), "/cdn" + ProxyEcho.requestedPath] {
            #expect(try #require(complaint(path, server)).contains(remedy))
        }
    }
}
