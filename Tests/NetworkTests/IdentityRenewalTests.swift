import Foundation
import IOTestSupport
import Primitives
import Testing

@testable import NodeSettings
@testable import Runtime

extension NetworkTests {
    @Suite("Renewing an identity") struct IdentityRenewals {
        /// Too short for samples of lines, which would count as copies.
        private static let length = ByteCount.kibibytes(250)

        private struct Renewal: Decodable {
            var id: String
            var previous: String
            var postedFiles: Int
            var privateFiles: Int
        }

        private struct Peer: Decodable {
            struct Ban: Decodable {
                var isRevocation: Bool?
            }

            var id: String
            var condition: String
            var ban: Ban?
        }

        /// Whether each of these nodes excludes exactly these IDs because of revoked keys, and sees all others alive.
        private static func exclude(_ ids: Set<String>, of count: Int, at nodes: [TestNode]) async throws -> Bool {
            for node in nodes {
                let peers = try await node.query("peers", as: [Peer].self)
                guard peers.count == count, Set(peers.filter { $0.ban?.isRevocation == true }.map(\.id)) == ids,
                    peers.allSatisfy({ ids.contains($0.id) || $0.condition == "alive" })
                else { return false }
            }
            return true
        }

        private static func download(_ link: String, at nodes: [TestNode], _ readers: Readers) async throws
            -> [Readers.Answer]
        {
            let path = link.drop { $0 != "/" }.dropFirst(2).drop { $0 != "/" }
            let clients = try CountryAddresses().neighbourhoods(in: "KE", count: nodes.count)
            return try await readers.ask(zip(nodes, clients).map { Readers.Question(link: $0.url + path, address: $1) })
        }

        /// When each file that the node stores was last written.
        private static func storedFiles(of node: TestNode) throws -> [String: Date?] {
            let folder = node.directory.appending(path: "files").path(percentEncoded: false)
            let names = try FileManager.default.subpathsOfDirectory(atPath: folder)
            return try names.reduce(into: [:]) { files, name in
                let facts = try FileManager.default.attributesOfItem(atPath: folder + "/" + name)
                guard facts[.type] as? FileAttributeType == .typeRegular, !name.hasPrefix("incoming") else { return }
                files[name] = facts[.modificationDate] as? Date
            }
        }

        /// Copies the data directory of a node, and starts the node again. Ends the copy's process after the body.
        private static func withCopy(
            of original: TestNode, in network: TestNetwork, _ body: (TestNode) async throws -> Void
        ) async throws {
            #expect(await original.stop() == 0)
            let copy = try network.guest("copy")
            try FileManager.default.copyItem(at: original.directory, to: copy.directory)
            try original.start(["run"] + original.settings)
            try await original.isUp()
            try await eventually("it is back", within: .seconds(30)) { try await network.isComplete() }
            do {
                try await body(copy)
            } catch {
                print("--- copy", (try? String(contentsOf: copy.log, encoding: .utf8)) ?? "", separator: "\n")
                await copy.kill()
                throw error
            }
            await copy.kill()
        }

        @Test
        func `excludes a running copy, and keeps the allowance record and the links`() async throws {
            let idleLimit = Duration.seconds(3)
            try await TestNetwork.with(TestNetwork.world.map { $0.with(.idleConnection, idleLimit) }) { network in
                let (owner, others) = (network.nodes[4], Array(network.nodes.prefix(4)))
                let readers = try Readers()
                defer { readers.leave() }
                // One of the four holders is no tracker. The private file is only at the owner.
                let film = try network.makeFile("film.bin", Self.length)
                let contract = try network.makeFile("contract.bin", Self.length, seed: 2)
                let link = try await owner.post(film, replicas: 4)
                let secret = try await owner.succeed(
                    ["post", "--private", "--replicas", "0", contract.path(percentEncoded: false)])
                #expect(try await Self.download(secret, at: [owner], readers)[0].isRight(contract))
                // The bytes spent on copying are final only when the idle connections have closed.
                try await Task.sleep(for: idleLimit + .seconds(5))

                try await Self.withCopy(of: owner, in: network) { copy in
                    try copy.start(["run"] + copy.settings)
                    try await copy.isUp()
                    try await eventually("the owner is told what to do", within: .seconds(45)) {
                        try await owner.status().trouble("twin")?.contains("renew-identity") == true
                    }
                    let (old, allowance) = (try await owner.status().id, try await owner.allowance())
                    let stored = try network.nodes.map(Self.storedFiles)
                    #expect(stored.map(\.count) == [1, 1, 1, 1, 2])
                    var copied: [Int64] = []
                    for node in network.nodes { copied.append(try await node.allowance().spent(on: "replication")) }

                    let start = ContinuousClock.now
                    let renewal: Renewal = try await owner.ask(["renew-identity"])
                    figure("the node runs with its new identity after", ContinuousClock.now - start)
                    #expect(renewal.previous == old && renewal.postedFiles == 2 && renewal.privateFiles == 1)
                    let status = try await owner.status()
                    #expect(status.id == renewal.id && status.id != old && status.trouble("twin") == nil)
                    try await eventually("all exclude the copy", within: .seconds(60)) {
                        try await Self.exclude([old], of: 6, at: network.nodes)
                    }
                    reportTiming("all exclude a revoked key", ContinuousClock.now - start)

                    let after = try await owner.allowance()
                    #expect(after.periodStarts == allowance.periodStarts && after.spent >= allowance.spent)
                    #expect(after.spent(on: "serving") == allowance.spent(on: "serving"))
                    #expect(after.spent(on: "serving") >= Self.length.bytes)
                    // The readers are in the copy's country, so it would be the nearest holder.
                    for (link, file) in [(link, film), (secret, contract)] {
                        let answers = try await Self.download(link, at: network.nodes, readers)
                        #expect(answers.map { $0.isRight(file) } == [true, true, true, true, true], "\(answers)")
                        #expect(!answers.contains { $0.url.hasPrefix(copy.url + "/") })
                    }
                    for node in others { #expect(try await node.detail(of: link).file.copy.state == "complete") }
                    for (node, before) in zip(network.nodes, copied) {
                        let spent = try await node.allowance().spent(on: "replication")
                        // Vaults are paid like copies.
                        #expect(spent - before < Self.length.bytes, "no copy was made again at \(node.name)")
                    }
                    #expect(try network.nodes.map(Self.storedFiles) == stored, "no file was written again")

                    // The copy cannot withdraw the file, but the new identity can.
                    _ = try await copy.succeed(["unpost", link])
                    try await Task.sleep(for: .seconds(2))
                    #expect(try await Self.download(link, at: others, readers).allSatisfy { $0.isRight(film) })
                    _ = try await owner.succeed(["unpost", link])
                    try await eventually("the link ends", within: .seconds(30)) {
                        try await Self.download(link, at: others, readers).allSatisfy { $0.status == 410 }
                    }

                    #expect(await others[1].stop() == 0)
                    try others[1].start(["run"] + others[1].settings)
                    try await others[1].isUp()
                    let peers = try await others[1].ask(["peers"], as: [Peer].self)
                    #expect(peers.filter { $0.ban != nil }.map(\.id) == [old], "a restart keeps the revocation")
                }
            }
        }

        @Test
        func `by the thief first excludes both successors, until the founder confirms the owner's`() async throws {
            try await TestNetwork.with(Array(TestNetwork.world.prefix(3))) { network in
                let (owner, others) = (network.nodes[2], Array(network.nodes.prefix(2)))
                let readers = try Readers()
                defer { readers.leave() }
                let film = try network.makeFile("film.bin", Self.length)
                let link = try await owner.post(film, replicas: 1)
                let refusal = try await network.founder.run(["renew-identity"])
                #expect(refusal.status == 1 && refusal.errors.contains("This node founded its network"))

                try await Self.withCopy(of: owner, in: network) { copy in
                    let thiefs: Renewal = try await copy.ask(["renew-identity"])
                    try copy.start(["run"] + copy.settings)
                    try await eventually("the owner is told what to do", within: .seconds(45), every: .seconds(1)) {
                        try await owner.run(["status"]).output.contains("A copy of this node has revoked its key")
                    }
                    let owners: Renewal = try await owner.ask(["renew-identity"])
                    #expect(owners.previous == thiefs.previous && owners.postedFiles == 1)
                    try await eventually("all exclude both", within: .seconds(45)) {
                        try await Self.exclude([owners.previous, owners.id, thiefs.id], of: 5, at: others)
                    }
                    #expect(try await owner.run(["status"]).output.contains("ban --undo \(owners.id)"))

                    _ = try await network.founder.succeed(["ban", "--undo", owners.id])
                    try await eventually("the owner is back", within: .seconds(60)) {
                        try await Self.exclude([owners.previous, thiefs.id], of: 5, at: others)
                    }
                    try await eventually("its link works everywhere", within: .seconds(60)) {
                        try await Self.download(link, at: network.nodes, readers).allSatisfy {
                            $0.isRight(film) && !$0.url.hasPrefix(copy.url + "/")
                        }
                    }
                }
            }
        }
    }
}
