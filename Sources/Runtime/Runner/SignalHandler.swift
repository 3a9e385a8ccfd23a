import Dispatch
import Glibc
import Synchronization

/// Handles SIGTERM, SIGINT and SIGHUP.
///
/// If the node runs as a service, SIGHUP makes it read its settings again. If the node runs in a terminal, SIGHUP means
/// that the terminal was closed, so the node stops as after SIGTERM.
///
/// The first signal shuts the node down properly, or ends the process if the node is still starting. A second signal
/// ends the process at once. The process also ends if stopping takes too long, for example because a disk does not
/// answer. Even after an abrupt end, the node keeps to its allowance, since all leased bytes (recorded as spent in
/// advance) count as sent.
///
/// The class can be `@unchecked Sendable`, since `sources` only keeps the signal sources alive, and is not used after
/// `init`.
final class SignalHandler: @unchecked Sendable {
    private enum Phase {
        case starting
        case running(stop: @Sendable () -> Void, reload: @Sendable () -> Void)
        case stopping
    }

    /// The time limit for stopping, in seconds. Responses in progress may take `ShutdownDeadline.limit` to end. The
    /// remaining time is for recording the used allowance and closing everything. The total is well below the 90
    /// seconds after which service managers usually kill a process.
    static let patienceSeconds = 20

    private let phase = Mutex(Phase.starting)
    /// Whether a SIGHUP may have come after the node that starts next has read its settings.
    private let isReloadOwed = Atomic(false)
    private let queue = DispatchQueue(label: "potluck.interruption")
    private let sources: [any DispatchSourceSignal]
    private let hasTerminal = isatty(STDERR_FILENO) == 1 || isatty(STDIN_FILENO) == 1

    init() {
        let numbers = [SIGTERM, SIGINT, SIGHUP]
        let queue = queue
        sources = numbers.map { DispatchSource.makeSignalSource(signal: $0, queue: queue) }
        for (number, source) in zip(numbers, sources) {
            source.setEventHandler { [self] in interrupt(number) }
            // `SIG_IGN` is deliberately not set for the signal, since only systems with kqueue need it. With `SIG_IGN`,
            // a signal that arrives before its source is active would be lost.
            source.activate()
        }
    }

    /// From now on, the first SIGTERM or SIGINT calls `stop`. SIGHUP does the same in a terminal, and otherwise calls
    /// `reload`.
    func begin(stop: @escaping @Sendable () -> Void, reload: @escaping @Sendable () -> Void) {
        phase.withLock { $0 = .running(stop: stop, reload: reload) }
        if isReloadOwed.exchange(false, ordering: .sequentiallyConsistent) { reload() }
    }

    /// Call this before the process starts its node once more. Returns false if a signal has told the process to stop.
    func startAgain() -> Bool {
        phase.withLock { phase in
            if case .stopping = phase { return false }
            phase = .starting
            return true
        }
    }

    private func interrupt(_ number: Int32) {
        guard number != SIGHUP || hasTerminal else {
            isReloadOwed.store(true, ordering: .sequentiallyConsistent)
            if case .running(_, let reload) = phase.withLock(\.self) { reload() }
            return
        }
        let earlier = phase.withLock { phase in
            defer { phase = .stopping }
            return phase
        }
        switch earlier {
        case .starting:
            _exit(EXIT_SUCCESS)
        case .running(let stop, _):
            queue.asyncAfter(deadline: .now() + .seconds(Self.patienceSeconds)) {
                Self.end(
                    "Stopping took longer than \(Self.patienceSeconds) seconds, so this node ended without settling "
                        + "its allowance, and everything that was leased counts as sent; check the disk before you "
                        + "start it again.",
                    status: EXIT_FAILURE)
            }
            stop()
        case .stopping:
            Self.end("Received a second signal to stop, so this node ended at once.", status: 128 + number)
        }
    }

    private static func end(_ sentence: String, status: Int32) -> Never {
        let line = Array((sentence + "\n").utf8)
        _ = write(STDERR_FILENO, line, line.count)
        _exit(status)
    }
}
