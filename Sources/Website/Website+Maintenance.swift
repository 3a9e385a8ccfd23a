import Allowance
import Library
import Operations
public import Primitives
import Storage
import Synchronization

extension Website {
    /// How often sessions and uploads expire, and the traffic of the day is saved.
    private static let tidyingInterval = Duration.seconds(600)
    /// How long the download counts of this node's files are kept.
    static let keptDays = 2 * 366

    /// Call this once the library has its node.
    public func start(importingThrough access: (any OldHostAccess)? = nil) async {
        await library.background.attempt(Self.tidying) { try await library.uploads.removeStrayFiles(isStarting: true) }
        oldHosts.withLock { $0 = access }
        await library.background.attempt(Self.saving) { _ = try await periodExchange(node.current()) }
    }

    private static let tidying = "remove what has expired"
    private static let saving = "save its statistics"

    /// Saves counts, reports them to publishers, and removes what has expired, until the task is cancelled. Work that
    /// fails is tried again at the next turn.
    /// - Parameter deliver: sends a report, and returns whether the publisher has taken it.
    public func maintain(
        every interval: Duration, deliver: @Sendable (DownloadReport, NodeID) async -> Bool
    ) async {
        let background = library.background
        var schedule = ReportSchedule(shortestPause: interval)
        var nextTidying = limits.now + interval
        await library.maintain()
        var isCleaned = await cleanImports()
        while (try? await Task.sleep(for: interval)) != nil {
            // An old snapshot keeps the memory of all that has changed since.
            node.forgetSnapshot()
            let isTidying = limits.now >= nextTidying && library.gate.isOpen
            await library.maintain()
            if isCleaned { reportExposure() } else { isCleaned = await cleanImports() }
            await background.attempt(Self.saving) { try await save(withTraffic: isTidying) }
            await background.attempt("report downloads to their publishers") { try await report(&schedule, deliver) }
            guard isTidying, await background.attempt(Self.tidying, { try await tidy() }) else { continue }
            nextTidying = limits.now + Self.tidyingInterval
        }
    }

    /// Saves what is only in memory.
    public func stop() async {
        await stopImports()
        await library.background.attempt(Self.saving) { try await save(withTraffic: true, isFinal: true) }
        oldHosts.withLock { $0 = nil }
    }

    /// - Parameter withTraffic: the traffic changes all the time, so saving it at each turn would keep an idle node's
    ///   disk busy.
    private func save(withTraffic: Bool, isFinal: Bool = false) async throws {
        try await saveDownloads()
        guard library.gate.isOpen else { return }
        let snapshot = try await node.current()
        let usage = library.allowances.usage(inPeriodFrom: snapshot.facts.period.starts)
        let sample = withTraffic ? TrafficSample(snapshot.allowance()) : nil
        try await library.change { records in
            for account in usage { records.usage.save(account) }
            if let sample, isFinal || sample.isWorthSaving(after: records.traffic[sample.key]) {
                records.traffic.save(sample)
            }
        }
        if exchanged.withLock({ $0.nextReading <= .now }) { try await periodExchange(snapshot) }
    }

    private func report(_ schedule: inout ReportSchedule, _ deliver: @Sendable (DownloadReport, NodeID) async -> Bool)
        async throws
    {
        let database = library.database
        let waiting = try await database.perform { try $0.publishersToReportTo() }
        for publisher in schedule.due(among: waiting, at: limits.now) where !Task.isCancelled {
            let counts = try await database.perform {
                try $0.unreportedDownloads(of: publisher, limit: DownloadReport.limit)
            }
            let isDelivered = await deliver(DownloadReport(counts: counts), publisher)
            // After a full report, the rest follows at the next turn.
            if !isDelivered || counts.count < DownloadReport.limit {
                schedule.reported(to: publisher, isDelivered: isDelivered, at: limits.now)
            }
            if isDelivered { try await database.perform { try $0.markReported(counts) } }
        }
    }

    private func tidy() async throws {
        let now = library.checkedTimes().known
        try await library.tidy()
        try await library.database.perform {
            try $0.deleteDownloads(ofOthersBefore: now.day - DownloadReport.days, ownBefore: now.day - Self.keptDays)
        }
    }
}
