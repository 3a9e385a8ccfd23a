import Operations
import Primitives
import Testing

@testable import node

@Suite struct RenewIdentityCommandTests {
    private let old = NodeID(Bytes32(1, 1, 1, 1))
    private let new = NodeID(Bytes32(2, 2, 2, 2))

    @Test func `the operator is told what remains to do`() {
        var view = IdentityRenewalView(id: new, previous: old, postedFiles: 3, privateFiles: 0, wasDeputy: false)
        #expect(
            RenewIdentityCommand.remarks(on: view, isRunning: true) == [
                "The members that this node reaches exclude the old key (\(old.short)) within seconds.",
                "If the old key was stolen, ask the founder's operator to confirm the new one with "
                    + "`node ban --undo \(new)`, so that the thief cannot dispute it.",
                "The old recovery key and unused invites have ended, and people have to sign in to the website again. Run "
                    + "`node recovery-key`, and make a new backup.",
            ])
        (view.privateFiles, view.wasDeputy) = (2, true)
        let remarks = RenewIdentityCommand.remarks(on: view, isRunning: false, option: " --data /srv/p")
        #expect(remarks.count == 5 && remarks[0].hasSuffix("once you start this node with `node run --data /srv/p`."))
        #expect(remarks[3].hasSuffix("`node network --add-deputy \(new)`."))
        #expect(remarks[4].contains("2 private files; `node post --data /srv/p --private --replace <file>`"))
    }
}
