import Catalogue
import Foundation
import Logging
import Membership
import Overlay
@_spi(Verification) import Primitives
import Testing

@testable import Operations

@Suite struct RemovalReasonTests {
    private let unknown = String(repeating: "a", count: 52)

    private func reading() throws -> NodeSnapshot {
        NodeSnapshot(facts: Sample.facts, overlay: try Sample.overlay(), usage: Sample.usage)
    }

    private func sentence<Value>(_ body: () throws(AdminError) -> Value) throws -> String {
        try #require(throws: AdminError.self) { _ = try body() }.sentence
    }

    @Test func `what was posted here can be withdrawn, and nothing else`() throws {
        let reading = try reading()
        let file = try Sample.manifest().value.file
        #expect(try reading.withdrawal(of: file) == WithdrawnView(id: file, name: "夏祭り.mp4", holders: 0))
        let absent = try #require(FileID(unknown))
        #expect(
            try sentence { () throws(AdminError) in try reading.withdrawal(of: absent) }.contains("knows no file"))
    }

    @Test func `who else posted the content is told when it is withdrawn`() throws {
        let own = try Sample.manifest().value.posting
        let other = try Sample.manifest(name: "film.mp4", publisher: Sample.other).value.posting
        var overlay = try Sample.overlay()
        var actions: [OverlayNode.Action] = []
        let request = PeerRequest.catalogue(.announce([], [other]))
        overlay.handle(
            .asked(Verified(checked: request), from: Sample.other, IncomingRequestID(1)), at: .zero, into: &actions)
        let reading = NodeSnapshot(facts: Sample.facts, overlay: overlay, usage: Sample.usage)
        let cellar = NodeReference(id: Sample.other, name: "cellar")
        #expect(
            try reading.withdrawal(of: own.file)
                == WithdrawnView(id: own.file, name: own.name, holders: 0, otherPublishers: [cellar]))
    }

    @Test func `a file is denied by its link, a node by its ID or its name`() throws {
        let reading = try reading()
        let link = FileLink(node: "http://192.0.2.1:8080", file: FileID(Bytes32(7, 7, 7, 7)), name: "a")
        #expect(try reading.denial(of: link.description) == .file(link.file))
        for text in ["cellar", Sample.other.description] {
            #expect(try reading.denial(of: text) == .publisher(Sample.other))
        }
        for text in ["CELLAR", " cellar "] { #expect(try reading.denial(of: text) == .publisher(Sample.other)) }
        #expect(reading.view(.publisher(Sample.other)).name == "cellar")
        #expect(reading.view(.file(link.file)) == DenialView(kind: .file, id: link.file.description, name: nil))
    }

    @Test func `a file is denied, and allowed again, by its name or the first letters of its ID`() throws {
        let foreign = try Sample.manifest(publisher: Sample.other)
        let file = foreign.value.file
        let owning = try reading()
        let refusing = try Sample.overlay(foreign, denials: [.file(file): .unwanted])
        let denying = NodeSnapshot(facts: Sample.facts, overlay: refusing, usage: Sample.usage)
        #expect(denying.denials().map(\.name) == ["夏祭り.mp4"])
        for text in ["夏祭り.mp4", "夏祭り.MP4", String(file.description.prefix(8)), "192.0.2.3:8080/f/\(file)/a"] {
            #expect(
                try sentence { () throws(AdminError) in try owning.denial(of: text) }
                    == "That file was posted here; `node unpost` withdraws it.")
            #expect(try denying.denial(undoing: text) == .file(file))
        }
    }

    @Test func `a file is denied again for another reason, and not for the same`() throws {
        let foreign = try Sample.manifest(publisher: Sample.other)
        let file = foreign.value.file
        for (reason, other) in [(DenialReason.unwanted, DenialReason.legal), (.legal, .unwanted)] {
            let overlay = try Sample.overlay(foreign, denials: [.file(file): reason])
            let reading = NodeSnapshot(facts: Sample.facts, overlay: overlay, usage: Sample.usage)
            let isLegal = reason == .legal ? true : nil
            #expect(reading.denials().map(\.forLegalReasons) == [isLegal])
            #expect(reading.files().map(\.isDeniedForLegalReasons) == [isLegal])
            for text in ["夏祭り.mp4", file.description, "192.0.2.3:8080/f/\(file)/a"] {
                #expect(try reading.denial(of: text, for: other) == .file(file))
                #expect(
                    try sentence { () throws(AdminError) in try reading.denial(of: text, for: reason) }
                        == "That is already denied; `node deny --list` shows all denials.")
            }
            let why = reason == .legal ? " for legal reasons" : ""
            #expect(
                try sentence { () throws(AdminError) in try reading.known(file) }
                    == "This file is denied here\(why); `node deny --undo \(file)` allows it again.")
        }
    }

    @Test func `the advice for a file whose publisher is denied names the publisher`() throws {
        let foreign = try Sample.manifest(publisher: Sample.other)
        let overlay = try Sample.overlay(foreign, denials: [.publisher(Sample.other): .unwanted])
        let reading = NodeSnapshot(facts: Sample.facts, overlay: overlay, usage: Sample.usage)
        #expect(
            try sentence { () throws(AdminError) in try reading.known(foreign.value.file) }
                == "This file is denied here; `node deny --undo \(Sample.other.short)` allows it again.")
    }

    @Test func `a file that was posted here can be denied for legal reasons, and still be withdrawn`() throws {
        let file = try Sample.manifest().value.file
        #expect(try reading().denial(of: "夏祭り.mp4", for: .legal) == .file(file))
        let overlay = try Sample.overlay(denials: [.file(file): .legal])
        let blocking = NodeSnapshot(facts: Sample.facts, overlay: overlay, usage: Sample.usage)
        #expect(blocking.files().map(\.standing) == [.offered])
        #expect(blocking.files().map(\.isDeniedForLegalReasons) == [true])
        #expect(
            blocking.denials() == [
                DenialView(
                    kind: .file, id: file.description, name: "夏祭り.mp4", forLegalReasons: true, isPostedHere: true)
            ])
        #expect(try blocking.withdrawal(of: file) == WithdrawnView(id: file, name: "夏祭り.mp4", holders: 0))
        // Without a legal reason, the node would go on serving the file.
        #expect(
            try sentence { () throws(AdminError) in try blocking.denial(of: "夏祭り.mp4") }
                == "That file was posted here; `node unpost` withdraws it.")
    }

    @Test func `what was posted here and ended is listed with why`() throws {
        let manifest = try Sample.manifest().value
        let withdrawal = Withdrawal(of: manifest.posting, at: Sample.noon)
        let overlay = try Sample.overlay(withdrawals: [withdrawal])
        let gone = NodeSnapshot(facts: Sample.facts, overlay: overlay, usage: Sample.usage)
        let withdrawn = gone.files()
        #expect(withdrawn.map(\.id) == [manifest.file] && withdrawn.map(\.standing) == [.withdrawn])
        #expect(withdrawn.map(\.isOwn) == [true] && withdrawn.map(\.copy.state) == [.none])
        #expect(withdrawn.map(\.postedAt) == [Sample.noon] && withdrawn.map(\.withdrawnAt) == [Sample.noon])
        let sentences = [
            try sentence { () throws(AdminError) in try gone.known(manifest.file) },
            try sentence { () throws(AdminError) in try gone.withdrawal(of: manifest.file) },
        ]
        #expect(
            sentences == [
                "This file was withdrawn by its publisher; this node knows no other node that offers it.",
                "This file is already withdrawn; this node knows no other node that offers it.",
            ])
        var facts = Sample.facts
        facts.withdrawnNames = [manifest.file: "夏祭り.mp4"]
        let named = NodeSnapshot(facts: facts, overlay: overlay, usage: Sample.usage)
        #expect(named.files().map(\.name) == ["夏祭り.mp4"] && named.files()[0].link.hasSuffix(".mp4"))
        #expect(
            try sentence { () throws(AdminError) in try named.known(manifest.file) }
                == "“夏祭り.mp4” was withdrawn by its publisher; this node knows no other node that offers it.")

        let expiring = try Sample.manifest(expires: Sample.noon + .seconds(-1))
        let late = NodeSnapshot(facts: Sample.facts, overlay: try Sample.overlay(expiring), usage: Sample.usage).files()
        #expect(late.map(\.name) == ["夏祭り.mp4"] && late.map(\.standing) == [.expired])
        #expect(late.map(\.copy.state) == [.none] && late.map(\.replicas) == [0] && late.map(\.withdrawnAt) == [nil])

        let foreign = try Sample.manifest(publisher: Sample.other)
        let refusing = try Sample.overlay(foreign, denials: [.file(foreign.value.file): .unwanted])
        let denied = NodeSnapshot(facts: Sample.facts, overlay: refusing, usage: Sample.usage).files()
        #expect(denied.map(\.standing) == [.denied] && denied.map(\.publisherName) == ["cellar"])
        #expect(try reading().files().map(\.standing) == [.offered])
    }

    @Test func `a file that was posted again for a limited time after it was withdrawn is listed as expired`() throws {
        let file = try Sample.manifest().value.file
        let overlay = try Sample.overlay(withdrawals: [
            Withdrawal(of: try Sample.manifest().value.posting, at: Sample.noon)
        ])
        var facts = Sample.facts
        facts.withdrawnNames = [file: "Kurz.mp3"]
        facts.history.ends = [file: Sample.noon + .seconds(-1)]
        let reading = NodeSnapshot(facts: facts, overlay: overlay, usage: Sample.usage)
        #expect(reading.files().map(\.standing) == [.expired] && reading.files().map(\.name) == ["Kurz.mp3"])
        #expect(
            try sentence { () throws(AdminError) in try reading.known(file) }
                == "This file has expired; no node offers it any more.")
        facts.history.ends = [file: Sample.noon + .seconds(1)]
        #expect(
            NodeSnapshot(facts: facts, overlay: overlay, usage: Sample.usage).files().map(\.standing) == [.withdrawn])
    }

    @Test func `after a restart nobody is said to lack a copy who has not been heard`() throws {
        let file = try Sample.manifest().value.file
        var facts = Sample.facts
        facts.startedAt = Sample.noon + .seconds(1)
        let view = try NodeSnapshot(facts: facts, overlay: Sample.overlay(), usage: Sample.usage).withdrawal(of: file)
        #expect(view.holders == 0 && view.unheard?.map(\.name) == ["kitchen", "cellar"])
    }

    @Test func `what cannot be denied is refused with the reason`() throws {
        let reading = try reading()
        let own = try Sample.manifest().value.file
        for (text, reason) in [
            ("attic", "node unpost"), (Sample.own.description, "node unpost"),
            ("http://192.0.2.1:8080/f/\(own)/a", "node unpost"), (unknown, "neither a node nor a file"),
            (Sample.other.short.description, "may be the node “attic” (aaaaaaaaaaaa), the node “"),
            ("nobody", "neither a file nor a node"), ("", "neither a file nor a node"),
            (
                String(own.description.prefix(3)),
                "is neither a file nor a node that is known here; give at least four letters of an ID."
            ),
        ] {
            #expect(try sentence { () throws(AdminError) in try reading.denial(of: text) }.contains(reason))
        }
        #expect(
            try sentence { () throws(AdminError) in try reading.denial(undoing: "cellar") }.contains("is not denied")
        )
    }

    @Test func `files are for everybody, or for a list of node yaml`() throws {
        let reading = try reading()
        #expect(try reading.audience(named: nil) == .network)
        #expect(try reading.audience(named: "friends") == .named([Sample.other]))
        #expect(
            try sentence { () throws(AdminError) in try reading.audience(named: "frends") }
                == "There is no list “frends” in node.yaml; its lists are all, friends.")
        var facts = Sample.facts
        facts.lists = [:]
        let without = NodeSnapshot(facts: facts, overlay: try Sample.overlay(), usage: Sample.usage)
        #expect(
            try sentence { () throws(AdminError) in try without.audience(named: "x") }.contains("lists friends --add"))
    }

    @Test func `no more copies are wanted than a list has other nodes`() throws {
        let reading = try reading()
        let friends = try reading.audience(named: "friends")
        let estimate = reading.estimate(length: .megabytes(1), replicas: nil, for: friends)
        #expect(estimate.replicas == 1 && estimate.otherMembers == 1)
        let all = try reading.audience(named: "all")
        #expect(reading.estimate(length: .megabytes(1), replicas: 5, for: all).replicas == 2)
    }

    @Test func `an estimate counts what was said when the same content was posted before`() throws {
        let manifest = try Sample.manifest(audience: .named([Sample.other]))
        let reading = NodeSnapshot(facts: Sample.facts, overlay: try Sample.overlay(manifest), usage: Sample.usage)
        let file = manifest.value.file
        let estimate = reading.estimate(length: .megabytes(1), replicas: nil, after: file)
        #expect(estimate.replicas == 1 && estimate.otherMembers == 1)
        #expect(reading.estimate(length: .megabytes(1), replicas: nil, for: .network, after: file).otherMembers == 2)
        #expect(reading.estimate(length: .megabytes(1), replicas: nil, after: FileID(.zero)).otherMembers == 2)
    }

    @Test func `a node in company may leave, one alone in its own network may not`() throws {
        try reading().checkCanLeave(handingOver: true)
        #expect(try reading().leaving() == LeavingView(left: 0, of: 0))
        var facts = Sample.facts
        facts.network = facts.id
        let alone = NodeSnapshot(facts: facts, overlay: try Sample.overlay(members: []), usage: Sample.usage)
        #expect(
            try sentence { () throws(AdminError) in try alone.checkCanLeave(handingOver: true) }
                == "This node is alone in a network of its own, so there is nothing to leave; it may join another.")
        // A founder whose members are forgotten has to leave before it can join another network.
        facts.history.hadMembers = true
        try NodeSnapshot(facts: facts, overlay: try Sample.overlay(members: []), usage: Sample.usage)
            .checkCanLeave(handingOver: true)
    }

    @Test func `the founder may leave as the last one, unless it holds what nobody can take over`() throws {
        var facts = Sample.facts
        facts.network = facts.id
        let departure = Verified(checked: Departure(node: Sample.other.short, version: 2)).part {
            MemberNews.departure($0)
        }
        let members = [Sample.card(Sample.other, "cellar").part { MemberNews.card($0) }, departure]
        let last = NodeSnapshot(facts: facts, overlay: try Sample.overlay(members: members), usage: Sample.usage)
        try last.checkCanLeave(handingOver: true)
        let foreign = try Sample.overlay(try Sample.manifest(publisher: Sample.other), members: members)
        let holding = NodeSnapshot(facts: facts, overlay: foreign, usage: Sample.usage)
        try holding.checkCanLeave(handingOver: false)
        #expect(
            try sentence { () throws(AdminError) in try holding.checkCanLeave(handingOver: true) }
                == "All other members have left, so none can take over the copies that this node holds for others; type "
                + "`node leave --now` to leave without handing them over.")
    }

    @Test func `members of a network that was left are not told of a withdrawal`() throws {
        let file = try Sample.manifest().value.file
        func left(_ founder: NodeID, _ seconds: Int) -> LeftNetwork {
            LeftNetwork(founder: founder, founderName: "kitchen", at: Sample.noon + .seconds(seconds))
        }
        // The file was posted at noon. A network left before that has no copy, and one joined again learns of the
        // withdrawal.
        let (before, again, after) = (left(Sample.own, -1), left(Sample.founder, 1), left(Sample.other, 1))
        var facts = Sample.facts
        for (networks, named) in [([before, again], nil), ([before, again, after], [after])]
            as [([LeftNetwork], [LeftNetwork]?)]
        {
            facts.history.leftNetworks = networks
            let reading = NodeSnapshot(facts: facts, overlay: try Sample.overlay(), usage: Sample.usage)
            #expect(try reading.withdrawal(of: file).leftNetworks == named)
        }
    }

    @Test func `a file is known by the names of all its links`() throws {
        let file = try Sample.manifest().value.file
        var facts = Sample.facts
        facts.history.postedFileNames = [file: ["夏祭り.mp4", "party.mp4"]]
        let reading = NodeSnapshot(facts: facts, overlay: try Sample.overlay(), usage: Sample.usage)
        #expect(reading.files().map(\.otherNames) == [["party.mp4"]])
        #expect(reading.file(file)?.file.otherNames == ["party.mp4"])
        #expect(try reading.withdrawal(of: file).otherNames == ["party.mp4"])
        #expect(
            try sentence { () throws(AdminError) in try reading.denial(of: "party.mp4") }
                == "That file was posted here; `node unpost` withdraws it.")
        #expect(try self.reading().files().map(\.otherNames) == [nil])
    }
}
