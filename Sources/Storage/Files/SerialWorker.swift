import Dispatch
import Synchronization

/// Dispatch starts a thread for each busy serial queue, however many there are. So the workers take turns on these.
private enum SharedQueues {
    /// Enough for four ingests.
    private static let all = (0..<12).map { DispatchQueue(label: "potluck.worker.\($0)") }
    private static let uses = Atomic(0)

    static func next() -> DispatchQueue { all[uses.add(1, ordering: .relaxed).oldValue % all.count] }
}

/// Runs work in sequence on another thread, with state that nothing else touches. Work must not wait for another worker.
///
/// `@unchecked Sendable`: only closures on the serial `queue` read and write `state`, and the queue also orders the
/// memory accesses.
final class SerialWorker<State>: @unchecked Sendable {
    private let queue: DispatchQueue
    private var state: State

    init(_ label: String, _ state: sending State) {
        queue = DispatchQueue(label: label, target: SharedQueues.next())
        self.state = state
    }

    /// Runs the work after all earlier work.
    func enqueue(_ work: @escaping @Sendable (inout State) -> Void) {
        queue.async { work(&self.state) }
    }

    /// Runs the work after all earlier work, and returns its result.
    func result<Value: Sendable>(_ work: @escaping @Sendable (inout State) -> Value) async -> Value {
        await withCheckedContinuation { continuation in
            enqueue { continuation.resume(returning: work(&$0)) }
        }
    }
}
