import Foundation
import Primitives
import Storage
import Testing

extension NetworkTests {
    @Suite("A banned member") struct Bans {
        @Test
        func `is told why, and loses its readers, its files and its newcomers until the ban is lifted`() async throws {
            let plans: [NodePlan] = [
                .quick("durban", "ZA"), .quick("boston", "US"), .quick("berlin", "DE"),
                .quick("tokyo", "JP", flags: ["--follow-bans", "no"]),
            ]
            try await TestNetwork.with(plans) { network in
                let (founder, banned) = (network.nodes[0], network.nodes[1])
                let (member, independent) = (network.nodes[2], network.nodes[3])
                let followers = [founder, member]
                let readers = try Readers()
                defer { readers.leave() }
                // Too short for samples, so that busy processors cannot make a holder look slow.
                let film = try network.makeFile("film.bin", .kibibytes(250))
                let spam = try network.makeFile("spam.bin", .kibibytes(64), seed: 2)
                let filmLink = try await founder.post(film, replicas: 3)
                let spamLink = try await banned.post(spam, replicas: 3)
                /// Whether a reader next to the banned member gets the film from it.
                func sendsReaders(_ node: TestNode) async throws -> Bool {
                    let answer = try await readers.open(node.link(like: filmLink))
                    #expect(answer.isRight(film))
                    return network.node(at: answer.url) === banned
                }
                try await followers.waitUntilEach("sends readers there", sendsReaders)
                let earlier = try await network.add("earlier", invitedBy: banned)
                try await followers.waitUntilEach("knows the newcomer") { try await $0.peer(earlier) != nil }

                let said = try await founder.succeed(["ban", banned.name, "--reason", "posts spam"])
                #expect(said == "“\(banned.name)” is banned from the network.")
                try await (followers + [independent]).waitUntilEach("knows the ban") { try await $0.bans().count == 1 }
                try await [banned].waitUntilEach("is told") { try await $0.status().ban != nil }
                #expect(try await banned.succeed(["status"]).contains("by “durban”, for this reason: “posts spam”"))
                for node in followers {
                    #expect(try await !sendsReaders(node))
                    #expect(try await readers.open(node.link(like: spamLink)).status == 410)
                    #expect(try await !node.holds("spam.bin"))
                }
                #expect(try await independent.bans().map(\.isInEffect) == [false])
                #expect(try await independent.holds("spam.bin"))

                // A restart changes nothing. Only nodes that the member invites from now on share its ban.
                try await member.restart()
                #expect(try await member.peer(banned)?.ban?.by.name == founder.name)
                let later = try await network.add("later", invitedBy: banned)
                try await followers.waitUntilEach("hears of the newcomer") { try await $0.peer(later) != nil }
                for node in followers {
                    #expect(try await node.peer(later)?.ban?.node.name == banned.name)
                    #expect(try await node.peer(earlier)?.ban == nil)
                }
                _ = try await founder.succeed(["ban", banned.name, "--with-invited"])
                try await followers.waitUntilEach("excludes all invited") { try await $0.peer(earlier)?.ban != nil }

                #expect(try await founder.succeed(["ban", "--undo", banned.name]) == "“boston” is no longer banned.")
                try await followers.waitUntilEach("admits all") { try await $0.peers().allSatisfy { $0.ban == nil } }
                try await [banned].waitUntilEach("is told of the end") { try await $0.status().ban == nil }
                try await followers.waitUntilEach("sends readers there again", sendsReaders)
                try await followers.waitUntilEach("offers its file again") {
                    try await readers.open($0.link(like: spamLink)).isRight(spam)
                }
            }
        }

        @Test
        func `is one that comes back after a year, until the founder renews its certificate`() async throws {
            let plans: [NodePlan] = [.quick("durban", "ZA"), .quick("boston", "US"), .quick("berlin", "DE")]
            try await TestNetwork.with(plans) { network in
                let (founder, away, member) = (network.nodes[0], network.nodes[1], network.nodes[2])
                let id = try #require(try await founder.peer(away)).id
                let key = StoredValue.certificateTerms
                let path = try DataDirectory(existing: founder.directory.path(percentEncoded: false)).databasePath
                try await Task.sleep(for: .seconds(3))
                _ = await founder.stop()
                do {
                    // The founder has recorded the member as present today. This makes it a year ago.
                    let database = try Database(at: path)
                    let text = try #require(try database.setting(key))
                    var record = try #require(try JSONSerialization.jsonObject(with: Data(text.utf8)) as? [String: Any])
                    var terms = try #require(record["terms"] as? [String: [String: Int]])
                    let today = try #require(terms[id]?["renewedOn"])
                    terms[id] = ["renewedOn": today - 365, "daysAway": 365]
                    record["terms"] = terms
                    let changed = try JSONSerialization.data(withJSONObject: record)
                    try database.set(String(decoding: changed, as: UTF8.self), for: key)
                }
                try founder.start()
                try await founder.isUp()
                try await [founder, member].waitUntilEach("bans it") { try await $0.peer(away)?.ban != nil }
                try await [away].waitUntilEach("is told") { try await $0.status().ban != nil }
                #expect(try await away.succeed(["status"]).contains("Its certificate has expired"))
                #expect(try await founder.bans().count == 1)

                _ = try await founder.succeed(["ban", "--undo", away.name])
                try await [away].waitUntilEach("is told of the end") { try await $0.status().ban == nil }
                try await Task.sleep(for: .seconds(3))
                #expect(try await founder.bans().isEmpty)
            }
        }
    }

    @Suite("An open network") struct Charters {
        @Test
        func `is closed at all members by its founder, or by a deputy while the founder is away`() async throws {
            try await TestNetwork.with([.quick("plaza", "ES", flags: ["--open"])]) { network in
                let founder = network.founder
                let deputy = try await network.add(.quick("deputy", "DE"), joining: founder.url)
                // This member joins without an invite, and its own settings say that the network is open.
                let member = try await network.add(
                    .quick("member", "US", flags: ["--open"]), joining: deputy.url)
                let stranger = try await network.add(.quick("stranger"), joining: nil)
                func expectRefusal(at nodes: [TestNode], _ sentence: String = "needs an invite") async throws {
                    for node in nodes {
                        let outcome = try await stranger.run(["join", node.url])
                        #expect(outcome.status == 1 && outcome.errors.contains(sentence), "\(node.name): \(outcome)")
                    }
                }
                try await [founder].waitUntilEach("knows both") { try await $0.status().members.alive == 2 }
                _ = try await founder.succeed(["network", "--add-deputy", deputy.name])
                try await [deputy, member].waitUntilEach("knows the deputy") {
                    try await $0.charter().deputies.map(\.name) == [deputy.name]
                }

                await founder.stop()
                _ = try await deputy.succeed(["network", "--close"])
                try await [member].waitUntilEach("follows the deputy") { try await !$0.charter().isOpen }
                try await expectRefusal(at: [deputy, member])
                _ = try await deputy.succeed(["network", "--open"])
                try await [member].waitUntilEach("opens again") { try await $0.charter().isOpen }

                // A member may refuse newcomers although the network is open.
                try await deputy.restart(["--admit-newcomers", "no"])
                try await expectRefusal(at: [deputy], "admits no newcomers")

                try await founder.setOpen(false)
                try await [deputy, member].waitUntilEach("follows the founder") { try await !$0.charter().isOpen }
                try await expectRefusal(at: [founder, member])

                // The deputy's bans apply everywhere, for as long as it is a deputy.
                _ = try await stranger.succeed(["join", try await member.succeed(["invite"])])
                try await [founder, deputy].waitUntilEach("knows the guest") { try await $0.peer(stranger) != nil }
                #expect(try await deputy.succeed(["ban", stranger.name]) == "“stranger” is banned from the network.")
                try await [founder, member].waitUntilEach("follows the ban") {
                    try await $0.peer(stranger)?.ban?.by.name == deputy.name
                }
                let refused = try await deputy.run(["ban", founder.name])
                #expect(refused.status == 1 && refused.errors.contains("cannot be banned"), "\(refused)")
                _ = try await founder.succeed(["network", "--remove-deputy", deputy.name])
                try await [founder, member].waitUntilEach("drops the ban") { try await $0.peer(stranger)?.ban == nil }
                try await [deputy].waitUntilEach("is told") { try await $0.charter().deputies.isEmpty }
                #expect(try await deputy.run(["network", "--open"]).status == 1)
            }
        }
    }
}
