import Primitives
import Testing

@testable import Operations
@testable import node

@Suite struct BanCommandTests {
    private let since = WallTime(milliseconds: 1_777_636_800_000)

    private func view(isForAll: Bool = true, withInvited: Bool = false) -> BanView {
        BanView(
            node: NodeReference(id: NodeID(.zero), name: "cellar"),
            by: NodeReference(id: NodeID(Bytes32(1, 2, 3, 4)), name: "kitchen"), reason: "spam\u{7}",
            withInvited: withInvited, since: since, isInEffect: true, isForAll: isForAll)
    }

    @Test func `a ban says whom it concerns`() {
        #expect(BanCommand.sentence(view(), isUndone: false) == "“cellar” is banned from the network.")
        #expect(
            BanCommand.sentence(view(withInvited: true), isUndone: false)
                == "“cellar” is banned from the network, and so are the nodes that it has invited.")
        #expect(
            BanCommand.sentence(view(isForAll: false), isUndone: false)
                == "“cellar” is banned here. The other members only see the ban, because this node is neither the founder "
                + "nor a deputy.")
    }

    @Test func `lifting a ban says whether another one remains`() {
        var ban = view()
        #expect(BanCommand.sentence(ban, isUndone: true) == "“cellar” is no longer banned.")
        ban.stillBannedBy = ban.by
        #expect(
            BanCommand.sentence(ban, isUndone: true)
                == "This node's ban of “cellar” is lifted, but “kitchen” has banned it too.")
    }

    @Test func `the list shows who, by whom, since when and why, and nothing that a terminal obeys`() {
        let lines = BanCommand.table([view()]).lines()
        #expect(lines[0].split(separator: " ").first == "MEMBER")
        #expect(lines[1].hasPrefix("cellar  kitchen  \(HumanReadable.time(since))  yes"))
        #expect(lines[1].contains("  spam\u{FFFD}  "))
    }

    @Test func `the network's page names those who decide`() {
        let kitchen = NodeReference(id: NodeID(.zero), name: "kitchen")
        var charter = CharterView(founder: kitchen, isOpen: false, deputies: [])
        #expect(
            NetworkCommand.lines(charter) == [
                "Founded by  kitchen (\(kitchen.id.short))", "Open to     nodes with an invite", "Deputies    none",
            ])
        charter.isOpen = true
        charter.deputies = [kitchen, NodeReference(id: NodeID(.zero), name: "cellar")]
        #expect(
            NetworkCommand.lines(charter).suffix(2) == ["Open to     everybody", "Deputies    kitchen, cellar"])
    }
}
