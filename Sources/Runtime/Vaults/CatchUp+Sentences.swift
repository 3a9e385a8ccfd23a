import Indexes
import Operations
import Primitives

extension CatchUp {
    /// What `status` says; nil if all is in order.
    /// - Parameter canAsk: whether allowance is left for questions.
    func sentence(canAsk: Bool) -> String? {
        guard let notice else { return hasMissedVault ? Self.missedVault : nil }
        let (takeOver, takeOther) = ("`\(program) take-over`", "`\(program) take-over --other-records`")
        switch notice {
        case .unanswered:
            return waiting(
                canAsk
                    ? "Too few of the members and stores that may have its records answer. If you have renewed its identity since, restore it with its new recovery key instead."
                    : "It has no allowance left for readers, or to ask for newer records; say with `\(program) allowance --used` how much it has sent."
            )
        case .behind(let reason): return waiting("There are newer records. \(reason)")
        case .fork(let other):
            return
                "This node's records have forked: its vault has newer or other changes, saved on \(other.time), which are missing here. "
                + "They come from another copy of the node, or from before this one was set back. "
                + (isInService
                    ? "The recovery key still restores this node's side. "
                    : "Until you decide, the recovery key may restore that side. ")
                + "Stop any other copy, and make a backup. Then run \(takeOver) to keep this node's records and drop those changes, "
                + "or \(takeOther) to take those and drop what was changed only here."
        case .damaged(nil):
            return
                "This node has lost records, and saves none until its members have said whether its vault has them. Only if those that "
                + "do not answer are gone for good, run \(takeOver)."
        case .damaged(let sound?):
            return
                "This node has lost records, so it does not replace its vault of \(sound.time), which lacks your latest changes. "
                + "Make a backup, run \(takeOther) to get the vault's records back, and repeat these changes."
        case .replaced(let other):
            return
                "A newer copy of this node was put into service, and saved its records on \(other.time). This one no longer keeps the vault "
                + "current, nor its feeds and paths at other nodes. Stop it; or, if the other copy is gone, run \(takeOver)."
        case .newerNames:
            return
                "Members have newer feeds or paths of this node than its records, and go on giving readers these. Look at them at the "
                + "network's name, post again what is missing here, and then run \(takeOver)."
        }
    }

    private static let missedVault =
        "This node was restored, but its vault is gone, as after `\(program) leave`. So it is as in its backup, and in the network of "
        + "that time. Repeat what you have changed or revoked since; a restart ends this message."

    private func waiting(_ cause: String) -> String {
        let time =
            state.readAt == 0 ? "in its backup" : "on \(HumanReadable.time(WallTime(milliseconds: state.readAt)))"
        return "This node was restored or copied, and has not caught up. \(cause)"
            + " Files that you have withdrawn may be back, and its paths, feeds, passwords and tokens may be as they were \(time)"
            + (gate == .closed ? ", so nobody can sign in, and files can be withdrawn, but not posted" : "")
            + ". It keeps asking. Only if newer records are gone for good, run `\(program) take-over` to go on with these."
    }
}

extension VaultVersion {
    var time: String { HumanReadable.time(note.readAt) }
}
