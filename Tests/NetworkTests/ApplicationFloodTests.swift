import Foundation
import Membership
import Primitives
import Testing

@testable import Transport

extension NetworkTests {
    @Suite struct ApplicationFlood {
        private struct Requests: Decodable {
            struct Request: Decodable { let name: String }
            let requests: [Request]
        }

        @Test func `of ten thousand stays within the part for strangers, and keeps no accepted node out`() async throws
        {
            let plans = [NodePlan.quick("anna", flags: ["--share", "200MB"])]
            try await TestNetwork.with(plans) { network in
                let (anna, guest) = (network.founder, try network.guest("ben"))
                _ = try await anna.succeed(["requests", "--on"])
                try guest.start(["join", "--ask", anna.url] + guest.settings)
                try await guest.isUp()
                try await guest.waitUntilLogHas("has asked")
                let (id, before) = (try #require(NodeID(try await anna.status().id)), try await anna.allowance())

                var (statuses, run) = ([Int: Int](), String?.none)
                for _ in 0..<10_000 {
                    let answer = try await Self.apply(to: id, at: anna.port, run: run)
                    statuses[HTTPText.status(of: answer), default: 0] += 1
                    run =
                        run
                        ?? String(decoding: answer, as: UTF8.self).firstMatch(of: /Potluck-Run: (\S+)/).map {
                            String($0.1)
                        }
                }
                let after = try await anna.allowance()
                let spent = after.spent(on: "answers") - before.spent(on: "answers")
                figure(
                    "ten thousand requests to join cost",
                    "\(ByteCount(spent)); statuses \(statuses.sorted { $0.key < $1.key })")
                #expect(statuses[200] == 49 && statuses[0, default: 0] > 5000)
                // The packets that end the last answered connection are known only afterwards.
                #expect(spent <= ByteCount.megabytes(200).percent(3).bytes / 8 + 500)
                // The kernel answers the opening and the end of any connection, before the node knows what it is for.
                let unanswered = after.spent(on: "serving") - before.spent(on: "serving")
                figure("  the connections without an answer", ByteCount(unanswered))
                #expect(unanswered <= 10_000 * 140)
                #expect(after.spent(on: "overlay") - before.spent(on: "overlay") < 20_000)
                let kept: Requests = try await anna.ask(["requests"])
                #expect(kept.requests.count == 50 && kept.requests.first?.name == guest.name)

                _ = try await anna.succeed(["requests", "--accept", guest.name])
                try await eventually("the accepted node joins", within: .seconds(180)) {
                    try await guest.succeed(["status"]).contains("1 other member answers")
                }
                await guest.stop()
            }
        }

        private static func apply(to member: NodeID, at port: UInt16, run: String?) async throws -> [UInt8] {
            let (stranger, path) = (Identity.generate(), PeerRequestKind.application.path)
            let body = Application(
                JoinRequest(by: stranger, invite: nil), name: "flood", url: "http://flood.example", place: nil,
                monthlyShare: .gigabytes(1), message: String(repeating: "a", count: Application.messageLimit)
            ).wireBytes
            let fields = RequestSigner(identity: stranger).fields(
                method: "POST", target: path, body: body, receiver: member, run: run, at: Mallory.now)
            let request = HTTPText.request("POST", path, fields, length: body.count) + body
            return try await blocking {
                let descriptor = try RudeSocket.connect(to: port)
                defer { close(descriptor) }
                RudeSocket.write(request, to: descriptor)
                return RudeSocket.read(from: descriptor)
            }
        }
    }
}
