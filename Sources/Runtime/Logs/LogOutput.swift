import Dispatch
import Glibc
import Synchronization

/// Writes the log to standard error on a thread of its own, so that a slow reader or a full disk does not block the
/// node. Lines beyond the buffer's limit are dropped; once writing works again, the log says how many were lost.
final class LogOutput: TextOutputStream, Sendable {
    static let standardError = LogOutput(descriptor: STDERR_FILENO)

    /// How long `flush` waits at most.
    static let farewell = DispatchTimeInterval.seconds(1)

    private let descriptor: Int32
    private let queue = DispatchQueue(label: "potluck.log")
    let state = Mutex(PendingLines())

    init(descriptor: Int32) {
        self.descriptor = descriptor
    }

    func write(_ line: String) {
        let mustStart = state.withLock { $0.append(line.utf8) }
        if mustStart { queue.async { self.drain() } }
    }

    /// Returns when all lines so far are written, or after `farewell`.
    func flush() {
        let isDone = DispatchSemaphore(value: 0)
        queue.async { isDone.signal() }
        _ = isDone.wait(timeout: .now() + Self.farewell)
    }

    private func drain() {
        while let (text, lines, dropped) = next() {
            let note = dropped > 0 ? Array("\(dropped) log lines before this one were dropped.\n".utf8) : []
            let isTold = writeBytes(text + note, to: descriptor) == nil
            state.withLock { $0.dropped += isTold ? -dropped : lines }
        }
    }

    private func next() -> (text: [UInt8], lines: Int, dropped: Int)? {
        state.withLock { state in
            guard let (text, lines) = state.take() else { return nil }
            return (text, lines, state.dropped)
        }
    }
}

/// Writes all bytes to a descriptor. Returns the system's error number if that fails, otherwise nil.
func writeBytes(_ bytes: [UInt8], to descriptor: Int32) -> Int32? {
    var rest = bytes[...]
    while !rest.isEmpty {
        let count = rest.withUnsafeBytes { write(descriptor, $0.baseAddress, $0.count) }
        if count > 0 {
            rest = rest.dropFirst(count)
        } else if errno == EAGAIN {
            // Another process might have made the descriptor non-blocking. Wait until it is writable.
            var event = pollfd(fd: descriptor, events: Int16(POLLOUT), revents: 0)
            poll(&event, 1, -1)
        } else if errno != EINTR {
            return errno
        }
    }
    return nil
}
