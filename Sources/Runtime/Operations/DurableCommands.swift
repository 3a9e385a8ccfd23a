import Catalogue
import Operations
import Overlay
import Workers

/// Has the overlay carry out the operator's commands, and explains why one has failed.
struct DurableCommands: Sendable {
    let inbox: Inbox
    let alerts: ActiveAlerts

    /// How long a command waits for a write to the disk before it reports a failure.
    static let diskPatience = Duration.seconds(15)

    /// - Parameter what: the past participle for messages.
    func perform(_ command: OperatorCommand, _ what: String = "noted") async throws(AdminError) {
        let patience: Duration =
            switch command {
            case .deny(.publisher, _), .publish: await inbox.ask { $0.catalogue.catchUpPatience } ?? .zero
            case .deny(.file, _), .post, .withdraw: .zero
            }
        guard await inbox.perform(command, within: Self.diskPatience + patience) != true else { return }
        guard await inbox.ask({ $0.hasCarriedOut(command) }) == true else {
            throw AdminError(.failed, "This was not \(what): the node is stopping or too busy; try again.")
        }
        throw AdminError(.failed, "This was \(what), but not saved, so a restart undoes it: \(slowDisk)")
    }

    var slowDisk: String {
        (alerts.diskAlert ?? alerts.databaseAlert)?.sentence
            ?? "The disk did not write it within \(Self.diskPatience.components.seconds) seconds; check the disk, and "
            + "try again."
    }
}
