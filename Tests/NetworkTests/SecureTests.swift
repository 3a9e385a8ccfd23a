import Foundation
import Primitives
import Testing
import Transport

extension NetworkTests {
    @Suite("Secure") struct Secure {
        @Test
        func `readers with https get the file, and are only sent to nodes with a certificate`() async throws {
            let authority = try await TestAuthority()
            let plans = [
                NodePlan(name: "publisher", country: "ZA", flags: try await authority.issue("publisher")),
                NodePlan(name: "secure", country: "DE", flags: try await authority.issue("secure")),
                NodePlan(name: "plain", country: "DE", flags: authority.trusting),
            ]
            try await TestNetwork.with(plans) { network in
                let publisher = network.founder
                let file = try network.makeFile("film.bin", .mebibytes(8))
                let link = try await publisher.post(file, replicas: 2)
                #expect(link.hasPrefix("https://127.0.0.1:\(publisher.port)/"))
                let client = try HTTPClient()
                func targets(of link: String) async throws -> Set<String> {
                    var targets: Set<String> = []
                    for _ in 0..<40 {
                        var request = HTTPClientRequest("GET", link)
                        // One reader stays at one node.
                        request.fields = [HeaderField(name: "User-Agent", value: "\(UUID())")]
                        // Smaller parts are never redirected.
                        (request.authority, request.range) = (authority.path, 0..<100_000)
                        let answer = try await client.send(request)
                        #expect([206, 302].contains(answer.status))
                        let location = answer.head.fields.value(of: "location")
                        targets.insert(location.map { $0.split(separator: "/f/")[0].description } ?? "here")
                    }
                    return targets
                }
                let secure = "https://127.0.0.1:\(try #require(network.nodes.first { $0.name == "secure" }).port)"
                let plain = "http://127.0.0.1:\(try #require(network.nodes.first { $0.name == "plain" }).port)"
                // The holders prove their addresses when the first reader comes.
                try await eventually("both are known", within: .seconds(20)) {
                    try await targets(of: link) == ["here", secure]
                }
                #expect(try await targets(of: link.replacing("https:", with: "http:")).contains(plain))
                var request = HTTPClientRequest("GET", link)
                (request.authority, request.redirects, request.answerLimit) = (authority.path, 2, .mebibytes(9))
                #expect(try await client.send(request).body == Array(Data(contentsOf: file)))
            }
        }
    }
}
