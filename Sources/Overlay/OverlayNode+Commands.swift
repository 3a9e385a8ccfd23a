public import Catalogue
public import Membership
public import Primitives

/// A change that the operator waits for.
public enum OperatorCommand: Equatable, Sendable {
    /// The files' bytes are on disk already. Their records are written in one transaction.
    case post([Verified<Manifest>])
    case withdraw(FileID)
    /// Without a reason, the denial is lifted.
    case deny(DenyRule, DenialReason?)
    case publish(Verified<NetworkStatement>)

    fileprivate var events: [OverlayNode.Event] {
        switch self {
        case .post(let manifests): manifests.map { .file(.posted($0, sha256: $0.value.posting.sha256)) }
        case .withdraw(let file): [.file(.withdraw(file))]
        case .deny(let rule, let reason): [.file(reason.map { .deny(rule, reason: $0) } ?? .allow(rule))]
        case .publish(let statement): [.rules([statement])]
        }
    }
}

extension OverlayNode {
    /// Whether a command has taken effect in memory.
    public func hasCarriedOut(_ command: OperatorCommand) -> Bool {
        switch command {
        case .post(let manifests): manifests.allSatisfy { catalogue.holds($0.value.file) }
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
        let events = command.events
        for event in events { handle(event, at: now, into: &actions) }
        if events.count > 1 { actions[start...] = Self.inOneTransaction(actions[start...])[...] }
        for case .sign(.withdrawal(let draft)) in actions[start...] where command == .withdraw(draft.file) {
            return unsignedCommands.append((draft, id))
        }
        switch command {
        case .deny(.publisher, _), .publish: delayedAnswers.append(answer(to: command, id))
        case .deny(.file, _), .post, .withdraw: actions.append(answer(to: command, id))
        }
    }

    mutating func releaseAnswers(into actions: inout [Action]) {
        guard !delayedAnswers.isEmpty, !catalogue.isCatchingUp else { return }
        actions += delayedAnswers
        delayedAnswers = []
    }

    mutating func answerCommand(waitingFor signed: Withdrawal, into actions: inout [Action]) {
        let index = unsignedCommands.firstIndex { $0.draft.file == signed.file && $0.draft.sequence == signed.sequence }
        guard let index else { return }
        let id = unsignedCommands.remove(at: index).id
        actions.append(answer(to: .withdraw(signed.file), id))
    }

    private func answer(to command: OperatorCommand, _ id: IncomingRequestID) -> Action {
        .persist([], then: [.commandEnded(id, isCarriedOut: hasCarriedOut(command))])
    }

    private static func inOneTransaction(_ actions: ArraySlice<Action>) -> [Action] {
        var (atOnce, records, later) = ([Action](), [StoredChange](), [Action]())
        for action in actions {
            if case .persist(let changes, let then) = action {
                records += changes
                later += then
            } else {
                atOnce.append(action)
            }
        }
        return atOnce + [.persist(records, then: later)]
    }
}
