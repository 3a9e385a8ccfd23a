import Primitives
import Testing

@testable import Operations
@testable import node

@Suite struct StatusTests {
    private static let start = WallTime(milliseconds: 1_777_593_600_000)
    private static let end = start + .seconds(31 * 86_400)

    private func status(
        remaining: ByteCount = .gigabytes(60), share: ByteCount = .gigabytes(80), files: Int = 2, unaffordable: Int = 0,
        usedUpAt: WallTime? = nil, members: MemberCounts = MemberCounts(alive: 1), troubles: [Alert] = []
    ) -> StatusView {
        StatusView(
            id: NodeID(.zero), name: "attic", url: "http://192.0.2.1:8080", listen: "0.0.0.0:8080",
            dataDirectory: "/srv/potluck", software: "0.1.0", place: nil, network: NodeID(.zero), isFounder: true,
            isOpen: false, startedAt: Self.start, members: members, files: FileCounts(own: files),
            stored: .megabytes(700), freeDisk: .gigabytes(40), share: share, used: share - remaining,
            remaining: remaining, periodEnds: Self.end,
            troubles: troubles, door: PublicServerView(), datagrams: DatagramsView(), liars: [],
            outlook: AllowanceOutlook(
                allowance: .gigabytes(100), periodStarts: Self.start, files: files, unaffordable: unaffordable,
                usedUpAt: usedUpAt))
    }

    @Test func `the first lines say how the node is, and that nothing needs attention`() {
        let lines = StatusCommand.lines(status())
        #expect(lines[0] == "attic is running: it has 2 files for readers, and 1 other member answers.")
        #expect(lines[1] == "Nothing needs attention.")
        let place = lines.first { $0.hasPrefix("Place") }
        #expect(place?.contains("into /srv/potluck/node.yaml, as in “location: DE”") == true)
        #expect(
            StatusCommand.lines(status(members: MemberCounts())).contains {
                $0.contains("`node invite` lets others join")
            })
    }

    @Test func `an estimate of a restore is to be corrected, and is no reason to raise the share`() {
        var view = status(remaining: .zero)
        view.recovery = RecoveryView()
        #expect(view.problems().map { $0.sentence.contains("--share") } == [true])
        view.recovery?.isUsedEstimated = true
        #expect(view.problems().map { $0.sentence.contains("--used") && !$0.sentence.contains("--share") } == [true])
    }

    @Test func `a member that is slow to answer for a moment is not told as silence without advice`() {
        for (members, company) in [
            (MemberCounts(suspect: 1), "1 other member is slow to answer"),
            (MemberCounts(suspect: 2, left: 1), "2 other members are slow to answer"),
            (MemberCounts(left: 1), "all other members have left"),
        ] {
            let lines = StatusCommand.lines(status(members: members))
            #expect(lines[0] == "attic is running: it has 2 files for readers, and \(company).")
            #expect(lines[1] == "Nothing needs attention.")
        }
        let unreached = StatusCommand.lines(status(members: MemberCounts(alive: 2, withoutHTTP: 2)))
        #expect(unreached[0].hasSuffix(", and 2 other members do not answer over HTTP."))
        #expect(unreached.contains("Members        this node and 0 others, 2 not answering over HTTP"))
        let dead = StatusCommand.lines(status(members: MemberCounts(dead: 1)))
        #expect(dead[0].hasSuffix(", and no other member answers.") && dead[1] == "1 thing needs attention:")
    }

    @Test func `status and peers call a member's state the same`() {
        func lines(_ members: MemberCounts, _ silent: [SilentMemberView]? = nil) -> [String] {
            var status = status(members: members)
            status.silentMembers = silent
            return StatusCommand.lines(status)
        }
        func state(_ condition: PeerView.Condition, answersHTTP: Bool? = nil, since: WallTime? = nil) -> String {
            PeersCommand.state(
                PeerView(
                    id: NodeID(.zero), name: "cellar", url: "", condition: condition, isThisNode: false,
                    isFounder: false,
                    share: .gigabytes(8), periodSeconds: 86_400, answersHTTP: answersHTTP, silentSince: since))
        }
        let cellar = NodeReference(id: NodeID(.zero), name: "cellar")
        let start = "Members        this node and 0 others, 1 "
        #expect(state(.alive) == "alive" && state(.left) == "left")
        #expect(lines(MemberCounts(suspect: 1)).contains(start + "slow to answer"))
        #expect(state(.suspect) == "slow")
        let silent = [SilentMemberView(node: cellar, since: Self.start)]
        for members in [MemberCounts(suspect: 1), MemberCounts(dead: 1)] {
            #expect(lines(members, silent).contains(start + "not answering"))
        }
        #expect(state(.suspect, since: Self.start) == "not answering")
        #expect(state(.dead, since: Self.start) == "not answering")
        #expect(lines(MemberCounts(alive: 1, withoutHTTP: 1)).contains(start + "not answering over HTTP"))
        #expect(state(.alive, answersHTTP: false) == "no HTTP")
    }

    @Test func `a line that holds readers back needs attention, and a setting is named only if it is the limit`() {
        func lines(rate: BitRate? = nil, uplink: BitRate? = nil) -> [String] {
            var view = status()
            view.line = LineView(
                speed: SpeedView(bitsPerSecond: 7_600_000, isMeasured: true), downloads: 5,
                readersHeldBackBy: LineView.Limit(at: BitRate(bitsPerSecond: 7_600_000), rate: rate, uplink: uplink))
            return StatusCommand.lines(view)
        }
        let sentence =
            "- Downloads were slow in the last 10 minutes, because this node's line (7.6 Mbit/s) was full; invite "
            + "members with fast lines, and let them hold copies."
        #expect(lines()[2] == sentence)
        #expect(lines(rate: .megabits(100))[2] == sentence)
        #expect(lines(rate: .megabits(8))[2].contains("“rate”"))
        #expect(lines(rate: .megabits(100), uplink: .megabits(8))[2].contains("“uplink”"))
        #expect(LineView(downloads: 5).warning == nil)
    }

    @Test func `a banned node says first who banned it, and what to do`() {
        var status = status(members: MemberCounts(left: 1, banned: 2))
        status.ban = BanView(
            node: NodeReference(id: NodeID(.zero), name: "attic"),
            by: NodeReference(id: NodeID(.zero), name: "kitchen"),
            reason: "spam", withInvited: false, since: Self.start, isInEffect: true, isForAll: true)
        let lines = StatusCommand.lines(status)
        #expect(lines[1] == "1 thing needs attention:")
        #expect(
            lines[2]
                == "- Since \(HumanReadable.time(Self.start)): This node is banned from its network by “kitchen”, for this "
                + "reason: “spam”. Other members refuse its requests, and send it no readers; ask the operator of that "
                + "node to lift the ban.")
        #expect(lines.contains("Members        this node and 0 others, 1 left, 2 banned"))
    }

    @Test func `what a day has left is told for readers and for the rest, and its limit as one of a day`() throws {
        let today = DailyLimitView(
            limit: .gigabytes(8), used: .megabytes(148), remaining: .megabytes(6760), ends: Self.end, isBinding: true)
        #expect(
            AllowanceCommand.left(.megabytes(6760), of: .gigabytes(80), used: .megabytes(148), today: today)
                == "6.76 GB for readers today, 1.09 GB for copies and messages to other nodes")
        func share(days: Int) -> String {
            PeersCommand.share(
                PeerView(
                    id: NodeID(.zero), name: "attic", url: "", condition: .alive, isThisNode: true, isFounder: true,
                    share: .gigabytes(8), periodSeconds: days * 86_400))
        }
        #expect([1, 2, 8, 29].map(share) == Array(repeating: "8.00 GB/day", count: 4))
        #expect([7, 30].map(share) == ["8.00 GB/week", "8.00 GB/month"])
    }

    @Test func `flags that say what a running node does already are no change`() throws {
        let data = "/nowhere"
        func changes(_ overrides: [String: String]) throws -> [String: String] {
            try SettingsOptions.changes(
                overrides, to: status(), environment: ["NODE_REPLICAS": "2"], data: data)
        }
        #expect(try changes(["name": "attic", "replicas": "2"]) == [:])
        #expect(try changes(["name": "barn", "replicas": "3"]) == ["name": "barn", "replicas": "3"])
    }

    @Test func `files that wait for other members after a restart are told of`() {
        var waiting = status(files: 0, members: MemberCounts(dead: 1))
        waiting.files.unconfirmed = 1
        let lines = StatusCommand.lines(waiting)
        #expect(lines[0] == "attic is running: it has no files that it may serve yet, and no other member answers.")
        #expect(lines.contains { $0.hasPrefix("- 1 file is held here for others. The node is asking") })
    }

    @Test func `a node whose only file is damaged does not seem to be new`() {
        var damaged = status(files: 0, members: MemberCounts(dead: 1))
        damaged.files.filling = 1
        #expect(StatusCommand.lines(damaged)[0].hasPrefix("attic is running: it has no complete file, and"))
    }

    @Test func `files that other members have reported need attention`() {
        var reported = status()
        reported.reportedFiles = ["a.mp4", "b\u{1B}.mp4"].map { ReportedFileView(id: FileID(.zero), name: $0) }
        #expect(
            StatusCommand.lines(reported, option: " --data /srv")[1...2] == [
                "1 thing needs attention:",
                "- 2 files here were reported by other members: “a.mp4” and “b\u{FFFD}.mp4”. `node show --data /srv <file>` "
                    + "says why, and what you can do.",
            ])
        reported.reportedFiles = [ReportedFileView(id: FileID(.zero), name: "a.mp4")]
        #expect(StatusCommand.lines(reported)[2].hasPrefix("- 1 file here was reported by other members: “a.mp4”. "))
    }

    @Test func `an allowance that is used up needs attention, with until when and what to do`() {
        let used =
            "- This month's share is used up until \(HumanReadable.time(Self.end)): readers are sent to other nodes "
        for status in [status(remaining: .zero), status(remaining: .megabytes(5), unaffordable: 2)] {
            let lines = StatusCommand.lines(status, option: " --data /srv")
            #expect(lines[1] == "1 thing needs attention:")
            #expect(lines[2].hasPrefix(used))
            #expect(
                lines[2].hasSuffix(
                    "raise the share (now 80.0 GB of the 100 GB allowed) with `node allowance --data /srv --share …`."
                ))
        }
        let all = StatusCommand.lines(status(remaining: .zero, share: .gigabytes(100)))
        #expect(
            all[2].contains(
                "raise the allowance and the share (now both 100 GB) with `node allowance --set … --share …`"))
    }

    @Test func `a limit below what is sent already is told with what it means and what would do`() {
        var low = status(remaining: .zero, share: .megabytes(640))
        low.outlook?.leastToAnswer = ByteCount(824_400_000 as Int64)
        let end =
            "until \(HumanReadable.time(Self.end)), even for redirects and errors: until then, this node does not answer "
            + "readers at all. To answer them again, use `node allowance "
        #expect(
            StatusCommand.lines(low)[2] == "- This month's share is used up \(end)--share 830MB` or a higher limit.")
        low.outlook?.allowance = .megabytes(800)
        #expect(
            StatusCommand.lines(low)[2]
                == "- This month's share is used up \(end)--set 830MB/month --share 830MB` or a higher limit.")
        low.outlook?.leastToAnswer = nil
        low.today = DailyLimitView(
            limit: .megabytes(600), used: .megabytes(709), remaining: .zero, ends: Self.end, isBinding: true,
            leastToAnswer: .megabytes(1201))
        #expect(StatusCommand.lines(low)[2] == "- Today's limit is used up \(end)--daily 1.3GB` or a higher limit.")
    }

    @Test func `files that have become too large, and an end that is near, are told before`() {
        let some = StatusCommand.lines(status(remaining: .megabytes(300), unaffordable: 1))
        #expect(some[2].hasPrefix("- Only 300 MB is left for readers until "))
        #expect(some[2].contains("1 file here is larger"))
        let moment = Self.start + .seconds(20 * 86_400)
        #expect(
            StatusCommand.lines(status(usedUpAt: moment))[2].hasPrefix(
                "- At this rate, this month's share will be used up around \(HumanReadable.time(moment)). From then"))
    }

    @Test func `troubles come with the time since when, and silence of all others is one`() {
        let trouble = Alert(kind: .diskFull, sentence: "There is no room.", since: Self.start)
        let lines = StatusCommand.lines(status(members: MemberCounts(dead: 2), troubles: [trouble]))
        #expect(lines[1] == "2 things need attention:")
        #expect(lines[2] == "- Since \(HumanReadable.time(Self.start)): There is no room.")
        #expect(lines[3].hasPrefix("- No other member answers, so "))
    }
}
