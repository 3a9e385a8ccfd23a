import Operations
import Primitives
import Storage
import Testing
import Transport

@testable import Runtime

@Suite struct InviteLookupTests {
    private let own = NodeID(Bytes32(1, 2, 3, 4))
    private let later = WallTime(milliseconds: 1_900_000_000_000)

    private func record(_ first: UInt64) -> InviteRecord {
        InviteRecord(secretHash: Bytes32(first, 5, 6, 7), expires: later, usesLeft: 2)
    }

    private func invite(by inviter: NodeID) -> Invite {
        Invite(inviter: inviter, network: own, url: "http://198.51.100.7:8080", expires: later)
    }

    private func complaint(about words: [String], among usable: [InviteRecord]) -> String? {
        #expect(throws: AdminError.self) {
            try InviteLookup(own: own, usable: usable).invites(meantBy: words)
        }?.sentence
    }

    @Test func `an invite is found by the first letters of its ID, and by its text in a mail`() throws {
        let sent = invite(by: own)
        let (first, second) = (record(0), InviteRecord(secretHash: sent.id, expires: later, usesLeft: 1))
        let lookup = InviteLookup(own: own, usable: [first, second])
        let (start, end) = (String(sent.description.prefix(70)), String(sent.description.dropFirst(70)))
        #expect(try lookup.invites(meantBy: ["aaaaaaaa"]) == [first])
        #expect(try lookup.invites(meantBy: ["AAAAAAAA", "aaaaaaaaa"]) == [first])
        #expect(try lookup.invites(meantBy: ["Hello!\n> \(start)=\n> \(end)\nBye", "aaaaaaaa"]) == [second, first])
        #expect(try lookup.invites(meantBy: ["all"]) == [first, second])
        #expect(try InviteLookup(own: own, usable: []).invites(meantBy: ["all"]) == [])
    }

    @Test func `what is no usable invite of this node is refused, and nothing is revoked`() {
        let usable = [record(0), record(1 << 20)]
        let list = "so nothing was revoked; `node invite --list` shows those that can."
        #expect(
            complaint(about: ["aaaaaaaaaaaaaaaaaa", "zzzzzzzz"], among: [record(0)])
                == "“zzzzzzzz” is not an invite that can still be used, \(list)")
        #expect(
            complaint(about: ["\(invite(by: own))"], among: usable) == "This invite can no longer be used, \(list)")
        #expect(
            complaint(about: ["\(invite(by: NodeID(.zero)))"], among: usable)
                == "The node at http://198.51.100.7:8080 made this invite, so nothing was revoked; revoke it there.")
        #expect(
            complaint(about: ["potluck1abc"], among: usable)
                == "Nothing was revoked: this invite is damaged or incomplete; copy all of it again.")
        #expect(
            complaint(about: ["aaa"], among: usable)
                == "“aaa” is not an invite that can still be used, so nothing was revoked; give at least four letters "
                + "of an ID.")
        #expect(
            complaint(about: ["aaaaaaaa"], among: usable)
                == "“aaaaaaaa” may be aaaaaaaaaaaa or aaaaaaaacaaa, so nothing was revoked; give more letters of the "
                + "ID you mean.")
    }

    @Test func `an invite is shown with all its uses, and with the nodes that joined by name`() {
        let (attic, barn, gone) = (NodeID(Bytes32(3, 0, 0, 0)), NodeID(Bytes32(2, 0, 0, 0)), NodeID(.zero))
        var invite = record(0)
        invite.joined = [gone, barn, attic]
        let view = InviteUsageView(invite) { [attic: "attic", barn: "barn"][$0] }
        #expect(view.id.hasPrefix("aaaaaaaaaaaa") && view.id.count == 52)
        #expect(view.uses == 5 && view.usesLeft == 2 && view.expires == later)
        #expect(
            view.joined == [
                NodeReference(id: gone, name: nil), NodeReference(id: attic, name: "attic"),
                NodeReference(id: barn, name: "barn"),
            ])
    }
}
