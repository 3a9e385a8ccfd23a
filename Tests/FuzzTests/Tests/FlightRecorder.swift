import Foundation

/// Saves each input to a file before it is tried, so that an input that ends the process is not lost. Prints the file's
/// path in that case.
final class FlightRecorder {
    private let subject: Subject
    private let path: String
    private let descriptor: Int32
    private let watchdog: any DispatchSourceTimer

    /// The text that the signal handler writes. A handler may do hardly anything else.
    private nonisolated(unsafe) static var errorReserve: UnsafeMutablePointer<CChar>?
    /// The longest run of one parser, in seconds of processor time. A longer one means that something hangs. The clock
    /// would not do, since a busy machine lets the tests in the background wait for minutes.
    private static let longestRun = 300

    /// - Parameter times: how many times the usual number of inputs the run has.
    init(_ subject: Subject, times: Int = 1) throws {
        self.subject = subject
        path = FileManager.default.temporaryDirectory.path(percentEncoded: false) + "potluck-fuzz-\(subject.name)"
        descriptor = open(path, O_RDWR | O_CREAT | O_TRUNC | O_CLOEXEC, 0o600)
        watchdog = Self.watchdog(allowing: Self.longestRun * times)
        try claim(descriptor >= 0, "\(path) cannot be written")
        free(Self.errorReserve)
        Self.errorReserve = strdup("\n\(advice)\n")
        for number in [SIGILL, SIGTRAP, SIGSEGV, SIGBUS, SIGFPE, SIGABRT] {
            signal(number) { number in
                if let words = FlightRecorder.errorReserve { _ = write(STDERR_FILENO, words, strlen(words)) }
                signal(number, SIG_DFL)
                raise(number)
            }
        }
    }

    /// Aborts the process when it has used `seconds` more of processor time, unless the timer is cancelled before.
    private static func watchdog(allowing seconds: Int) -> any DispatchSourceTimer {
        let (timer, limit) = (DispatchSource.makeTimerSource(), clock() + seconds * CLOCKS_PER_SEC)
        timer.setEventHandler { if clock() >= limit { abort() } }
        timer.schedule(deadline: .now() + .seconds(seconds), repeating: .seconds(1))
        timer.activate()
        return timer
    }

    /// Tells how to try a finding again.
    var advice: String {
        "fuzz: \(subject.name) fails on \(path); try it again with: Tests/Fuzzing/run \(subject.name) \(path)"
    }

    func record(_ input: [UInt8]) {
        _ = ftruncate(descriptor, off_t(input.count))
        _ = pwrite(descriptor, input, input.count, 0)
    }

    /// Deletes the file, because nothing was found.
    func discard() { unlink(path) }

    deinit {
        watchdog.cancel()
        close(descriptor)
    }
}
