import Foundation
import Primitives
import Testing

@testable import Operations
@testable import node

@Suite struct SilentMemberAdviceTests {
    private static let moment = WallTime(milliseconds: 1_777_593_600_000)
    private let time = HumanReadable.time(SilentMemberAdviceTests.moment)

    private func sentences(
        alive: Int = 0, suspect: Int = 0, dead: Int = 0, silent names: [String], withoutHTTP: [String] = [],
        haveStopped: Bool? = nil, isCutOff: Bool? = nil, url: String = "http://192.0.2.1:9090"
    ) -> [String] {
        var status = StatusView(
            id: NodeID(.zero), name: "attic", url: url, listen: "0.0.0.0:9090",
            dataDirectory: "/srv/potluck", software: "0.1.0", place: nil, network: NodeID(.zero), isFounder: true,
            isOpen: false, startedAt: Self.moment, members: MemberCounts(alive: alive, suspect: suspect, dead: dead),
            files: FileCounts(), stored: .zero, freeDisk: .zero, share: .zero, used: .zero, remaining: .zero,
            periodEnds: Self.moment, troubles: [], door: PublicServerView(), datagrams: DatagramsView(), liars: [])
        let absent = names.map {
            SilentMemberView(
                node: NodeReference(id: NodeID(.zero), name: $0), since: Self.moment, hasStopped: haveStopped)
        }
        let closed = withoutHTTP.map {
            SilentMemberView(node: NodeReference(id: NodeID(.zero), name: $0), answersDatagrams: true)
        }
        (status.silentMembers, status.isCutOff) = (absent + closed, isCutOff)
        return SilentMemberAdvice(status: status, option: " --data /srv").problems.map(\.sentence)
    }

    @Test func `one member that does not answer is named, with since when`() {
        #expect(
            sentences(alive: 1, dead: 1, silent: ["barn"]) == [
                "barn has not answered since \(time). Check whether it is running, or ask its operator; this node goes on without it."
            ])
        #expect(sentences(alive: 2, silent: []) == [])
    }

    @Test func `of many, the first are named`() {
        #expect(
            sentences(alive: 1, dead: 5, silent: ["a", "b", "c", "d", "e"]) == [
                "5 other members do not answer: a since \(time), b since \(time), c since \(time), and 2 more that `node peers "
                    + "--data /srv` shows. Check whether they are running, or ask their operators; this node goes on without them."
            ])
    }

    @Test func `where none answers, this node may be cut off`() {
        let sentence =
            "No other member answers, so this node may be cut off. Check whether this machine is online, and whether its "
            + "firewall and router let TCP and UDP through on port 9090. If all that is well, the others are not running: "
            + "barn since \(time)."
        #expect(sentences(dead: 1, silent: ["barn"]) == [sentence])
        // A member that has been slow to answer for long counts as silent.
        #expect(sentences(suspect: 1, silent: ["barn"]) == [sentence])
        #expect(sentences(suspect: 1, silent: []) == [])
        // It hears nothing of those that are not its neighbours.
        #expect(sentences(alive: 30, suspect: 1, silent: ["barn"], isCutOff: true) == [sentence])
    }

    @Test func `who was stopped is no sign that this node is cut off`() {
        #expect(
            sentences(suspect: 1, silent: ["barn"], haveStopped: true) == [
                "barn was stopped at \(time); this node goes on without it."
            ])
        #expect(
            sentences(suspect: 2, silent: ["barn", "attic"], haveStopped: true) == [
                "2 other members were stopped: barn since \(time), attic since \(time). This node goes on without them."
            ])
        // The other member may be running, so this node may be cut off.
        #expect(sentences(dead: 2, silent: ["barn"], haveStopped: true).first?.contains("may be cut off") == true)
    }

    @Test(arguments: ["http://pot.example", "https://pot.example", "http://pot.example:8080"])
    func `behind a web server, the way of HTTP is named by its URL`(url: String) {
        #expect(
            sentences(dead: 1, silent: [], url: url) == [
                "No other member answers, so this node may be cut off. Check whether this machine is online, whether \(url) can "
                    + "be opened from elsewhere, and whether its firewall and router let UDP through on port 9090. If all that "
                    + "is well, the others are not running."
            ])
    }

    @Test func `who answers, but not over HTTP, is named as well`() {
        #expect(
            sentences(alive: 2, silent: [], withoutHTTP: ["barn"]) == [
                "barn does not answer over HTTP, so no reader is sent there; `node peers --data /srv` says what to do."
            ])
    }
}
