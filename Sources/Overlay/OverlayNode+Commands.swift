public import Catalogue
public import Membership
public import Primitives

/// A change that the operator waits for.
public enum OperatorCommand: Equatable, Sendable {
    /// The file's bytes are on disk already.
    case post(Verified<Manifest>)
    case withdraw(FileID)
    /// Without a reason, the denial is lifted.
    case deny(DenyRule, DenialReason?)
    case publish(Verified<NetworkStatement>)

    fileprivate var event: OverlayNode.Event {
        switch self {
        case .post(let manifest): .file(.posted(manifest, sha256: manifest.value.posting.sha256))
        case .withdraw(let file): .file(.withdraw(file))
        case .deny(let rule, let reason): .file(reason.map { .deny(rule, reason: $0) } ?? .allow(rule))
        case .publish(let statement): .rules([statement])
        }
    }
}

extension OverlayNode {
    /// Whether a command has taken effect in memory.
    public func hasCarriedOut(_ command: OperatorCommand) -> Bool {
        switch command {
        case .post(let manifest): catalogue.holds(manifest.value.file)
        case .withdraw(let file): !catalogue.isPosted(here: file)
        case .deny(let rule, let reason): catalogue.reason(for: rule) == reason
        case .publish(let statement): membership.rules.contains(statement.value)
        }
    }

    /// Records are written in order, so the answer follows everything that the command has changed. A withdrawal takes
    /// effect only when it is signed.
    mutating func perform(
        _ command: OperatorCommand, _ id: IncomingRequestID, at now: Instant, into actions: inout [Action]
    ) {
        let start = actions.count
        handle(command.event, at: now, into: &actions)
        for case .sign(.withdrawal(let draft)) in actions[start...] where command == .withdraw(draft.file) {
            return unsignedCommands.append((draft, id))
        }
        answer(command, id, into: &actions)
    }

    mutating func answerCommand(waitingFor signed: Withdrawal, into actions: inout [Action]) {
        let index = unsignedCommands.firstIndex { $0.draft.file == signed.file && $0.draft.sequence == signed.sequence }
        guard let index else { return }
        let id = unsignedCommands.remove(at: index).id
        answer(.withdraw(signed.file), id, into: &actions)
    }

    private func answer(_ command: OperatorCommand, _ id: IncomingRequestID, into actions: inout [Action]) {
        actions.append(.persist([], then: [.commandEnded(id, isCarriedOut: hasCarriedOut(command))]))
    }
}
