internal import Primitives

/// Decides which requests start now and which wait. This type opens no connections itself.
///
/// Each lane (ordinary requests, short downloads, long transfers) has its own limits, per host and in total, so that a
/// long transfer never delays an ordinary request. Within a lane, older requests start first.
struct HTTPClientQueue {
    /// The class of an exchange, by its expected length.
    enum Lane: CaseIterable {
        /// A request whose answer fits in memory.
        case question
        /// The download of a small part of a file, which takes no longer than an ordinary request.
        case short
        case long

        /// The most bytes of a short download: one second at 8 Mbit/s.
        private static let shortLimit = 1 << 20

        init(_ order: HTTPClientJob) {
            self =
                switch order.kind {
                case .exchange: .question
                case .upload: .long
                case .download:
                    order.request.range.map { $0.count <= Self.shortLimit } == true ? .short : .long
                }
        }
    }

    private struct HostLane: Hashable {
        let host: String
        let lane: Lane
    }

    private let settings: HTTPClient.Settings
    private var active: [HostLane: Int] = [:]
    private var activeInAll: [Lane: Int] = [:]
    /// The waiting requests, oldest first, each with its deadline. `HTTPClientMailbox` limits their number.
    private(set) var waiting: [(order: HTTPClientJob, until: Instant?)] = []

    init(_ settings: HTTPClient.Settings) {
        self.settings = settings
    }

    /// Returns true if the request can start now. Otherwise queues it until its time limit.
    mutating func add(_ order: HTTPClientJob, at now: Instant) -> Bool {
        guard !begin(order) else { return true }
        waiting.append((order, order.request.timeLimit.map { now + $0 }))
        return false
    }

    /// Called when a request has ended. Returns the waiting requests that can start now.
    mutating func ended(_ order: HTTPClientJob) -> [HTTPClientJob] {
        let hostLane = hostLane(of: order)
        active[hostLane, default: 1] -= 1
        if active[hostLane] == 0 { active[hostLane] = nil }
        activeInAll[hostLane.lane, default: 1] -= 1
        var due: [HTTPClientJob] = []
        let entries = waiting
        waiting = []
        for entry in entries {
            if begin(entry.order) { due.append(entry.order) } else { waiting.append(entry) }
        }
        return due
    }

    /// Removes a waiting request.
    mutating func remove(_ number: UInt64) -> HTTPClientJob? {
        waiting.firstIndex { $0.order.number == number }.map { waiting.remove(at: $0).order }
    }

    /// Removes and returns the requests that have waited too long.
    mutating func expire(at now: Instant) -> [HTTPClientJob] {
        guard let next = nextDeadline, next <= now else { return [] }
        let late = waiting.filter { $0.until.map { $0 <= now } == true }
        waiting.removeAll { $0.until.map { $0 <= now } == true }
        return late.map(\.order)
    }

    var nextDeadline: Instant? { waiting.lazy.compactMap(\.until).min() }

    private mutating func begin(_ order: HTTPClientJob) -> Bool {
        let hostLane = hostLane(of: order)
        guard active[hostLane, default: 0] < settings.connectionsPerHost,
            activeInAll[hostLane.lane, default: 0] < settings.connections
        else { return false }
        active[hostLane, default: 0] += 1
        activeInAll[hostLane.lane, default: 0] += 1
        return true
    }

    private func hostLane(of order: HTTPClientJob) -> HostLane {
        HostLane(host: order.request.unixSocket ?? Self.host(of: order.request.url), lane: Lane(order))
    }

    /// The scheme, host and port, exactly as in the URL. They need no normalising, since a member's URL always comes
    /// from its contact card, and so always has the same spelling.
    private static func host(of url: String) -> String {
        let host = url.utf8.drop { $0 != UInt8(ascii: "/") }.dropFirst(2).prefix { !"/?#".utf8.contains($0) }
        return String(url[..<host.endIndex])
    }
}
