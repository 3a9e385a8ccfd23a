import Foundation
import IOTestSupport
import Testing

extension NetworkTests {
    @Suite("The data of a released node") struct ReleasedData {
        /// Data directories of released versions that were killed, one for each data format: `Tests/Released`.
        private static let folder = Repository.root.appending(path: "Tests/Released")

        @Test
        func `opens whole: its identity, its files under their links, and what was withdrawn`() async throws {
            let directory = try TemporaryDirectory("old")
            defer { directory.remove() }
            let archive = Self.folder.appending(path: "format-1.tar.gz").path(percentEncoded: false)
            let path = directory.url.path(percentEncoded: false)
            #expect(try await Outcome.of("/usr/bin/tar", ["-xzf", archive, "-C", path]).status == 0)
            let node = TestNode(
                NodePlan(name: "format-1", country: "DE"), in: directory.url, port: try FreePorts.take(1)[0])
            try node.start(["run", "--listen", "127.0.0.1:\(node.port)"])
            try await node.isUp()
            #expect(try await node.succeed(["status"]).contains("of43pxcvrn452fhp7luygvb766scgpdeomonkx2p4thpsweyyguq"))
            func get(_ file: String) async throws -> Outcome {
                try await Outcome.of("/usr/bin/curl", ["-s", "-w", "%{http_code}", "\(node.url)/f/\(file)"])
            }
            let greetings = try await get(
                "5haeqgi66ylywqv7nckvboz4s5axprjgctrhvwihuwl36lsrvm4q/Gr%C3%BC%C3%9Fe%20%281%29.txt")
            #expect(greetings.output == String(repeating: "Greetings from an earlier release.\n", count: 60) + "200")
            let withdrawn = try await get("fg5smq7cf4fhkh2xtjg7cost4wgvm7dorhtq34zkivlfgmrio2fa/gone.txt")
            #expect(withdrawn.output.hasSuffix("410"))
            #expect(await node.stop() == 0)
        }
    }
}
