import Primitives
import Testing

@testable import NodeSettings
@testable import Runtime

@Suite struct ObstacleTests {
    @Test func `an address that only this house can use is told before the node is started`() async throws {
        let told = await LocalNode.obstacle(try Settings(environment: [:], data: "/none"))
        let addresses = AdvertisedAddresses.interfaceAddresses()
        let isPrivate = !addresses.isEmpty && addresses.allSatisfy(\.isPrivate)
        let advice = ": for a network at home, write “private: true” into /none/node.yaml, then start the node; "
        #expect(told?.contains(advice) == (isPrivate ? true : nil))
        var overrides = ["advertise": "192.168.1.2:8080"]
        #expect(
            await LocalNode.obstacle(try Settings(overrides: overrides, environment: [:], data: "/none"))?
                .contains(advice) == true)
        let named = try Settings(overrides: ["advertise": "localhost:8080"], environment: [:], data: "/none")
        #expect(await LocalNode.obstacle(named)?.hasPrefix("The host localhost resolves to ") == true)
        overrides["private"] = "true"
        #expect(await LocalNode.obstacle(try Settings(overrides: overrides, environment: [:], data: "/none")) == nil)
        #expect(
            await LocalNode.obstacle(try Settings(overrides: ["private": "true"], environment: [:], data: "/none"))
                == nil)
    }

    @Test func `private addresses are allowed by a flag before there is a node, and in its file later`() throws {
        func complaint(_ yaml: String?) throws -> String? {
            let file = try yaml.map { try SettingsFile(yaml: $0, path: "/data/node.yaml") }
            let layers = SettingsLayers(overrides: ["listen": "10.1.2.3:8080"], environment: [:], file: file)
            return #expect(throws: SettingsError.self) { try Settings(layers, data: "/data") }?.description
        }
        let start = "--listen: nodes elsewhere cannot use 10.1.2.3, which is a private address: for a network at home, "
        #expect(
            try complaint(nil) == start + "add --private; otherwise set this node's public URL with --url.")
        #expect(
            try complaint("name: attic")
                == start + "write “private: true” into /data/node.yaml, then start the node; otherwise set this node's "
                + "public URL there, as in “url: http://potluck.example.org:8080”.")
    }
}
