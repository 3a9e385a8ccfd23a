import Primitives
import Testing

@testable import Runtime

@Suite struct WebsiteConfinementTests {
    private static let own = ["9.0.0.2", "2a00:1::2", "192.168.1.2"]
    private static let targets =
        own + [
            "::ffff:9.0.0.2", "9.0.0.3", "2a00:1::3", "192.168.1.3", "fd00::3", "127.0.0.1", "::1", "::ffff:127.0.0.1",
            "0.0.0.0",
            "::", "169.254.1.1", "fe80::1",
        ]

    private func permitted(at port: UInt16, site: String? = nil) throws -> [String] {
        let rule = WebsiteConfinement(own: Self.own.compactMap { IPAddress($0) }, site: site.flatMap { IPAddress($0) })
        return try Self.targets.filter { rule.permits(Endpoint(address: try #require(IPAddress($0)), port: port)) }
    }

    @Test(arguments: [nil, "9.0.0.2"])
    func `a public website reaches public addresses, and of its machine only the ports of the web`(site: String?) throws
    {
        for port: UInt16 in [80, 443] {
            #expect(
                try permitted(at: port, site: site) == [
                    "9.0.0.2", "2a00:1::2", "::ffff:9.0.0.2", "9.0.0.3", "2a00:1::3",
                ])
        }
        for port: UInt16 in [25, 8080] { #expect(try permitted(at: port, site: site) == ["9.0.0.3", "2a00:1::3"]) }
    }

    @Test func `a website at home also reaches the other machines there`() throws {
        #expect(try permitted(at: 8080, site: "192.168.1.2") == ["9.0.0.3", "2a00:1::3", "192.168.1.3", "fd00::3"])
    }

    @Test func `a website on loopback reaches all that its visitors do`() throws {
        #expect(try permitted(at: 8080, site: "127.0.0.1") == Self.targets)
    }
}
