import Primitives
import Testing

@testable import Operations
@testable import node

@Suite struct InviteCommandTests {
    private let later = WallTime(milliseconds: 1_777_636_800_000)

    private func invite(_ id: String, uses: Int = 1, joined names: [String?] = []) -> InviteUsageView {
        InviteUsageView(
            id: id, uses: uses, usesLeft: uses - names.count, expires: later,
            joined: names.map { NodeReference(id: NodeID(.zero), name: $0) })
    }

    @Test func `invites are listed with the uses that are left, and with who joined`() {
        let time = HumanReadable.time(later)
        let head = "EXPIRES" + String(repeating: " ", count: time.count - 7)
        #expect(
            InviteCommand.table([
                invite("abcdefghijkl", uses: 5, joined: ["cellar", "b\u{1B}rn", nil]), invite("zyxwvutsrqpo"),
            ]).lines() == [
                "ID        USES LEFT  \(head)  JOINED",
                "abcdefgh     2 of 5  \(time)  cellar, b\u{FFFD}rn and aaaaaaaaaaaa",
                "zyxwvuts     1 of 1  \(time)  –",
            ])
    }

    @Test func `an ID has as many letters as it takes to distinguish it`() {
        let lines = InviteCommand.table([invite("abcdefghijkl"), invite("abcdefghijkm"), invite("zyxwvutsrqpo")])
            .lines()
        #expect(lines.dropFirst().map { $0.prefix { $0 != " " } } == ["abcdefghijkl", "abcdefghijkm", "zyxwvutsrqpo"])
    }

    @Test func `a list fits on a narrow terminal, however many joined`() {
        let names = (1...50).map { "member-\($0)" }
        let lines = InviteCommand.table([invite("abcdefghijkl", uses: 50, joined: names)]).lines(width: 80)
        #expect(lines.allSatisfy { DisplayWidth.of($0) <= 80 })
        #expect(lines.last?.contains("  member-1, member-2") == true)
    }

    @Test func `revoking says what was revoked, who had joined, and that they stay`() {
        #expect(
            InviteCommand.lines(revoked: [
                invite("abcdefghijkl", uses: 3, joined: ["attic", "cellar"]), invite("zyxwvutsrqpo"),
            ]) == [
                "Invite abcdefgh is revoked. attic and cellar had joined with it.",
                "Invite zyxwvuts is revoked. No node had joined with it.",
                "Nodes that have joined already stay members.",
            ])
        #expect(
            InviteCommand.lines(revoked: [invite("zyxwvutsrqpo")]) == [
                "Invite zyxwvuts is revoked. No node had joined with it."
            ])
        #expect(
            InviteCommand.lines(revoked: []) == [
                "There was nothing to revoke: this node had no invite that could still be used."
            ])
    }
}
