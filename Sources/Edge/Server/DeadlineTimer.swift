import NIOCore
import Primitives

/// The time at which the current phase of a connection has to be over. The timer is not restarted when the deadline
/// moves later. Instead, `isOver` checks the deadline when the timer fires.
struct DeadlineTimer {
    /// Starts a timer that fires at this time.
    typealias Start = (NIODeadline) -> Scheduled<Void>

    private var deadline = NIODeadline.distantFuture
    private var timer: (fires: NIODeadline, task: Scheduled<Void>)?

    mutating func expect(within limit: Duration, start: Start) {
        deadline = .now() + .nanoseconds(limit.wholeNanoseconds)
        if let timer {
            guard deadline < timer.fires else { return }
            timer.task.cancel()
        }
        timer = (deadline, start(deadline))
    }

    /// Has to be called when the timer fires. If the deadline has moved, starts another timer and returns false.
    mutating func isOver(start: Start) -> Bool {
        timer = nil
        guard deadline > .now() else { return true }
        timer = (deadline, start(deadline))
        return false
    }

    mutating func cancel() {
        timer?.task.cancel()
        timer = nil
    }
}
