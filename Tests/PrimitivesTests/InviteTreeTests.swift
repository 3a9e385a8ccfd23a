import Primitives
import Testing

@Suite struct InviteTreeTests {
    private static func node(_ number: UInt64) -> NodeID { NodeID(Bytes32(number, 0, 0, 0)) }

    /// The founder 0 invited 1 and 2; 1 invited 3 and 4; 3 invited 5 and 6.
    private static func tree(_ more: [(inviter: UInt64?, node: UInt64)] = []) -> InviteTree {
        var tree = InviteTree(founder: node(0))
        let invites: [(inviter: UInt64?, node: UInt64)] = [(0, 1), (0, 2), (1, 3), (1, 4), (3, 5), (3, 6)]
        for invite in invites + more { tree.note(inviter: invite.inviter.map(node), of: node(invite.node)) }
        return tree
    }

    private func branches(_ tree: InviteTree, seenFrom observer: UInt64) -> [UInt64?] {
        (0...6).map { tree.branch(of: Self.node($0), seenFrom: Self.node(observer))?.short.word }
    }

    @Test func `the observer and its inviters count alone, and their other invitees begin branches`() {
        #expect(branches(Self.tree(), seenFrom: 0) == [0, 1, 2, 1, 1, 1, 1])
        #expect(branches(Self.tree(), seenFrom: 2) == [0, 1, 2, 1, 1, 1, 1])
        #expect(branches(Self.tree(), seenFrom: 4) == [0, 1, 2, 3, 4, 3, 3])
        #expect(branches(Self.tree(), seenFrom: 5) == [0, 1, 2, 3, 4, 5, 6])
    }

    @Test func `nodes whose inviters are unknown or form a circle belong to no branch`() {
        for tree in [Self.tree([(nil, 3)]), Self.tree([(5, 3)])] {
            #expect(branches(tree, seenFrom: 2) == [0, 1, 2, nil, 1, nil, nil])
        }
        var tree = Self.tree()
        tree.remove(Self.node(3))
        #expect(branches(tree, seenFrom: 2) == [0, 1, 2, nil, 1, nil, nil])
    }

    @Test func `a tree is flat while the founder has invited all nodes`() {
        var tree = InviteTree(founder: Self.node(0))
        tree.note(inviter: Self.node(0), of: Self.node(1))
        tree.note(inviter: Self.node(1), of: Self.node(0))
        #expect(tree.isFlat)
        tree.note(inviter: Self.node(1), of: Self.node(2))
        #expect(!tree.isFlat)
        tree.remove(Self.node(2))
        #expect(tree.isFlat)
    }
}
