import Membership
import Primitives
import Testing

@testable import NodeSettings
@testable import Runtime

@Suite struct LocalProxyCheckTests {
    private static let here = IPAddress.v4(0x0909_0909)

    private func proxy(
        _ url: String, listen: String = "127.0.0.1:8080", at address: IPAddress = here
    ) throws -> IPAddress? {
        let settings = try Settings(overrides: ["listen": listen], environment: [:], data: "/data")
        let endpoints = [Endpoint(address: address, port: 8080)]
        return AdvertisedAddressSnapshot(url: url, endpoints: endpoints, settings: settings, interfaces: [Self.here])
            .proxyHere
    }

    @Test func `a proxy is looked for on this machine alone, where the node's URL does not lead straight to it`() throws
    {
        #expect(try proxy("http://potluck.example.org") == Self.here)
        #expect(try proxy("https://9.9.9.9", listen: "0.0.0.0:8080") == Self.here)
        #expect(try proxy("http://127.0.0.1:8200") == .v4(0x7F00_0001))
        #expect(try proxy("http://9.9.9.9:8080") == Self.here, "the node itself listens on loopback")
        #expect(try proxy("http://9.9.9.9:8080", listen: "0.0.0.0:8080") == nil)
        // This address may belong to a router, which may or may not lead back to this machine.
        #expect(try proxy("http://8.8.8.8") == nil)
        #expect(try proxy("http://potluck.example.org", at: .v4(0x0808_0808)) == nil)
    }

    @Test func `others are asked when the answer changes, and not again and again`() {
        var early = EarlyReachabilityChecks()
        var now = Instant.zero + .seconds(10)
        // The first answer does not count, whatever it is: others may still reach the node.
        #expect(!early.note(.someoneElse, at: now) && !early.note(.someoneElse, at: now))
        #expect(early.isNews(.thisNode) && early.note(.thisNode, at: now) && !early.note(.thisNode, at: now))
        var asked = 0
        for minute in 0..<30 * 1440 {
            now = now + .seconds(60)
            if early.note(minute.isMultiple(of: 2) ? .nobody : .thisNode, at: now) { asked += 1 }
        }
        #expect((300...400).contains(asked), "at 3 kB each, \(asked) in a month")
    }
}
