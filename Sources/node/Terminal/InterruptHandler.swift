import Dispatch
import Glibc
import Synchronization

/// Handles Ctrl-C and SIGTERM while a command is working: prints the state of the work in one sentence, and exits with
/// the status that shells expect. The signal handlers keep this object in memory until the program ends.
///
/// `@unchecked Sendable` is safe because `sources` is not used after `init`, only kept in memory.
final class InterruptHandler: @unchecked Sendable {
    private let standing: Mutex<@Sendable () -> String>
    private let sources: [any DispatchSourceSignal]

    /// - Parameter standing: returns the message to print. `now(_:)` replaces this closure.
    init(_ standing: @escaping @Sendable () -> String) {
        self.standing = Mutex(standing)
        let queue = DispatchQueue(label: "potluck.interrupt")
        let numbers = [SIGINT, SIGTERM].filter { number in
            // If a signal is already ignored, the command runs in the background or with nohup, so the signal stays
            // ignored.
            var current = sigaction()
            sigaction(number, nil, &current)
            let handler = unsafeBitCast(current.__sigaction_handler.sa_handler, to: Int.self)
            return handler != unsafeBitCast(SIG_IGN, to: Int.self)
        }
        sources = numbers.map { DispatchSource.makeSignalSource(signal: $0, queue: queue) }
        for (number, source) in zip(numbers, sources) {
            source.setEventHandler { [self] in
                Terminal.remark("Error: \(self.standing.withLock { $0 }())")
                _exit(128 + number)
            }
            source.activate()
        }
    }

    /// Sets the message for the next stage of the work.
    func now(_ standing: @escaping @Sendable () -> String) {
        self.standing.withLock { $0 = standing }
    }
}
