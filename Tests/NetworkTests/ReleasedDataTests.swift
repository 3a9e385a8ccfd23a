import Foundation
import IOTestSupport
import Testing

extension NetworkTests {
    @Suite("The data of a released node") struct ReleasedData {
        /// Data directories of released versions that were killed, one for each data format: `Tests/Released`.
        private static let folder = Repository.root.appending(path: "Tests/Released")

        @Test(arguments: ["format-2", "restored"])
        func `keeps its stable names and the GUIDs of its feed, and so does its backup`(name: String) async throws {
            let directory = try TemporaryDirectory("old")
            defer { directory.remove() }
            let archive = Self.folder.appending(path: "format-2.tar.gz").path(percentEncoded: false)
            let path = directory.url.path(percentEncoded: false)
            #expect(try await Outcome.of("/usr/bin/tar", ["-xzf", archive, "-C", path]).status == 0)
            let node = TestNode(NodePlan(name: name, country: "DE"), in: directory.url, port: try FreePorts.take(1)[0])
            if name == "restored" { _ = try await node.succeed(["restore", "--used", "1MB", path + "/backup.tar"]) }
            try node.start(["run", "--listen", "127.0.0.1:\(node.port)"])
            try await node.isUp()
            let urls = ["episode.txt", "feed.xml"].map { "\(node.url)/show/\($0)" }
            let text = try await Outcome.of("/usr/bin/curl", ["-sfL", "--retry", "5"] + urls).output
            #expect(text.hasPrefix("An episode from an earlier release.\n"))
            #expect(text.contains("b7a1fa1c-5ab8-570f-9e16-bbb77e219e6a") && text.contains("potluck-dttk2r35elbbw6mg"))
            #expect(await node.stop() == 0)
        }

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
