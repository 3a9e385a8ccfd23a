import Allowance
import NodeSettings
import Operations
import Overlay
import Primitives
import ServiceLifecycle
import Synchronization
import Transport
import Workers

/// Keeps the bill up to date, and gives the ledger the limits that follow from it and from the settings.
final class BillService: Service {
    private static let interval = Duration.seconds(1)
    /// The bill is saved after this time, or when it has grown by one in `unsavedPart` bytes of the allowance.
    private static let savingInterval = Duration.seconds(600)
    private static let unsavedPart: Int64 = 1000

    private typealias Saved = (bill: Bill, served: ByteCount, at: ContinuousClock.Instant)

    private struct State {
        var bill: Bill
        /// The last reading of the clock that the node believed. A clock that jumps ahead must not grant hours.
        var trusted: (time: WallTime, at: ContinuousClock.Instant)

        var now: WallTime { trusted.time + (.now - trusted.at) }
    }

    private let state: Mutex<State>
    private let limits: SendingLimits
    private let inbox: Inbox
    private let allowance: LockedAllowance
    private let writeQueue: DurableWriteQueue
    private let alerts: ActiveAlerts
    private let connections: @Sendable () -> Int

    init(
        _ bill: Bill, limits: SendingLimits, inbox: Inbox, allowance: LockedAllowance, writeQueue: DurableWriteQueue,
        alerts: ActiveAlerts, connections: @escaping @Sendable () -> Int
    ) {
        state = Mutex(State(bill: bill, trusted: (SystemClock.wallTime, .now)))
        self.limits = limits
        self.inbox = inbox
        self.allowance = allowance
        self.writeQueue = writeQueue
        self.alerts = alerts
        self.connections = connections
    }

    var bill: Bill { state.withLock(\.bill) }

    func trust(_ time: WallTime) { state.withLock { $0.trusted = (time, .now) } }

    func run() async throws {
        await cancelWhenGracefulShutdown {
            var saved: Saved?
            await Worker().run {
                await self.update()
                guard saved.map(self.isWorthSaving) ?? true
                else { return Self.interval }
                saved = (self.bill, self.allowance.usage.spent.serving, .now)
                // The disk has its own checks and alerts.
                try? await self.save()
                return Self.interval
            }
        }
        await update()
        try? await save()
    }

    /// Nil unless the figures also correct the ledger, which takes a new start.
    func correction(by figures: OwnersFigures?) async throws -> UsedCorrection? {
        guard let shown = figures?.shown, let period = await inbox.ask({ $0.ledger.state.period }) else { return nil }
        return try await writeQueue.perform { [allowance] in
            try UsedCorrection(shown: shown, from: allowance.usage.spent, in: period, $0)
        }
    }

    func enter(_ figures: OwnersFigures, with correction: UsedCorrection?) async throws {
        state.withLock { figures.enter(into: &$0.bill, at: $0.now) }
        await update(isForced: true)
        try await save()
        try await writeQueue.perform { try correction?.save(in: $0) }
    }

    /// The limits that would follow from these settings and figures. Nothing is changed.
    func preview(_ settings: Settings, _ figures: OwnersFigures?) -> AllowanceLimits {
        let (now, spent) = (state.withLock(\.now), allowance.usage.spent)
        var bill = bill
        let ends = limits.current.period(containing: max(now, bill.periodStarts)).ends
        let period = Period(starts: bill.periodStarts, ends: ends)
        bill.update(settings, in: period, own: spent, at: now)
        figures?.enter(into: &bill, at: now)
        return bill.limits(settings, in: period, at: now)
    }

    /// - Parameter isForced: whether the settings have changed, and have to apply even while a period or day turns.
    func update(isForced: Bool = false) async {
        guard let ledger = await inbox.ask({ $0.ledger }) else { return }
        state.withLock { state in
            let (settings, usage, period) = (limits.current, allowance.usage, ledger.state.period)
            let now = state.now
            if let ends = settings.movedEnd(of: period, at: now) { inbox.post(.periodMoved(ends: ends)) }
            // The meter follows the ledger once the new period or day is on the disk.
            let isTurning =
                usage.periodNumber != ledger.periodNumber || usage.limits.day?.period != ledger.limits.day?.period
            if !isTurning {
                state.bill.update(
                    settings, in: period, own: usage.spent, received: allowance.takeReceived(),
                    connections: connections(), at: now)
                alerts.update(.bill, state.bill.advice(settings, settings.terms(for: period, at: now), at: now))
            }
            var new = state.bill.limits(settings, in: period, at: now)
            if let settled = ledger.state.settled, now >= period.ends { new.bill.respectNextPeriod(after: settled.sum) }
            if isForced || !isTurning && new.bill != ledger.limits.bill { inbox.post(.limitsChanged(new)) }
        }
    }

    /// Waits until the meter has the limits of the last update. Returns false if the node is stopping.
    func untilLimitsApply() async -> Bool {
        guard let wanted = await inbox.ask({ $0.ledger.limits }) else { return false }
        // After a day or period has begun, limits reach the meter by way of the disk.
        if allowance.usage.limits != wanted { await writeQueue.flush() }
        return true
    }

    private func isWorthSaving(after last: Saved) -> Bool {
        let (bill, saved) = (bill, last.bill)
        // The ledger has all that an idle node sends, so its disk can sleep.
        let isIdle =
            !bill.isMetering && bill.received == saved.received
            && allowance.usage.spent.serving - last.served < .megabytes(1)
        return .now - last.at > (isIdle ? .seconds(86_400) : Self.savingInterval)
            || bill.periodStarts != saved.periodStarts || bill.cards != saved.cards
            || bill.total(.both) - saved.total(.both) > limits.current.allowance.limit / Self.unsavedPart
    }

    private func save() async throws { try await writeQueue.perform { try self.bill.save(in: $0) } }
}
