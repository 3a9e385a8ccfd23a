import Allowance
import Library
public import Operations
public import Primitives
import Storage
import Synchronization

/// The sums of the current period. They are kept in memory, so that `status` never waits for the database.
struct PeriodExchange {
    var firstDay: Int?
    var isStale = true
    /// Reading the sums keeps the database from other work, so maintenance does it only a part of the time.
    var nextReading = ContinuousClock.now
    var byFile: [FileID: ExchangeTotals] = [:]
    var byDay: [Int: ExchangeTotals] = [:]
    var byMember: [NodeID: ExchangeTotals] = [:]
    var readerSpeed: BitRate?
}

extension Website: ExchangeStatistics {
    /// For all files of this node, as of the last turn of maintenance.
    public var savings: SavingsView? {
        let sums = exchanged.withLock { $0 }
        guard sums.firstDay != nil else { return nil }
        var view = SavingsView(sums.byDay.values)
        view.medianBitsPerSecond = sums.readerSpeed?.bitsPerSecond
        return view
    }

    /// What this node has sent for another one in this period, and the other way round, as of the last turn of maintenance.
    public func exchange(with node: NodeID) -> (given: ByteCount, received: ByteCount) {
        exchanged.withLock { $0.byMember[node] }.map { ($0.given, $0.received) } ?? (.zero, .zero)
    }

    public func exchange(by grouping: ExchangeView.Grouping) async throws -> ExchangeView {
        try await saveDownloads()

        let snapshot = try await node.current()
        let sums = try await periodExchange(snapshot)
        let rows: [ExchangeView.Row]
        switch grouping {
        case .day: return ExchangeView(by: .day, rows: days(sums, snapshot.allowance()))
        case .member: rows = sums.byMember.map { ExchangeView.Row("\($0)", snapshot.name(of: $0).shown, $1) }
        case .file:
            let published = Dictionary(
                library.records.publications.all.map { ($0.statisticsID, $0.name) }, uniquingKeysWith: min)
            let byFile = try await library.database.perform { database in
                try Dictionary(
                    sums.byFile.map { (try database.file(countedAtPathAs: $0, mustBeOwn: false) ?? $0, $1) },
                    uniquingKeysWith: +)
            }
            rows = byFile.map {
                ExchangeView.Row(
                    "\($0)", published[$0] ?? snapshot.name(ofFile: library.file(countedAs: $0)) ?? "\($0)", $1)
            }
        }
        return ExchangeView(by: grouping, rows: rows.sorted { ($1.total, $0.id) < ($0.total, $1.id) })
    }

    /// Reads the sums again if counts were saved, or if another period has begun.
    @discardableResult
    func periodExchange(_ snapshot: NodeSnapshot) async throws -> PeriodExchange {
        // The day of UTC that has most of the period's first day.
        let day = min((snapshot.facts.period.starts + .seconds(43_199)).day, snapshot.facts.wallClock.day)
        if let sums = exchanged.withLock({ $0.firstDay == day && !$0.isStale ? $0 : nil }) {
            return sums
        }
        return try await library.database.perform { database in
            let start = ContinuousClock.now
            var sums = try PeriodExchange(
                firstDay: day, isStale: false, byFile: database.exchangeByFile(since: day),
                byDay: database.exchangeByDay(since: day), byMember: database.exchangeByMember(since: day))
            sums.readerSpeed = try database.ownReaderSpeeds(since: day).median
            sums.nextReading = .now + (.now - start) * 100
            self.exchanged.withLock { $0 = sums }
            return sums
        }
    }

    private func days(_ sums: PeriodExchange, _ allowance: AllowanceView) -> [ExchangeView.Row] {
        let (samples, today) = (library.records.trafficSamples(until: allowance), allowance.now.day)
        let first = max(today - TrafficSample.keptDays, (samples.map(\.day) + sums.byDay.keys).min() ?? today)
        func spent(until day: Int) -> ByteCount { samples.last { $0.day <= day }?.total ?? .zero }
        return (first...today).map { day in
            let date = String(WallTime(day: day).iso8601.prefix(10))
            var row = ExchangeView.Row(date, date, sums.byDay[day])
            row.spent = max(.zero, spent(until: day) - spent(until: day - 1))
            return row
        }
    }
}

extension ExchangeView.Row {
    fileprivate init(_ id: String, _ name: String, _ totals: ExchangeTotals?) {
        self.init(id: id, name: name)
        if let totals { (own, given, received) = (totals.own, totals.given, totals.received) }
    }

    fileprivate var total: ByteCount { own + given + received }
}

extension SavingsView {
    init(_ totals: some Collection<ExchangeTotals>) {
        self.init(
            downloads: totals.reduce(0) { $0 + $1.downloads },
            downloadsByOthers: totals.reduce(0) { $0 + $1.downloadsByOthers },
            saved: totals.reduce(.zero) { min($0 + $1.received, AllowanceLimits.largestShare) })
    }
}
