import Foundation
import IOTestSupport
import Testing

extension NetworkTests {
    @Suite("A holder whose TCP port is closed while its datagrams arrive") struct ClosedPort {
        private static let plans = [("hub", "ZA"), ("boston", "US"), ("tokyo", "JP"), ("berlin", "DE")].map {
            NodePlan(name: $0, country: $1)
        }

        /// The response to a reader in the founder's namespace, who follows redirects.
        private func read(
            _ link: String, _ agent: String, in village: Village, within seconds: Int = 10
        ) throws -> (status: String, seconds: Double) {
            let text = try village.inside(
                village.houses[0], "sh", "-c",
                "curl -sL -A '\(agent)' -m \(seconds) -o /dev/null -w '%{http_code} %{time_total}' '\(link)' || true")
            let parts = text.split(separator: " ")
            return (String(parts.first ?? ""), Double(parts.last ?? "") ?? 0)
        }

        @Test(.enabled(if: Village.obstacle == nil, "\(Village.obstacle ?? "")"))
        func `gets no readers until it is open again, and neither wrong links nor new files wait for it`() async throws
        {
            try await Addresses.withVillage(Self.plans) { village, nodes in
                let invite = try await nodes[0].succeed(["invite", "--uses", "3"])
                for node in nodes.dropFirst() {
                    try node.start(["join"] + node.settings, environment: ["NODE_INVITE": invite])
                }
                for node in nodes.dropFirst() { try await node.isUp() }
                try await eventually("all know each other", within: .seconds(30)) {
                    for node in nodes {
                        if try await node.status().members.alive != 3 { return false }
                    }
                    return true
                }
                let folder = nodes[0].directory.deletingLastPathComponent()
                func file(_ name: String, _ length: Int) throws -> URL {
                    let url = folder.appending(path: name)
                    try Data((0..<length).map { _ in UInt8.random(in: 0...255) }).write(to: url)
                    return url
                }
                let link = try await nodes[0].post(try file("film.bin", 1_000_000), replicas: 3)
                for number in 0..<8 { #expect(try read(link, "before \(number)", in: village).status == "200") }

                // After a pause without readers, holders have to prove again that they answer before readers are sent
                // there. The last check follows the last reader by a second, may take two, and holds for ten.
                try await Task.sleep(for: .seconds(15))
                let victim = village.houses[3]
                try village.block(.tcp, nodes[3].port, of: victim)
                let answers = try (0..<20).map { try read(link, "reader \($0)", in: village) }
                reportTiming("a download beside a closed port", answers.map(\.seconds).max() ?? 0)
                #expect(answers.allSatisfy { $0.status == "200" }, "\(answers)")

                let wrong = link.split(separator: "/f/")[0] + "/f/"
                for letter in ["b", "c", "d", "e", "f"] {
                    let answer = try read(wrong + String(repeating: letter, count: 51) + "a/x", "x", in: village)
                    #expect(answer.status == "404", "\(answer)")
                    reportTiming("a wrong link beside a closed port", answer.seconds)
                }
                for number in 0..<3 {
                    let posted = ContinuousClock.now
                    _ = try await nodes[number].post(try file("new \(number).bin", 20_000 + number), replicas: 2)
                    reportTiming("two copies beside a closed port", ContinuousClock.now - posted)
                }
                // For the first half minute, the node may simply have stopped, so its operator is not told yet.
                try await eventually("its operator is told", within: .seconds(40), every: .seconds(1)) {
                    try await nodes[0].succeed(["peers"]).contains("does not answer over HTTP")
                }

                try village.unblock(.tcp, nodes[3].port, of: victim)
                let back = try await eventually("it is taken back", within: .seconds(65), every: .seconds(1)) {
                    try await !nodes[0].succeed(["peers"]).contains("does not answer over HTTP")
                }
                figure("opened, taken back after", back)
            }
        }
    }
}
