import Foundation
import IOTestSupport
import Primitives
import Testing

extension NetworkTests {
    @Suite("A busy holder", .tags(.timingSensitive)) struct Busy {
        /// Pulses are so rare that a node seldom learns of a death from them during the test.
        private static let plans = [("durban", "ZA"), ("boston", "US"), ("berlin", "DE")].map { name, country in
            NodePlan(name: name, country: country, flags: ["--pulse", "120s"])
        }

        @Test
        func `that dies is passed over by who sends clients to it, until it answers again`()
            async throws
        {
            // The first pulse goes out at a random moment. If it finds the holder dead, the attempt shows nothing.
            var reason: String?
            for _ in 1...3 {
                reason = try await reasonForPassingOverDeadHolder()
                if reason != "does not answer" { break }
            }
            #expect(reason == "does not answer now, and is asked again until it does")
        }

        /// Kills a busy holder in a new network, and checks that clients avoid it until it is started again.
        private func reasonForPassingOverDeadHolder() async throws -> String? {
            var reason: String?
            try await TestNetwork.with(Self.plans) { network in
                // Too short for samples, so that busy processors cannot make a holder look slow.
                let file = try network.makeFile("film.bin", .kibibytes(250))
                let link = try await network.founder.post(file, replicas: 2)
                let victim = network.nodes[1]
                let identity = try await victim.status().id
                let readers = try Readers()
                defer { readers.leave() }
                let address = try CountryAddresses().first(in: "US")

                func crowd() async throws -> [Readers.Answer] {
                    let one = Readers.Question(link: link, address: address, followsRedirects: false)
                    return try await readers.ask(Array(repeating: one, count: 4))
                }
                func why() async throws -> View.Why {
                    let answer = try await readers.ask(
                        [.init(link: link + "?why", address: address, followsRedirects: false)])[0]
                    return try JSONDecoder().decode(View.Why.self, from: Data(contentsOf: answer.body))
                }

                let clock = ContinuousClock()
                let busy = clock.now + .seconds(4)
                while clock.now < busy {
                    for answer in try await crowd() { #expect(answer.location.hasPrefix(victim.url)) }
                    try await Task.sleep(for: .milliseconds(200))
                }
                await victim.kill()
                let died = clock.now
                var lastSent = died
                while clock.now < died + .seconds(6) {
                    if try await crowd().contains(where: { $0.location.hasPrefix(victim.url) }) { lastSent = clock.now }
                    try await Task.sleep(for: .milliseconds(50))
                }
                reportTiming("last redirect to a busy holder that died", lastSent - died)
                #expect(try await crowd().allSatisfy { !$0.location.hasPrefix(victim.url) })
                let decision: View.Decision = try await network.founder.ask(["why", link, "--from", "\(address)"])
                reason = decision.exclusions.first { $0.node.id == identity }?.reason

                try victim.start()
                try await victim.isUp()
                try await eventually("clients are sent to it again", within: .seconds(70)) {
                    try await why().choice == "redirect to \(identity)"
                }
            }
            return reason
        }
    }
}
