import Foundation
import IOTestSupport
import Primitives
import Testing

@testable import Runtime

extension NetworkTests {
    @Suite("A backup") struct Backups {
        @Test(.enabled(if: ClockShift.obstacle == nil, "\(ClockShift.obstacle ?? "")"), arguments: [1, 40 * 24])
        func `becomes the same node on another machine, which grants nothing twice and notices the old one`(hours: Int)
            async throws
        {
            try await TestNetwork.with(Array(TestNetwork.world.prefix(2))) { network in
                let old = network.nodes[1]
                let file = try network.makeFile("song.bin", .megabytes(2))
                let link = try await old.post(file, replicas: 0)
                let readers = try Readers()
                defer { readers.leave() }
                let client = try #require(try CountryAddresses().neighbourhoods(in: "JP", count: 1).first)
                func isServed(by node: TestNode) async throws -> Bool {
                    let path = link.drop { $0 != "/" }.dropFirst(2).drop { $0 != "/" }
                    return try await readers.ask([.init(link: node.url + path, address: client)])[0].isRight(file)
                }
                let backup = network.directory.url.appending(path: "boston.tar").path(percentEncoded: false)
                let bait = network.directory.url.appending(path: "bait")
                try Data().write(to: bait)
                try FileManager.default.createSymbolicLink(
                    at: URL(filePath: backup + ".part"), withDestinationURL: bait)
                _ = try await old.succeed(["backup", backup])
                #expect(try Data(contentsOf: bait).isEmpty, "the secret keys do not follow a link")
                #expect(try await isServed(by: old))
                let (identity, allowance) = (try await old.status().id, try await old.allowance())

                // All clocks go on.
                for node in network.nodes { #expect(await node.stop() == 0) }
                let clock = try await ClockShift(in: network.directory.url)
                try clock.set(hours: hours)
                func start(_ node: TestNode) async throws {
                    try node.start(["run"] + node.settings, environment: clock.environment)
                    try await node.isUp()
                }
                try await start(network.founder)
                let new = TestNode(
                    NodePlan(name: "new", country: "US"), in: network.directory.url, port: try FreePorts.take(1)[0])
                let sent = allowance.spent / 1000 + 100
                let restoring = try await Outcome.of(
                    Program.path,
                    ["restore", "--used", "\(sent)kB", backup, "--data", new.directory.path(percentEncoded: false)],
                    environment: Program.environment.merging(clock.environment) { $1 })
                #expect(restoring.status == 0, "\(restoring.errors)")
                try await start(new)
                do {
                    let restored = try await new.allowance()
                    #expect(restored.spent >= sent * 1000)
                    #expect(hours == 1 || restored.periodStarts > allowance.periodStarts)
                    #expect(try await new.status().id == identity)
                    let files: [View.File] = try await new.ask(["list"])
                    #expect(files.map(\.name) == ["song.bin"])
                    try await eventually("it serves", within: .seconds(20)) { try await isServed(by: new) }

                    try await start(old)
                    try await eventually("both tell that there are two", within: .seconds(40)) {
                        let troubles = (try await old.status(), try await new.status())
                        return troubles.0.trouble("twin") != nil && troubles.1.trouble("twin") != nil
                    }
                } catch {
                    await new.kill()
                    throw error
                }
                await new.kill()
            }
        }
    }
}
