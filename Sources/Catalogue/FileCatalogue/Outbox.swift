internal import DequeModule
internal import Primitives

/// Announcements that wait to be sent to one member. Only one request to the member is under way at a time.
///
/// Withdrawals have a lane of their own. A member without allowance for answers refuses everything, so that other
/// announcements pile up and are repeated only rarely. It still acts on what it reads, and has to learn of a withdrawal
/// at once.
struct Outbox: Sendable {
    /// Which holders of a file are announced to the member.
    enum Part: Equatable, Sendable {
        /// Only these holders, in ascending order.
        case holders([NodeID])
        case everything

        func joined(with other: Part) -> Part {
            guard case .holders(let own) = self, case .holders(let others) = other else { return .everything }
            return .holders(Set(own + others).sorted())
        }
    }

    struct Item: Sendable {
        let file: FileID
        let part: Part
    }

    /// In the order of precedence.
    enum Lane: CaseIterable, Sendable {
        /// Files that are no longer offered to the member.
        case withdrawn
        case offered
    }

    /// The files of one lane, in the order in which they were added.
    struct Queue: Sendable {
        private var order: Deque<FileID> = []
        private var parts = FileTable<Part>()
        /// Most files have the same part, and share its memory.
        private var lastPart = Part.everything
        var failures = 0
        var restsUntil = Instant(nanoseconds: .min)

        var count: Int { order.count }

        var items: [Item] { order.compactMap { file in parts[file].map { Item(file: file, part: $0) } } }

        func contains(_ file: FileID) -> Bool { parts[file] != nil }

        /// The next file to announce.
        var next: (file: FileID, part: Part)? { order.first.flatMap { file in parts[file].map { (file, $0) } } }

        mutating func removeNext() {
            if let file = order.popFirst() { parts[file] = nil }
        }

        fileprivate mutating func add(_ file: FileID, _ part: Part) {
            let known = parts[file]
            if known == nil { order.append(file) }
            if part != lastPart { lastPart = part }
            parts[file] = known?.joined(with: part) ?? lastPart
        }
    }

    private var withdrawn = Queue()
    private var offered = Queue()
    /// Withdrawn files that the member has refused. It has most likely read them, so they are not repeated until it
    /// answers again.
    private var parked = FileTable<Part>()
    /// The lane of the request that is under way.
    var underWay: Lane?

    subscript(lane: Lane) -> Queue {
        get { lane == .withdrawn ? withdrawn : offered }
        _modify {
            if lane == .withdrawn { yield &withdrawn } else { yield &offered }
        }
    }

    /// Whether there is nothing to remember.
    var isEmpty: Bool { !isSending() && parked.count == 0 }

    /// The number of files in lanes whose last request has arrived.
    var backlog: Int { Lane.allCases.reduce(0) { $0 + (self[$1].failures == 0 ? self[$1].count : 0) } }

    /// Whether files wait or are under way, in a lane that has failed less often than `tries`.
    func isSending(within tries: Int = .max) -> Bool {
        Lane.allCases.contains { (self[$0].count > 0 || underWay == $0) && self[$0].failures < tries }
    }

    func contains(_ file: FileID) -> Bool { withdrawn.contains(file) || offered.contains(file) || parked[file] != nil }

    func readyLane(at now: Instant) -> Lane? {
        underWay == nil ? Lane.allCases.first { self[$0].count > 0 && self[$0].restsUntil <= now } : nil
    }

    mutating func add(_ file: FileID, _ part: Part, to lane: Lane) {
        if lane == .offered { parked[file] = nil }
        guard let known = parked[file] else { return self[lane].add(file, part) }
        parked[file] = known.joined(with: part)
    }

    /// - Parameter limit: the most files that stay parked. A member that has missed more finds out when it compares its
    ///   files.
    mutating func park(_ item: Item, limit: Int) {
        if parked.count < limit { parked[item.file] = item.part }
    }

    /// Sends the parked withdrawals again. Returns false if there are none.
    mutating func resumeWithdrawals() -> Bool {
        guard parked.count > 0 else { return false }
        for file in parked.ids { withdrawn.add(file, parked[file] ?? .everything) }
        parked = FileTable()
        endRest(of: .withdrawn)
        return true
    }

    mutating func endRest(of lane: Lane) {
        self[lane].failures = 0
        self[lane].restsUntil = Instant(nanoseconds: .min)
    }
}
