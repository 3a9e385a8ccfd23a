internal import OrderedCollections
internal import Primitives

/// The state of a file that this node held or tracked for another publisher before an absence. This node does not serve
/// the file until the publisher or a tracker has confirmed that the file is still offered.
struct RestartRevalidation: Equatable, Sendable {
    static let notBegun = RestartRevalidation(waiting: [], patientUntil: .zero)

    /// Trackers not asked yet, the next one at the end.
    var waiting: [NodeID]
    /// The number of questions queued or under way.
    var underWay = 0
    /// Whether a tracker answered, but does not know that the file is offered.
    var wasAnswered = false
    /// Whether a live tracker did not answer.
    var wasSilent = false
    /// Withdrawals that trackers remember, one for each publisher. They are applied if no tracker knows another
    /// publisher that still offers the file.
    var withdrawals: [Verified<Withdrawal>] = []
    /// How often this node asked all trackers without a result.
    var failures = 0
    /// From then on, this node may serve the file without an answer.
    let patientUntil: Instant
    /// How often each of the current trackers was asked.
    var asked: [NodeID: Int] = [:]
    /// Whether a client waits for the result.
    var isWanted = false

    mutating func note(_ withdrawal: Verified<Withdrawal>, limit: Int) {
        if let index = withdrawals.firstIndex(where: { $0.value.publisher == withdrawal.value.publisher }) {
            if withdrawals[index].value.sequence < withdrawal.value.sequence { withdrawals[index] = withdrawal }
        } else if withdrawals.count < limit {
            withdrawals.append(withdrawal)
        }
    }
}

/// The files that one tracker has yet to be asked about. Only one call is under way at a time.
struct ConfirmationQueue: Sendable {
    var files: OrderedSet<FileID> = []
    var isUnderWay = false

    /// Puts a waiting file into the next request, because a reader wants it.
    mutating func hurry(_ file: FileID) {
        guard let index = files.firstIndex(of: file), index >= CatalogueRequest.confirmLimit else { return }
        files.insert(files.remove(at: index), at: 0)
    }
}
