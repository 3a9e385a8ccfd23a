import Foundation
import Geography
import Glibc
import Primitives
import Testing

extension NetworkTests {
    /// A byte changes on the disk. Readers get the right file or a part of it, but never a complete file that is wrong.
    @Suite("A changed byte") struct Damage {
        private static let plans = [("durban", "ZA"), ("boston", "US"), ("berlin", "DE")].map { name, country in
            NodePlan(name: name, country: country)
        }

        /// A posted file, and its copies on the disks of three nodes.
        private struct Posted {
            let network: TestNetwork
            let file: URL
            let link: String
            let readers: Readers

            init(in network: TestNetwork, _ length: ByteCount) async throws {
                self.network = network
                file = try network.makeFile("film.bin", length)
                link = try await network.founder.post(file, replicas: 2)
                readers = try Readers()
            }

            /// The link to the file at the given node.
            func link(at node: TestNode) -> String { link.replacing(network.founder.url, with: node.url) }

            /// The path of the file in the node's store.
            func path(at node: TestNode) throws -> String {
                let id = try #require(link.split(separator: "/").dropLast().last)
                return node.directory.appending(path: "files/\(id.prefix(2))/\(id)").path(percentEncoded: false)
            }

            func flip(_ offset: Int, at node: TestNode) throws {
                let descriptor = open(try path(at: node), O_RDWR)
                defer { close(descriptor) }
                var byte: UInt8 = 0
                #expect(pread(descriptor, &byte, 1, offset) == 1)
                byte = ~byte
                #expect(pwrite(descriptor, &byte, 1, offset) == 1)
            }

            /// Flushes the file to disk, and drops it from the page cache.
            func forget(at node: TestNode) throws {
                let descriptor = open(try path(at: node), O_RDWR)
                defer { close(descriptor) }
                fsync(descriptor)
                posix_fadvise(descriptor, 0, 0, POSIX_FADV_DONTNEED)
            }

            func isSound(at node: TestNode) throws -> Bool {
                URL(filePath: try path(at: node)).hasContents(of: file)
            }

            /// Downloads the file as readers near the node, following its redirects.
            /// - Returns: how many got the complete, right file.
            @discardableResult
            func read(_ count: Int, from node: TestNode, bytesPerSecond: Int64? = nil) async throws -> Int {
                let one = Readers.Question(
                    link: link(at: node), address: try CountryAddresses().first(in: node.plan.country))
                let answers = try await readers.ask(
                    Array(repeating: one, count: count), bytesPerSecond: bytesPerSecond)
                let whole = answers.filter { $0.status == 200 && $0.exit == 0 }
                let right = whole.count { $0.isRight(file) }
                #expect(right == whole.count, "no whole file is wrong")
                for answer in answers { try? FileManager.default.removeItem(at: answer.body) }
                return right
            }

            /// Downloads the file, and returns whether the node has repaired its copy.
            func isRepaired(at node: TestNode) async throws -> Bool {
                let right = try await read(2, from: node)
                return try isSound(at: node) && right == 2
                    ? try await node.status().trouble("damagedFiles") == nil : false
            }
        }

        @Test
        func `reaches no reader, whether it was in memory, came from the disk, or changed while the node was down`()
            async throws
        {
            try await TestNetwork.with(Self.plans) { network in
                let posted = try await Posted(in: network, .mebibytes(12))
                defer { posted.readers.leave() }
                // A holder, and the publisher.
                for node in [network.nodes[1], network.founder] {
                    #expect(try await posted.read(4, from: node) == 4)
                    // The piece is in the page cache and was just sent. Readers that meet the damage at the same time
                    // may all fail, but all later ones must get the file.
                    try posted.flip(5_000_000, at: node)
                    try await posted.read(20, from: node)
                    #expect(try await posted.read(20, from: node) == 20)
                    try await eventually("the piece is fetched again", within: .seconds(20)) {
                        try await posted.isRepaired(at: node)
                    }
                    // The change is only on the disk.
                    try posted.flip(3, at: node)
                    try posted.forget(at: node)
                    try await posted.read(20, from: node)
                    #expect(try await posted.read(20, from: node) == 20)
                    try await eventually("the piece is fetched again", within: .seconds(20)) {
                        try await posted.isRepaired(at: node)
                    }
                    #expect(await node.stop() == 0)
                    try posted.flip(12_000_000, at: node)
                    try node.start()
                    try await node.isUp()
                    try await eventually("the piece is fetched again after a restart", within: .seconds(40)) {
                        try await posted.isRepaired(at: node)
                    }
                }
            }
        }

        @Test
        func `ends the downloads that it would reach, and those only`() async throws {
            try await TestNetwork.with(Self.plans) { network in
                let posted = try await Posted(in: network, .mebibytes(32))
                defer { posted.readers.leave() }
                let holder = network.nodes[1]
                for round in 0..<3 {
                    async let right = posted.read(8, from: holder, bytesPerSecond: 8 << 20)
                    try await Task.sleep(for: .milliseconds(700))
                    try posted.flip(31_000_000 - round, at: holder)
                    figure("of 8 downloads during which a byte changed, were whole:", try await right)
                    try await eventually("the piece is fetched again", within: .seconds(20)) {
                        try await posted.isRepaired(at: holder)
                    }
                }
            }
        }

        @Test
        func `of the only copy is told to the operator, and the rest of the file is served`() async throws {
            try await TestNetwork.with([NodePlan(name: "durban", country: "ZA")]) { network in
                let node = network.founder
                let file = try network.makeFile("film.bin", .mebibytes(4))
                let link = try await node.succeed(["post", file.path(percentEncoded: false)])
                let id = try #require(link.split(separator: "/").dropLast().last)
                let path = node.directory.appending(path: "files/\(id.prefix(2))/\(id)")
                var content = try Data(contentsOf: path)
                content[1_000_000] = ~content[1_000_000]
                try content.write(to: path)
                let readers = try Readers()
                defer { readers.leave() }
                let question = Readers.Question(link: link, address: .v4(0x7F00_0001))
                let answer = try await readers.ask([question])[0]
                #expect(answer.status != 200 || answer.exit != 0)
                try await eventually("the operator is told", within: .seconds(10)) {
                    try await node.status().trouble("damagedFiles")?.contains("“film.bin”") == true
                }
                #expect(try await readers.ask([question])[0].status == 503)
                // The operator restores the file.
                try Data(contentsOf: file).write(to: path)
                try await eventually("it is whole again", within: .seconds(60)) {
                    try await node.status().trouble("damagedFiles") == nil
                }
                #expect(try await readers.ask([question])[0].isRight(file))
            }
        }
    }
}
