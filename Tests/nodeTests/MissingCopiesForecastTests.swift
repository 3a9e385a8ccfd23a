import Primitives
import Testing

@testable import Operations
@testable import node

@Suite struct CopyForecastTests {
    /// The details of a file for which three copies are wanted.
    private func detail(
        copies: Int, without states: [MemberWithoutCopyView.State]?, away: [String] = []
    ) -> FileDetailView {
        let file = FileView(
            id: FileID(.zero), name: "a.mp4", mediaType: "video/mp4", length: .megabytes(12), link: "",
            publisher: NodeID(.zero), publisherName: "attic", isOwn: true, copy: CopyView(state: .complete),
            replicas: copies,
            replicasWanted: 3, postedAt: WallTime(milliseconds: 0), expires: nil, standing: .offered)
        let members = states.map { states in
            states.enumerated().map { index, state in
                MemberWithoutCopyView(node: NodeReference(id: NodeID(.zero), name: "m\(index)"), state: state)
            }
        }
        return FileDetailView(
            file: file, pieceSize: .mebibytes(1), pieceCount: 12, sha256: nil,
            holders: away.map {
                HolderView(
                    node: NodeReference(id: NodeID(.zero), name: $0), isComplete: true, isAlive: false,
                    isPublisher: false,
                    isThisNode: false)
            }, trackers: [],
            withoutCopy: members)
    }

    @Test func `copies on all members are enough, and a member that can take one is waited for`() {
        #expect(MissingCopiesForecast(detail(copies: 3, without: nil)) == .complete)
        #expect(MissingCopiesForecast(detail(copies: 4, without: [])) == .complete)
        #expect(MissingCopiesForecast(detail(copies: 1, without: [])) == .everywhere)
        #expect(MissingCopiesForecast(detail(copies: 0, without: [])) == .everywhere)
        #expect(MissingCopiesForecast(detail(copies: 1, without: [.waiting])) == .growing)
        #expect(MissingCopiesForecast(detail(copies: 1, without: [.away, .receiving])) == .growing)
        // Nil: enough members can take the rest, or the node does not report them.
        #expect(MissingCopiesForecast(detail(copies: 1, without: nil)) == .growing)
    }

    @Test func `members that are away, exhausted or full are named`() {
        let outlook = MissingCopiesForecast(detail(copies: 0, without: [.away, .noAllowance, .noDisk, .away]))
        guard case .stuck(let members) = outlook else {
            Issue.record("\(outlook)")
            return
        }
        #expect(
            MissingCopiesForecast.reasons(members)
                == "m0 and m3 do not answer, and m1 has too little allowance to lend, and m2 has too little room on its disk, or "
                + "a faulty disk"
        )
        let obstacles: [MemberWithoutCopyView.Obstacle] = [.unreached, .declined, .publisherShare, .sourceUnreached]
        let others = obstacles.enumerated().map { index, obstacle in
            MemberWithoutCopyView(
                node: NodeReference(id: NodeID(.zero), name: "n\(index)"), state: .waiting, obstacle: obstacle)
        }
        #expect(others.allSatisfy { !$0.canFinish })
        #expect(
            MissingCopiesForecast.reasons(others)
                == "n3 cannot fetch it from here: others cannot reach this node at its URL (`node status` says what to do), "
                + "and n0 cannot be reached at its URL (`node status` there says why), and n1 declined it because its operator refuses it (`node deny`, or "
                + "“accept” or “deny” in node.yaml there), and is asked again within ten minutes, and n2 has reached its limit "
                + "for this publisher")
        #expect(MissingCopiesForecast.reasons(Array(repeating: members[0], count: 5)) == "5 members do not answer")
    }

    @Test func `the bar is full when all copies are there that can be now`() {
        #expect(MissingCopiesForecast.goal(detail(copies: 0, without: [.waiting])) == 1)
        #expect(MissingCopiesForecast.goal(detail(copies: 1, without: [.away])) == 1)
        #expect(MissingCopiesForecast.goal(detail(copies: 1, without: nil)) == 3)
        #expect(MissingCopiesForecast.goal(detail(copies: 2, without: [.waiting, .waiting])) == 3)
    }

    @Test func `one sentence says how many copies there are and when the rest follow`() {
        #expect(
            ReplicationWaiter.sentence(name: "a.mp4", copies: 3, wanted: 3) == "3 copies of “a.mp4” on other nodes.")
        #expect(
            ReplicationWaiter.sentence(name: "a.mp4", copies: 1, wanted: 3)
                == "1 copy of “a.mp4”, on every other node that may hold it; 2 more follow as members join."
        )
        #expect(
            ReplicationWaiter.sentence(name: "a.mp4", copies: 0, wanted: 3)
                == "“a.mp4” is only on this node; other nodes take copies as they join.")
    }

    @Test func `copies on members that do not answer count again when those do`() {
        let away = detail(copies: 0, without: [], away: ["cellar"])
        #expect(MissingCopiesForecast.returning(away) == "1 more when cellar answers again")
        #expect(ShowCommand.copies(away) == "0 of 3 wanted; 1 more when cellar answers again; more as members join")
        #expect(
            ReplicationWaiter.sentence(
                name: "a.mp4", copies: 0, wanted: 3, returning: MissingCopiesForecast.returning(away))
                == "No copy of “a.mp4” on other nodes that answer; 1 more when cellar answers again.")
        #expect(
            MissingCopiesForecast.returning(detail(copies: 2, without: [], away: ["cellar", "barn"]))
                == "1 more when cellar and barn answer again")
        #expect(MissingCopiesForecast.returning(detail(copies: 1, without: nil, away: ["cellar"])) == nil)
        #expect(MissingCopiesForecast.returning(detail(copies: 3, without: [], away: ["cellar"])) == nil)
    }

    @Test func `below the list of files stands when there will be more copies`() {
        func remark(copies: Int, possible: Int?, _ members: MemberCounts) -> String? {
            var file = detail(copies: copies, without: nil).file
            file.replicasPossible = possible
            return ListCommand.remark(on: [file], members)
        }
        let start = "If a file has fewer copies than wanted, such as 1/3, more follow as members join"
        #expect(remark(copies: 1, possible: 1, MemberCounts(alive: 1)) == start + ".")
        #expect(remark(copies: 0, possible: 0, MemberCounts(dead: 1)) == start + " or answer again.")
        #expect(remark(copies: 0, possible: 1, MemberCounts(suspect: 1)) == start + " or answer again.")
        // There is no remark if another member can take a copy, or the number of possible copies is unknown.
        #expect(remark(copies: 0, possible: 1, MemberCounts(alive: 1)) == nil)
        #expect(remark(copies: 3, possible: 3, MemberCounts(alive: 3, dead: 1)) == nil)
        #expect(remark(copies: 0, possible: nil, MemberCounts(dead: 1)) == nil)
    }

    @Test func `a file is shown with what is wanted and when there will be more`() {
        #expect(ShowCommand.copies(detail(copies: 1, without: [])) == "1 of 3 wanted; more as members join")
        #expect(
            ShowCommand.copies(detail(copies: 0, without: [.waiting]))
                == "0 of 3 wanted; 1 more if m0 takes it, the rest as members join")
        #expect(
            ShowCommand.copies(detail(copies: 0, without: [.receiving, .waiting, .away]))
                == "0 of 3 wanted; 1 more is on its way, 1 more if m1 takes it, the rest as members join; m2 does not "
                + "answer")
        #expect(
            ShowCommand.copies(detail(copies: 0, without: [.noAllowance])).hasPrefix(
                "0 of 3 wanted; m0 has too little "))
        #expect(ShowCommand.copies(detail(copies: 3, without: nil)) == "3 of 3 wanted besides the publisher's own")
        #expect(ShowCommand.copies(detail(copies: 1, without: nil)) == "1 of 3 wanted besides the publisher's own")
    }
}
