import Foundation
import IOTestSupport
import Testing

@testable import NodeSettings
@testable import Runtime

extension NetworkTests {
    @Suite("After a failure") struct FailureCleanUp {
        @Test func `a node whose port for metrics is in use still stops at once`() async throws {
            // A node that waited for the end of this grace would be killed.
            try await TestNetwork.with(TestNetwork.world.prefix(2).map { $0.with(.shutdown, .seconds(3600)) }) {
                network in
                let node = network.nodes[1]
                try await node.restart(["--metrics", "127.0.0.1:\(network.founder.port)"])
                try await node.waitUntilLogHas("No metrics are available")
                let began = ContinuousClock.now
                #expect(await node.stop() == 0)
                reportTiming("stopping without a port for metrics", began.duration(to: .now))
                #expect(try String(contentsOf: node.log, encoding: .utf8).contains("No metrics are available"))
            }
        }

        @Test func `a backup that cannot get its name leaves no file with secret keys`() async throws {
            try await TestNetwork.with(Array(TestNetwork.world.prefix(1))) { network in
                let folder = network.directory.url.appending(path: "backup.tar")
                try FileManager.default.createDirectory(at: folder, withIntermediateDirectories: false)
                let path = folder.path(percentEncoded: false)
                #expect(try await network.founder.run(["backup", path]).errors.contains("cannot be written"))
                #expect(!FileManager.default.fileExists(atPath: path + ".part"))
            }
        }
    }
}
