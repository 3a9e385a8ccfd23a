import Foundation

/// A time-out that tests of real processes can set, so that they need not wait for it. The raw value names the
/// environment variable, which holds whole seconds. These are not settings for operators.
public enum TestTimeout: String, Sendable {
    case idleConnection = "POTLUCK_TEST_IDLE_SECONDS"
    case duplicateIdentity = "POTLUCK_TEST_DUPLICATE_SECONDS"
    case shutdown = "POTLUCK_TEST_SHUTDOWN_SECONDS"
    case founderAbsence = "POTLUCK_TEST_ABSENCE_SECONDS"

    /// Nil unless a test has set it.
    public var value: Duration? {
        ProcessInfo.processInfo.environment[rawValue].flatMap { UInt16($0) }.map { .seconds($0) }
    }
}
