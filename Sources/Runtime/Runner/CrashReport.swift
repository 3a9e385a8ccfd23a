import CLinux
import Glibc

/// The report that the process writes when it crashes.
public enum CrashReport {
    /// From now on, a crash writes a short trace to the log and ends the process at once. Swift's own report is longer,
    /// but writing it delays the node's restart, so that clients wait longer. To get Swift's report instead, set the
    /// environment variable SWIFT_BACKTRACE.
    public static func begin() {
        if getenv("SWIFT_BACKTRACE") == nil { clinux_install_crash_handler() }
    }
}
