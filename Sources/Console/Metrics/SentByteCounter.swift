import Allowance
import Operations
import Primitives
import Synchronization

/// Counts the bytes that were sent in each traffic class since the node started.
///
/// The allowance record contains similar sums, but they cannot serve as counters, because they can decrease. They begin
/// at zero in each period, and fall slightly when bytes were counted in advance but never sent.
final class SentByteCounter: Sendable {
    private struct State {
        var periodStarts: WallTime?
        /// The highest sums seen in this period.
        var highest: [String: Int64] = [:]
        var totals: [String: Int64] = [:]
    }

    private let state: Mutex<State>

    /// - Parameter usage: the bytes that were sent in this period before the node started.
    init(after usage: AllowanceSnapshot) {
        let before = TrafficClass.allCases.map { ($0.word, usage.spent[$0].bytes) }
        state = Mutex(State(highest: Dictionary(uniqueKeysWithValues: before)))
    }

    /// Updates the totals from the sums of the current period, and returns the totals.
    func count(
        _ classes: [TrafficClassView], since periodStarts: WallTime, startedAt: WallTime
    ) -> [(String, Int64)] {
        state.withLock { state in
            if state.periodStarts != periodStarts {
                if periodStarts > startedAt { state.highest = [:] }
                state.periodStarts = periodStarts
            }
            for kind in classes {
                let more = kind.spent.bytes - state.highest[kind.name, default: 0]
                guard more > 0 else { continue }
                state.totals[kind.name, default: 0] += more
                state.highest[kind.name] = kind.spent.bytes
            }
            return classes.map { ($0.name, state.totals[$0.name, default: 0]) }
        }
    }
}
