import CDispatch
import CoreFoundation
import Dispatch
import Foundation
import Glibc
import Operations
import Synchronization
import Workers

/// Writes the access log on a thread of its own, so that a slow or full disk does not block the event loops. Lines that
/// cannot be written are dropped, and an alert tells the operator how many.
final class AccessLog: Sendable {
    private let path: String
    private let alerts: ActiveAlerts
    private let queue = DispatchQueue(label: "potluck.access-log")
    private let waiting = Mutex(PendingLines())
    /// Used only on `queue`, so no thread ever waits for the lock.
    private let file = Mutex(RotatedFile())
    /// How many lines could not be written so far.
    private let missing = Atomic(0)

    init(at path: String, alerts: ActiveAlerts) {
        self.path = path
        self.alerts = alerts
        // Opens the file, so that a wrong path is reported when the node starts, and not when the first reader comes.
        queue.async { self.put([], lines: 0) }
    }

    /// - Parameter line: ends with a line feed.
    func write(_ line: [UInt8]) {
        let mustStart = waiting.withLock { $0.append(line) }
        if mustStart { queue.async { self.drain() } }
    }

    private func drain() {
        while let (text, lines) = waiting.withLock({ $0.take() }) { put(text, lines: lines) }
    }

    private func put(_ text: [UInt8], lines: Int) {
        let error = file.withLock { $0.append(text, at: path) }
        let dropped = waiting.withLock { waiting in
            defer { waiting.dropped = 0 }
            return waiting.dropped
        }
        guard error != nil || dropped > 0 else { return alerts.clear(.accessLog, after: PeriodicTasks.longQuiet) }
        let lost = dropped + (error == nil ? 0 : lines)
        let missing = missing.wrappingAdd(lost, ordering: .relaxed).newValue
        alerts.raise(.accessLog, Self.sentence(path, error, missing: missing))
    }

    private static func sentence(_ path: String, _ error: Int32?, missing: Int) -> String {
        let loss = missing == 0 ? "" : ", and \(missing == 1 ? "1 line is" : "\(missing) lines are") missing from it"
        guard let error else { return "The disk is too slow for the access log \(path)\(loss); check the disk." }
        return "The access log \(path) cannot be written (\(String(cString: strerror(error))))\(loss); check the disk, "
            + "and whether the node may write there."
    }
}

/// A file to which lines are added, and which other programs may rename or delete at any time, as logrotate does.
private struct RotatedFile: ~Copyable {
    private var descriptor: Int32 = -1
    /// The last write failed, perhaps in the middle of a line.
    private var isTorn = false

    deinit {
        if descriptor >= 0 { close(descriptor) }
    }

    /// Adds the text to the file at this path, and creates the file if it is missing. Returns the system's error number
    /// if that fails, otherwise nil.
    mutating func append(_ text: [UInt8], at path: String) -> Int32? {
        if !isOpen(at: path) {
            if descriptor >= 0 { close(descriptor) }
            // With `O_NONBLOCK`, opening a pipe that has no reader fails, and does not block the thread.
            descriptor = open(path, O_WRONLY | O_APPEND | O_CREAT | O_CLOEXEC | O_NONBLOCK, 0o640)
            guard descriptor >= 0 else { return errno }
        }
        let error = writeBytes(isTorn ? [UInt8(ascii: "\n")] + text : text, to: descriptor)
        isTorn = error != nil
        return error
    }

    private func isOpen(at path: String) -> Bool {
        var (own, named) = (stat(), stat())
        guard descriptor >= 0, fstat(descriptor, &own) == 0, stat(path, &named) == 0 else { return false }
        return own.st_dev == named.st_dev && own.st_ino == named.st_ino
    }
}
