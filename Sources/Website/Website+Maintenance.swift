import Allowance
public import Operations
public import Primitives
import Storage
import Synchronization

extension Website {
    /// How often sessions and uploads expire, and the traffic of the day is saved.
    private static let tidyingInterval = Duration.seconds(600)
    /// How long the download counts of this node's files are kept.
    static let keptDays = 2 * 366

    /// Connects the website with its node. Until then, it answers only that the node is starting.
    public func attach(_ operations: NodeOperations, sources host: (any SourceHost)? = nil) async {
        try? await uploads.removeStrayFiles(isStarting: true)
        node.attach(operations)
        try? await store.database.perform {
            try self.trees.open($0)
            try self.pathPostings.readPayers(of: nil, from: $0)
        }
        if let host { await attachSources(to: host) }
        _ = try? await periodExchange(node.current())
    }

    /// Saves counts, reports them to publishers, and removes what has expired, until the task is cancelled. Work that
    /// fails because of the disk is done at a later turn; the node has its own checks and alerts for the disk.
    /// - Parameter deliver: sends a report, and returns whether the publisher has taken it.
    public func maintain(every interval: Duration, deliver: (DownloadReport, NodeID) async -> Bool) async {
        var schedule = ReportSchedule(shortestPause: interval)
        var nextTidying = limits.now + interval
        try? await examineRemaining()
        while (try? await Task.sleep(for: interval)) != nil {
            // An old snapshot keeps the memory of all that has changed since.
            node.forgetSnapshot()
            let isTidying = limits.now >= nextTidying
            try? await releaseScheduled()
            try? await examineRemaining()
            try? await save(withTraffic: isTidying)
            try? await report(&schedule, deliver)
            try? await expireTreeFiles()
            try? await library.maintain()
            guard isTidying else { continue }
            nextTidying = limits.now + Self.tidyingInterval
            try? await tidy()
        }
    }

    /// Saves what is only in memory, and lets go of the node.
    public func detach() async {
        await stopImports()
        try? await save(withTraffic: true)
        node.attach(nil)
        attachedLibrary.withLock { $0 = nil }
    }

    /// - Parameter withTraffic: the traffic changes all the time, so saving it at each turn would keep an idle node's
    ///   disk busy.
    private func save(withTraffic: Bool) async throws {
        try await saveDownloads()
        let snapshot = try await node.current()
        let usage = allowances.usage(inPeriodFrom: snapshot.facts.period.starts)
        let sample = withTraffic ? TrafficSample(snapshot.allowance()) : nil
        try await store.change { records in
            for account in usage { records.usage.save(account) }
            if let sample { records.traffic.save(sample) }
        }
        if exchanged.withLock({ $0.nextReading <= .now }) { try await periodExchange(snapshot) }
    }

    private func report(_ schedule: inout ReportSchedule, _ deliver: (DownloadReport, NodeID) async -> Bool)
        async throws
    {
        let database = store.database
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
        let now = now()
        try await store.change { $0.removeExpired(at: now) }
        try await uploads.removeStrayFiles(isStarting: false)
        try await endLapsedPublications()
        try await pathPostings.withdrawUnused(among: nil)
        try await store.database.perform {
            try $0.deleteDownloads(ofOthersBefore: now.day - DownloadReport.days, ownBefore: now.day - Self.keptDays)
        }
    }
}
