import ArgumentParser
import Foundation
import Primitives
import Testing

@testable import Operations
@testable import node

@Suite struct ArgumentTests {
    @Test func `an invite comes from the argument, the environment or standard input`() throws {
        let environment = ["NODE_INVITE": "potluck1env"]
        #expect(try JoinCommand.peer("potluck1arg", environment: environment) { nil } == "potluck1arg")
        #expect(try JoinCommand.peer(nil, environment: environment) { nil } == "potluck1env")
        #expect(try JoinCommand.peer("-", environment: environment) { "  potluck1in \n" } == "potluck1in")
        #expect(throws: CommandError.self) { try JoinCommand.peer(nil, environment: [:]) { nil } }
        #expect(throws: CommandError.self) { try JoinCommand.peer("-", environment: environment) { nil } }
        #expect(throws: CommandError.self) {
            try JoinCommand.peer(String(repeating: "x", count: 5000), environment: [:]) { nil }
        }
    }

    @Test(arguments: [
        ("/srv/potluck-2.d", "/srv/potluck-2.d"), ("/srv/my node", "'/srv/my node'"), ("/it's/a", "'/it'\\''s/a'"),
    ])
    func `advice names a directory so that a shell takes it`(path: String, word: String) {
        #expect(DataOption.quoted(path) == word)
    }

    @Test(arguments: [
        ("90s", 90), ("30m", 1800), ("12h", 43_200), ("7d", 604_800), ("0s", nil), ("-1d", nil), ("d", nil), ("", nil),
        ("1w", nil), ("1.5h", 5400), ("10 Min", 600), ("250ms", nil), ("36500d", 3_153_600_000),
        ("99999999999999999d", nil),
    ])
    func `lifetimes are a number and a unit`(text: String, seconds: Int?) {
        #expect(InviteCommand.seconds(in: text) == seconds)
    }

    @Test(arguments: [
        ["post", "a", "--replicas", "256"], ["post", "a", "b", "--name", "x"], ["post", "a", "--type", "video"],
        ["post"], ["why", "x"], ["frobnicate"], ["status", "--jason"], ["unpost"], ["deny"], ["report", "x"],
        ["report", "--reason", "x"], ["deny", "--list", "--undo"], ["deny", "--list", "--legal"],
        ["deny", "--list", "cellar"], ["ban"], ["ban", "--list", "cellar"], ["ban", "--undo"],
        ["ban", "--undo", "cellar", "--with-invited"], ["network", "--open", "--close"],
        ["invite", "--revoke"], ["invite", "--list", "--revoke", "all"], ["simulate"],
        ["simulate", "x", "--days", "0"],
        ["simulate", "x", "--days", "367"], ["simulate", "x", "--seed", "-1"], ["simulate", "--swarm"],
        ["simulate", "x", "--swarm", "--seeds", "1"],
        ["simulate", "x", "--seeds", "1", "--seed", "1"], ["simulate", "x", "--seeds", "1-2", "--report", "y"],
        ["simulate", "x", "--seeds", "1", "--log"], ["simulate", "--swarm", "--seeds", "1-2", "--log"],
    ])
    func `mistakes in arguments are refused before anything is done`(arguments: [String]) {
        #expect(throws: (any Error).self) { try NodeCommand.parseAsRoot(arguments) }
    }

    @Test(arguments: [
        "init", "run", "join", "invite", "leave", "post", "unpost", "list", "show", "get", "deny", "report", "ban",
        "network", "status", "peers", "allowance", "why", "simulate",
    ])
    func `every command explains itself`(name: String) {
        #expect(NodeCommand.helpMessage(columns: 100).contains("  \(name) "))
    }

    @Test func `settings on the command line become overrides by the keys of node.yaml`() throws {
        let command = try NodeCommand.parseAsRoot([
            "run", "--name", "attic", "--private", "--trusted-proxies", "10.0.0.0/8", "127.0.0.1/32", "--allowance",
            "10GB/month",
        ])
        let run = try #require(command as? RunCommand)
        #expect(
            run.options.overrides == [
                "name": "attic", "private": "true", "trustedProxies": "10.0.0.0/8,127.0.0.1/32",
                "allowance": "10GB/month",
            ])
    }
}

@Suite struct ExpiryParserTests {
    private let now = WallTime(milliseconds: 1_777_636_800_000)

    @Test func `a posting ends after a time, or on a day`() throws {
        #expect(ExpiryParser.time(in: "12h", after: now) == now + .seconds(43_200))
        #expect(ExpiryParser.time(in: "30d", after: now) == now + .seconds(30 * 86_400))
        let zone = try #require(TimeZone(identifier: "Europe/Berlin"))
        #expect(ExpiryParser.time(in: "2027-01-31", after: now, zone: zone)?.milliseconds == 1_801_350_000_000)
    }

    @Test(arguments: [
        "", "soon", "0d", "-1d", "2027-02-30", "2027-1-31", "31.1.2027", "9999999d", "99999999999999999d",
    ])
    func `what is neither is nothing`(text: String) {
        #expect(ExpiryParser.time(in: text, after: now) == nil)
    }
}

@Suite struct EndingOutputTests {
    private let file = FileID(Bytes32(1, 2, 3, 4))

    private func view(_ id: FileID, _ name: String, by publisher: String? = nil) -> FileView {
        FileView(
            id: id, name: name, mediaType: "video/mp4", length: .megabytes(30), link: "http://x/f/\(id)/\(name)",
            publisher: NodeID(.zero), publisherName: publisher, isOwn: publisher == nil,
            copy: CopyView(state: .complete), replicas: 1,
            replicasWanted: 3, postedAt: WallTime(milliseconds: 1_777_636_800_000), standing: .offered)
    }

    @Test func `a changed file leaves the one that had its name online, and says how that ends`() {
        let old = FileID(Bytes32(9, 2, 3, 4))
        let posted = PostedView(
            id: file, link: "", name: "a.mp4", length: .zero, sha256: "", replicasWanted: 3)
        func remark(_ files: [FileView]) -> String? {
            PostCommand.remark(onNamesakesOf: posted, among: files, option: " --data /srv")
        }
        let (time, letters) = (
            HumanReadable.time(WallTime(milliseconds: 1_777_636_800_000)), old.description.prefix(12)
        )
        #expect(remark([view(file, "a.mp4"), view(old, "b.mp4"), view(old, "a.mp4", by: "cellar")]) == nil)
        #expect(
            remark([view(old, "a.mp4")])
                == "Another file with this name (30.0 MB, posted \(time)) is still online under its own link; "
                + "`node unpost --data /srv \(letters)` withdraws it.")
        #expect(
            remark([view(old, "a.mp4"), view(old, "a.mp4")])
                == "2 other files with this name are still online under their own links; "
                + "`node unpost --data /srv \(letters) \(letters)` withdraws them.")
    }

    @Test func `taking back a file says which one that was, where another node's is called the same`() {
        let other = FileID(Bytes32(9, 2, 3, 4))
        let withdrawn = WithdrawnView(id: file, name: "a.mp4", holders: 0)
        #expect(
            UnpostCommand.remark(on: withdrawn, among: [view(file, "a.mp4"), view(other, "b.mp4", by: "cellar")]) == nil
        )
        #expect(
            UnpostCommand.remark(on: withdrawn, among: [view(file, "a.mp4"), view(other, "a.mp4", by: "cellar")])
                == "This withdrew the file posted here (\(file.description.prefix(12))). Another file with this name, posted by "
                + "cellar (\(other.description.prefix(12))), stays.")
    }

    @Test func `leaving does not say that a service stays stopped`() {
        let remark = LeaveCommand.remark(onLinksAt: "http://x:1", hasPosted: true, isService: true)
        #expect(remark.contains("when the service has started this node again") && !remark.contains("you start"))
        #expect(
            LeaveCommand.sentence(LeavingView(left: 0, of: 0), isService: true)
                == "This node has left; it held nothing for others.")
    }

    @Test func `leaving says which links stop working, and until when`() {
        let start = "Links that begin with http://x:1 stop working. "
        let end = " Links that begin with another member's URL go on working."
        #expect(
            LeaveCommand.remark(onLinksAt: "http://x:1", hasPosted: true)
                == start + "Links to files posted here work again when you start this node. Links to other files work "
                + "again when it rejoins that network." + end)
        #expect(
            LeaveCommand.remark(onLinksAt: "http://x:1", hasPosted: false)
                == start + "They work again when this node is in that network again." + end)
    }

    @Test func `taking back, denying and leaving are said in a sentence`() {
        #expect(
            UnpostCommand.sentence(WithdrawnView(id: file, name: "a.mp4", holders: 0))
                == "“a.mp4” is withdrawn; no other member had a copy.")
        #expect(
            UnpostCommand.sentence(WithdrawnView(id: file, name: "a.mp4", holders: 3))
                == "“a.mp4” is withdrawn; 3 other nodes delete their copies.")
        for (holders, away, end) in [
            (1, 1, "1 other node deletes its copy when it answers again."),
            (2, 2, "2 other nodes delete their copies when they answer again."),
            (3, 1, "3 other nodes delete their copies, 1 of them when it answers again."),
        ] {
            #expect(
                UnpostCommand.sentence(WithdrawnView(id: file, name: "a.mp4", holders: holders, holdersAway: away))
                    == "“a.mp4” is withdrawn; " + end)
        }
        let cellar = NodeReference(id: NodeID(.zero), name: "cellar")
        for (others, who) in [([cellar], "cellar has"), ([cellar, cellar, cellar], "cellar and 2 other nodes have")] {
            #expect(
                UnpostCommand.sentence(WithdrawnView(id: file, name: "a.mp4", holders: 0, otherPublishers: others))
                    == "“a.mp4” is withdrawn here, but \(who) posted the same content: its links go on working, and copies "
                    + "stay. To stop holding and serving the file here, use `node deny "
                    + "\(file.description.prefix(12))`.")
        }
        #expect(
            UnpostCommand.sentence(WithdrawnView(id: file, name: "a.mp4", holders: 1, otherNames: ["b.mp4", "c.mp4"]))
                == "“a.mp4” is withdrawn, with its other links “b.mp4” and “c.mp4”; 1 other node deletes its copy.")
        #expect(
            DenyCommand.sentence(DenialView(kind: .publisher, id: "x", name: "cellar"), isUndone: false)
                == "This node no longer holds or serves files that “cellar” posts. This applies until cellar takes a new "
                + "identity.")
        var denial = DenialView(kind: .file, id: file.description, name: "a.mp4", forLegalReasons: true)
        let reason = " Readers are told that this is for legal reasons."
        #expect(
            DenyCommand.sentence(denial, isUndone: false) == "This node no longer holds or serves “a.mp4”." + reason)
        #expect(DenyCommand.sentence(denial, isUndone: true) == "This node may hold and serve “a.mp4” again.")
        #expect(DenyCommand.table([denial]).lines()[1].hasPrefix("file (legal)  a.mp4  "))
        denial.isPostedHere = true
        #expect(
            DenyCommand.sentence(denial, isUndone: false, option: " --data /srv")
                == "This node no longer serves “a.mp4”. It was posted here, so other nodes still do; "
                + "`node unpost --data /srv \(file.description.prefix(12))` withdraws it." + reason)
        #expect(
            LeaveCommand.sentence(LeavingView(left: 0, of: 0))
                == "This node has left and stopped; it held nothing for others."
        )
        #expect(
            LeaveCommand.sentence(LeavingView(left: 0, of: 2))
                == "This node has left and stopped; 2 files it held are still served by others.")
        #expect(
            LeaveCommand.sentence(LeavingView(left: 1, of: 3))
                == "This node has left and stopped; 2 of 3 files it held are still served by others.")
        for (left, named) in [(1, "“a.mp4” is not."), (5, "“a.mp4” and 4 more are not.")] {
            #expect(
                LeaveCommand.sentence(LeavingView(left: left, of: 9, leftFiles: [file]), [view(file, "a.mp4")])
                    == "This node has left and stopped; \(9 - left) of 9 files it held are still served by others; \(named)"
            )
        }
    }

    @Test func `leaving names the files that are on this node only, and where they stay`() {
        func sentence(_ view: LeavingView) -> String {
            LeaveCommand.sentence(view, [self.view(file, "a.mp4")], in: "/srv/p")
        }
        let place = "in its data directory, /srv/p; do not delete it."
        #expect(
            sentence(LeavingView(left: 0, of: 5, elsewhere: 4, onlyHere: 1, onlyHereFiles: [file]))
                == "This node has left and stopped; 4 of 5 files it held are still served by others. “a.mp4” is only on this node, "
                + "and remains \(place)")
        #expect(
            sentence(LeavingView(left: 3, of: 3, leftFiles: [file], elsewhere: 0, onlyHere: 3, onlyHereFiles: [file]))
                == "This node has left and stopped; 0 of 3 files it held are still served by others. “a.mp4” and 2 more are only on "
                + "this node, and remain \(place)")
        #expect(
            sentence(LeavingView(left: 1, of: 2, leftFiles: [file], elsewhere: 1, onlyHere: 0))
                == "This node has left and stopped; 1 of 2 files it held is still served by others; “a.mp4” is not.")
    }

    @Test func `a network that was left may have copies, and both leaving and taking back say so`() {
        let time = WallTime(milliseconds: 1_777_636_800_000)
        let network = LeftNetwork(founder: NodeID(.zero), founderName: "kitchen", at: time)
        func sentence(holders: Int) -> String {
            UnpostCommand.sentence(WithdrawnView(id: file, name: "a.mp4", holders: holders, leftNetworks: [network]))
        }
        let elsewhere =
            "This node has left the network that kitchen founded. Its members may still serve copies, and delete them when "
            + "this node joins that network again."
        #expect(sentence(holders: 0) == "“a.mp4” is withdrawn here. " + elsewhere)
        #expect(sentence(holders: 2) == "“a.mp4” is withdrawn; 2 other nodes delete their copies. " + elsewhere)

        let advice =
            " To end that, use `node unpost` before it leaves, or after it has joined that network again."
        let one = "After this node has left, members that have a copy of “a.mp4” go on serving it"
        #expect(LeaveCommand.remark(on: []) == nil)
        #expect(LeaveCommand.remark(on: [("a.mp4", nil)]) == one + ", because it never expires." + advice)
        #expect(LeaveCommand.remark(on: [("a.mp4", time)]) == one + " until \(HumanReadable.time(time))." + advice)
        let many = "After this node has left, members that have copies of the 2 files posted here go on serving them"
        #expect(LeaveCommand.remark(on: [("a", time), ("b", time)]) == many + " until they expire." + advice)
        #expect(
            LeaveCommand.remark(on: [("a", time), ("b", nil)]) == many + " until they expire, and 1 of them never does."
                + advice)
    }
}

@Suite struct OutputTests {
    @Test func `who was caught is told in a sentence, with what can be done`() throws {
        let misdeeds = FalseDataCounts(
            wrongPieces: 3, falseDigests: 1, falseLengths: 0, lastAt: WallTime(milliseconds: 1_777_636_800_000))
        #expect(HumanReadable.misdeeds(misdeeds) == "3 wrong pieces, 1 false digest")
        func peer(_ name: String, _ misdeeds: FalseDataCounts?) -> PeerView {
            PeerView(
                id: NodeID(Bytes32(1, 2, 3, 4)), name: name, url: "http://192.0.2.1:8080", place: nil,
                condition: .alive, isThisNode: false, isFounder: false, share: .megabytes(300), periodSeconds: 86_400,
                remaining: nil, freeDisk: nil, load: nil, roundTripMilliseconds: nil, misdeeds: misdeeds)
        }
        #expect(PeersCommand.table([peer("attic", nil)]).lines().last?.contains(" 300 MB/day ") == true)
        var other = peer("attic", nil)
        (other.remaining, other.freeDisk, other.roomForOthers) = (.zero, .gigabytes(40), .gigabytes(4))
        // Other members report rounded values; this node knows its own exactly.
        #expect(PeersCommand.table([other]).lines().last?.contains(" 0 B  300 MB/day  ≥ 4.00 GB ") == true)
        other.isThisNode = true
        #expect(PeersCommand.table([other]).lines().last?.contains(" 0 B  300 MB/day  4.00 GB ") == true)
        let remarks = PeersCommand.remarks([peer("attic", nil), peer("cellar", misdeeds)])
        #expect(remarks.count == 1)
        #expect(remarks.first?.contains("was caught lying, with 3 wrong pieces, 1 false digest, last at ") == true)
        #expect(remarks.first?.hasSuffix("` refuses the files that it posts.") == true)
    }

    @Test func `a post says beforehand what it costs`() {
        let estimate = EstimateView(
            length: .megabytes(256), replicas: 3, otherMembers: 4, copies: .megabytes(768), share: .gigabytes(8),
            remainingForReplication: .gigabytes(4), periodEnds: WallTime(milliseconds: 0), freeDisk: .gigabytes(40))
        #expect(
            PostCommand.lines(estimate, of: "“a.mp4”") == [
                "“a.mp4”: 256 MB of the 40.0 GB that can still be stored here.",
                "3 copies on other nodes (768 MB in all): about 256 MB sent from here, 3.2 % of this period's share of 8.00 GB.",
            ])
        // A known file may cost nothing, but that is certain only when the node has read it.
        #expect(
            PostCommand.lines(estimate, of: "“a.mp4”", mayHaveCopies: true).last?.hasSuffix(
                "about 256 MB sent from here, 3.2 % of this period's share of 8.00 GB, unless they exist already.")
                == true)
    }

    private func posted(
        _ name: String, before: WallTime? = nil, now: WallTime? = nil, isAsAsked: Bool = true
    ) throws -> String {
        let json = #"{"name":"a.mp4","mediaType":"video/mp4"}"#
        let link = "http://192.0.2.1:8080/f/x/a.mp4"
        var view = PostedView(
            id: FileID(.zero), link: link, name: name, length: .zero, sha256: "", replicasWanted: 3)
        if !isAsAsked { view.kept = try JSONDecoder().decode(KeptPropertiesView.self, from: Data(json.utf8)) }
        let earlier = EarlierPostView(
            name: "a.mp4", mediaType: "video/mp4", link: link, expires: before, expiresNow: now)
        return PostCommand.sentences(earlier, view, asking: MediaType.of(name: name))
    }

    @Test func `what is posted again is told to be the same, under which name, and until when`() throws {
        let (soon, later) = (WallTime(milliseconds: 1_777_636_800_000), WallTime(milliseconds: 1_777_723_200_000))
        let known = "“a.mp4” was already posted here, and takes no extra space. It "
        #expect(try posted("a.mp4") == known + "never expires, as before.")
        #expect(
            try posted("a.mp4", before: soon)
                == known + "no longer expires; before, it would have expired at \(HumanReadable.time(soon)).")
        #expect(
            try posted("a.mp4", before: soon, now: later)
                == known + "now expires at \(HumanReadable.time(later)), not at \(HumanReadable.time(soon)).")
        #expect(
            try posted("b.zip", before: soon, now: soon, isAsAsked: false)
                == "This content was already posted here as “a.mp4”, and takes no extra space. "
                + "http://192.0.2.1:8080/f/x/a.mp4 works as well, and `node unpost a.mp4` ends all links to it. It "
                + "expires at \(HumanReadable.time(soon)), as before. To change that, post it with --replace.")
    }

    @Test func `what replaces an earlier post says what becomes of its link`() {
        let link = "http://192.0.2.1:8080/f/x/a.mp4"
        func replaced(by name: String) -> String {
            let view = PostedView(
                id: FileID(.zero), link: "", name: name, length: .zero, sha256: "", replicasWanted: 3)
            let earlier = EarlierPostView(name: "a.mp4", mediaType: "video/mp4", link: link)
            return PostCommand.sentences(replacing: earlier, view, option: " --data /srv")
        }
        #expect(
            replaced(by: "my b.mp4")
                == "This content was posted here as “a.mp4” before, and is now called “my b.mp4”. \(link) works as well, and "
                + "`node unpost --data /srv 'my b.mp4'` ends all links to it. It never expires, as before.")
        #expect(
            replaced(by: "a.mp4")
                == "This replaces the earlier settings of “a.mp4”; its link stays the same. It never expires, as before."
        )
    }

    @Test func `a list says when links end, and which others there are`() throws {
        let time = WallTime(milliseconds: 1_777_636_800_000)
        let node = "http://x/f/\(FileID(.zero))/"
        func file(_ name: String, expires: WallTime? = nil, _ otherNames: [String]? = nil) -> FileView {
            FileView(
                id: FileID(.zero), name: name, mediaType: "video/mp4", length: .megabytes(12), link: node + name,
                publisher: NodeID(.zero), isOwn: true, copy: CopyView(state: .complete), replicas: 1, replicasWanted: 3,
                postedAt: time,
                expires: expires, standing: .offered, otherNames: otherNames)
        }
        let plain = ListCommand.table([file("a.mp4")]).lines()
        #expect(plain[0].split(separator: " ") == ["NAME", "SIZE", "FROM", "HERE", "COPIES", "POSTED", "LINK"])
        let end = time + .seconds(86_400)
        let lines = ListCommand.table([
            file("a.mp4", expires: end), file("b.mp4", ["c.mp4"]), file("d.mp4", ["e.mp4", "f.mp4", "g.mp4"]),
        ]).lines()
        #expect(lines[0].split(separator: " ").suffix(3) == ["POSTED", "ENDS", "LINK"])
        #expect(lines[1].hasSuffix("  \(HumanReadable.time(time))  \(HumanReadable.time(end))  \(node)a.mp4"))
        let names = ["b.mp4", "also c.mp4", "d.mp4", "also e.mp4", "also f.mp4", "also g.mp4"]
        #expect(lines.count == 2 + names.count)
        for (line, name) in zip(lines.dropFirst(2), names) {
            #expect(line.hasPrefix(name + " ") && line.hasSuffix("  \(node)\(name.suffix(5))"))
        }
        // For a withdrawn file, only the time of the withdrawal is known, not when it was posted.
        var withdrawn = file("a.mp4")
        (withdrawn.standing, withdrawn.withdrawnAt) = (.withdrawn, time)
        #expect(ListCommand.table([withdrawn]).lines()[1].hasSuffix("  withdrawn       –  –       \(node)a.mp4"))
        var denied = file("a.mp4")
        denied.isDeniedForLegalReasons = true
        #expect(ListCommand.here(denied) == "denied (legal)")
        denied.standing = .denied
        #expect(ListCommand.here(denied) == "denied (legal)")
    }

    @Test func `a post says when copies will have to wait, and when there is nobody to hold them`() {
        var estimate = EstimateView(
            length: .megabytes(256), replicas: 3, otherMembers: 1, copies: .megabytes(768), share: .gigabytes(8),
            remainingForReplication: .megabytes(100), periodEnds: WallTime(milliseconds: 0), freeDisk: .gigabytes(40))
        let lines = PostCommand.lines(estimate, of: "“a.mp4”")
        #expect(lines.count == 4)
        #expect(lines[2].hasPrefix("Only 100 MB is left for copies until "))
        #expect(lines[3].hasPrefix("1 other member is alive now"))
        let midnight = WallTime(milliseconds: 86_400_000)
        estimate.dayEnds = midnight
        #expect(
            PostCommand.lines(estimate, of: "“a.mp4”")[2]
                == "Only 100 MB is left for copies until \(HumanReadable.time(midnight)), so some copies will have to wait."
        )
    }

    @Test func `a post says when its link does not work for others`() {
        func trouble(_ kind: Alert.Kind) -> Alert {
            Alert(kind: kind, sentence: "", since: WallTime(milliseconds: 0))
        }
        #expect(ReplicationWaiter.warning([trouble(.datagramsBlocked), trouble(.diskFull)]) == nil)
        #expect(
            ReplicationWaiter.warning([trouble(.diskFull), trouble(.portBlocked)], option: " --data /srv")
                == "Links to this node do not work for others yet; `node status --data /srv` says why.")
        let posted = PostedView(
            id: FileID(.zero), link: "http://x/f/y/a.mp4", name: "a.mp4", length: .megabytes(1), sha256: "",
            replicasWanted: 3)
        func sentence(_ linkWorks: Bool) -> String {
            ReplicationWaiter.sentence(posted, copies: 1, reason: "why", linkWorks: linkWorks)
        }
        let end = "only 1 of 3 copies, because why. `node show http://x/f/y/a.mp4` shows the progress."
        #expect(sentence(true) == "“a.mp4” is posted and its link works, but it has " + end)
        #expect(
            sentence(false)
                == "“a.mp4” is posted, but its link does not work for others yet (`node status` says why), and it has "
                + end)
    }

    @Test func `copies on their way move the bar before the first is complete`() {
        let length = ByteCount.megabytes(100)
        #expect(ReplicationWaiter.done(copies: 0, wanted: 3, sent: .zero, length: length) == .zero)
        #expect(
            ReplicationWaiter.done(copies: 0, wanted: 3, sent: .megabytes(50), length: length)
                == ByteCount(148_500_000))
        #expect(ReplicationWaiter.done(copies: 0, wanted: 3, sent: .megabytes(500), length: length) == .megabytes(297))
        #expect(ReplicationWaiter.done(copies: 3, wanted: 3, sent: .zero, length: length) == .megabytes(300))
        #expect(ReplicationWaiter.done(copies: 0, wanted: 3, sent: .zero, length: .zero) == .zero)
    }
}
