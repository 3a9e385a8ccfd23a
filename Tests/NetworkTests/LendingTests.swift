import Foundation
import Primitives
import Testing

extension NetworkTests {
    @Suite("Lending") struct Lending {
        private struct Allowance: Decodable {
            var remaining: Int64
            var kept: Int64
            var lendable: Int64
        }

        private static let length = ByteCount.megabytes(2)

        @Test func `one member's crowd gets what the others lend, and leaves them their own readers`() async throws {
            let plans = ["anna", "ben", "cleo", "studio"].map {
                NodePlan(name: $0, country: "DE", allowance: "100MB/month")
            }
            try await TestNetwork.with(plans) { network in
                let (quiet, studio) = (Array(network.nodes.prefix(3)), network.nodes[3])
                var posts: [(file: URL, link: String)] = []
                for (number, node) in quiet.enumerated() {
                    let file = try network.makeFile("\(node.name).bin", ByteCount(150_000), seed: UInt64(number + 2))
                    posts.append((file, try await node.post(file, replicas: 3)))
                }
                let film = try network.makeFile("film.bin", Self.length)
                let link = try await studio.post(film, replicas: 3)
                let readers = try Readers()
                defer { readers.leave() }
                var addresses = try CountryAddresses().neighbourhoods(in: "DE", count: 10_000)[...]
                func read(_ file: URL, at link: String, times: Int) async throws -> Int {
                    let questions = (0..<times).map { _ in
                        Readers.Question(link: link, address: addresses.removeFirst())
                    }
                    return try await readers.ask(questions).count { $0.isRight(file) }
                }
                var downloads = 0
                try await quiet.waitUntilEach("has lent what it does not keep", within: .seconds(90)) { node in
                    downloads += try await read(film, at: link, times: 4)
                    return try await node.query("allowance", as: Allowance.self).lendable < Self.length.bytes * 5 / 4
                }
                downloads += try await read(film, at: link, times: 40)
                figure("downloads of the film, of about 130 that all shares pay for:", downloads)
                #expect(downloads >= 90)
                for post in posts {
                    var served = 0
                    for _ in 0..<20 { served += try await read(post.file, at: post.link, times: 1) }
                    #expect(served == 20)
                }
                try await eventually("the publisher is told", within: .seconds(60), every: .seconds(1)) {
                    _ = try await read(film, at: link, times: 1)
                    return try await studio.status().trouble("readersRefused")?.contains("film.bin") == true
                }
            }
        }

        @Test func `a check of the links is no demand`() async throws {
            try await TestNetwork.with([.quick("home"), .quick("friend")]) { network in
                let node = network.founder
                let link = try await node.post(try network.makeFile("post.bin", Self.length), replicas: 0)
                _ = try await node.succeed(["allowance", "--keep", "10MB"])
                _ = try await node.succeed(["check"])
                let readers = try Readers()
                defer { readers.leave() }
                #expect(try await readers.open(link + "?direct").status == 200)
                try await eventually("only the download counts", within: .seconds(20)) {
                    try await node.query("allowance", as: Allowance.self).kept == 8_000_000
                }
            }
        }

        @Test func `a budget holds at all nodes and across restarts, until it is lifted`() async throws {
            try await TestNetwork.with([.quick("home"), .quick("friend")]) { network in
                let (home, friend) = (network.nodes[0], network.nodes[1])
                let file = try network.makeFile("film.bin", Self.length)
                #expect(try await home.run(["post", "--budget", "50", file.path()]).errors.contains("such as 50GB"))
                _ = try await home.succeed(["post", "--budget", "10MB", file.path()])
                let link = try await home.post(file, replicas: 1)
                let readers = try Readers()
                defer { readers.leave() }
                var served = 0
                try await eventually("the budget is spent", within: .seconds(60), every: .seconds(1)) {
                    if try await readers.open(link).status == 200 { served += 1 }
                    return try await home.status().trouble("budget")?.contains("film.bin") == true
                }
                #expect((5...9).contains(served))
                for node in [friend, home] {
                    try await node.restart()
                    try await eventually("\(node.name) refuses", within: .seconds(20)) {
                        let answer = try await Outcome.of("/usr/bin/curl", ["-s", "-r", "0-0", node.link(like: link)])
                        return answer.output.contains("used up the budget")
                    }
                }
                _ = try await home.succeed(["post", "--budget", "none", file.path()])
                try await network.nodes.waitUntilEach("serves again", within: .seconds(30)) {
                    try await readers.open($0.link(like: link)).isRight(file)
                }
            }
        }

        @Test func `holders keep a budget among themselves while its publisher is away`() async throws {
            try await TestNetwork.with([.quick("home"), .quick("left"), .quick("right")]) { network in
                let (home, holders) = (network.nodes[0], Array(network.nodes.dropFirst()))
                let file = try network.makeFile("film.bin", Self.length)
                _ = try await home.succeed(["post", "--budget", "2MB", file.path()])
                let link = try await home.post(file, replicas: 2)
                let readers = try Readers()
                defer { readers.leave() }
                #expect(try await readers.open(link + "?direct").isRight(file))
                for (budget, isSpent) in [("2MB", true), ("10MB", false)] {
                    _ = try await home.succeed(["post", "--budget", budget, "--replicas", "2", file.path()])
                    try await holders.waitUntilEach("knows the budget", within: .seconds(60)) {
                        let url = $0.link(like: link) + "?direct"
                        let answer = try await Outcome.of(
                            "/usr/bin/curl", ["-s", "-r", "0-0", "-o", "/dev/null", "-w", "%{http_code}", url])
                        return answer.output == (isSpent ? "503" : "206")
                    }
                }
                await home.stop()
                var (served, refused) = (0, 0)
                try await eventually("the budget is spent", within: .seconds(120), every: .seconds(2)) {
                    let holder = holders[(served + refused) % 2]
                    let isServed = try await readers.open(holder.link(like: link) + "?direct").status == 200
                    (served, refused) = isServed ? (served + 1, 0) : (served, refused + 1)
                    return refused == 2
                }
                #expect((4...7).contains(served))
            }
        }

        @Test func `the owner sets what is kept, and what readers took of it survives a restart`() async throws {
            try await TestNetwork.with([.quick("home")]) { network in
                let node = network.founder
                let new: Allowance = try await node.ask(["allowance"])
                #expect(new.remaining / new.kept >= 49)
                let link = try await node.post(try network.makeFile("post.bin", Self.length), replicas: 0)
                let set: Allowance = try await node.ask(["allowance", "--keep", "10MB"])
                #expect(set.kept == 10_000_000 && set.lendable == set.remaining - set.kept)
                #expect(try await node.run(["allowance", "--keep", "2"]).errors.contains("did you mean 2GB?"))
                let readers = try Readers()
                defer { readers.leave() }
                #expect(try await readers.open(link).status == 200)
                try await eventually("the download counts", within: .seconds(20)) {
                    try await node.query("allowance", as: Allowance.self).kept == 8_000_000
                }
                try await node.restart()
                #expect(try await node.ask(["allowance"], as: Allowance.self).kept == 8_000_000)
                #expect(try await node.ask(["allowance", "--keep", "0"], as: Allowance.self).kept == 0)
            }
        }
    }
}
