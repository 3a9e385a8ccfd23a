import Foundation
import Primitives
import Synchronization
import Transport

/// The reports about files that members have sent to this node's operator. For each member and file, only the latest
/// report is kept.
final class FileReportInbox: Sendable {
    struct Report: Codable, Equatable, Sendable {
        let file: FileID
        let reporter: NodeID
        let at: WallTime
        let reason: String
    }

    /// How many reports are accepted from a member in a day (UTC). A guess: enough for a person who reports files by
    /// hand.
    static let dailyLimit = 10
    /// How long a report is kept.
    static let lifetime = Duration.month
    /// The number of reports to keep; the oldest are dropped. One member cannot send this many within `lifetime`, so no
    /// member can displace the reports of all others.
    static let limit = 500

    private struct State {
        /// Oldest first.
        var reports: [Report]
        var day = Int64.min
        /// How many reports each member has sent on this day.
        var counts: [NodeID: Int] = [:]
    }

    private let state: Mutex<State>

    /// - Parameter text: the JSON from the database; nil if none was saved.
    init(_ text: String?) {
        let known = text.flatMap { try? JSONDecoder().decode([Report].self, from: Data($0.utf8)) }
        state = Mutex(State(reports: known ?? []))
    }

    /// The reports as JSON, to save in the database.
    var text: String? {
        let reports = state.withLock { $0.reports }
        return (try? JSONEncoder().encode(reports)).map { String(decoding: $0, as: UTF8.self) }
    }

    /// The reports that have not expired, the latest first.
    func all(at now: WallTime) -> [Report] {
        state.withLock { state in state.reports.reversed().filter { now - $0.at < Self.lifetime } }
    }

    /// Returns false if the member has sent too many reports on this day.
    func add(_ report: FileReport, by member: NodeID, at now: WallTime) -> Bool {
        state.withLock { state in
            let day = now.milliseconds / 86_400_000
            if day != state.day { (state.day, state.counts) = (day, [:]) }
            guard state.counts[member, default: 0] < Self.dailyLimit else { return false }
            state.counts[member, default: 0] += 1
            state.reports.removeAll { earlier in
                earlier.file == report.file && earlier.reporter == member || now - earlier.at >= Self.lifetime
            }
            state.reports.append(Report(file: report.file, reporter: member, at: now, reason: report.reason))
            state.reports.removeFirst(max(0, state.reports.count - Self.limit))
            return true
        }
    }
}
