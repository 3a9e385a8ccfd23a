import Allowance
import Dispatch
import Operations
public import Overlay
import Primitives
public import Storage
import Synchronization

/// Writes records to the database in order, and then calls the closures that waited for them.
///
/// While one transaction is being written, new records are collected for the next one. So a slow disk gets fewer,
/// larger transactions. A write that fails is tried again until it succeeds. Until then, nothing that depends on the
/// records is sent or done, and no files are accepted (`isRefused`).
public final class DurableWriteQueue: Sendable {
    struct State {
        /// The records that are not written yet. A record is dropped when a newer one replaces it.
        var waiting = PendingWrites()
        var isWriting = false
        var isRefused = false
        var delays = WriteDelays()
    }

    /// The pause after a failed write.
    static let retryDelay = DispatchTimeInterval.seconds(1)

    /// Readers may be waiting for a lease, which can be saved elsewhere while another program has locked the database.
    private static let lockPatience = Duration.milliseconds(250)

    private let database: Database
    private let alerts: ActiveAlerts
    /// Called with true if a lease could be saved neither in the database nor in the allowance file, and with false
    /// once a lease is saved again. The allowance file is a backup of the allowance record, beside the database.
    private let onStuck: @Sendable (Bool) -> Void
    private let queue = DispatchQueue(label: "potluck.writes")
    private let clock = SystemClock()
    let state = Mutex(State())
    private let settling = PendingReplies<UInt64, Void>()

    public init(database: Database, alerts: ActiveAlerts, onStuck: @escaping @Sendable (Bool) -> Void = { _ in }) {
        self.database = database
        self.alerts = alerts
        self.onStuck = onStuck
    }

    /// Whether the database refused the last write.
    public var isRefused: Bool { state.withLock(\.isRefused) }

    public var reserve: LogReserve { database.reserve }

    /// How long the write of a lease takes lately.
    public var delay: Duration { state.withLock(\.delays.usual) }

    public var isSlow: Bool { state.withLock { $0.delays.isSlow(at: clock.now) } }

    /// Learns the disk's delay from a small write, before the first lease.
    public func time(_ write: () throws -> Void) rethrows {
        let began = clock.now
        try write()
        state.withLock { $0.delays.note(from: began, to: clock.now) }
    }

    /// Calls the closure on this object's queue once the records are durable.
    /// - Parameter isReply: whether the closure only sends answers to other nodes. Such a closure is dropped if too
    ///   many newer answers are waiting.
    public func persist(_ records: [StoredChange], isReply: Bool = false, then: (@Sendable () -> Void)?) {
        let (mustStart, isRefused) = state.withLock { state in
            state.waiting.append(PendingWrites.Entry(records: records, isReply: isReply, then: then))
            defer { state.isWriting = true }
            return (!state.isWriting, state.isRefused)
        }
        if mustStart {
            queue.async { self.write() }
        } else if isRefused, records.contains(where: { $0.ledgerState != nil }) {
            // A lease does not wait for the next attempt.
            queue.async {
                let batch = self.state.withLock { $0.isRefused ? exchange(&$0.waiting, with: PendingWrites()) : nil }
                if let batch { self.postpone(batch) }
            }
        }
    }

    /// Runs `work` with the database on this object's queue. The calling task waits without blocking a thread.
    public func perform<Value: Sendable>(_ work: @escaping @Sendable (Database) throws -> Value) async throws -> Value {
        try await queue.perform { [database, isByOwner = OwnersChange.isUnderWay, copies = CopiesAtMirrors.current] in
            if isByOwner { database.reserve.makeRoom() }
            return try OwnersChange.$isUnderWay.withValue(isByOwner) {
                try CopiesAtMirrors.$current.withValue(copies) { try work(database) }
            }
        }
    }

    /// Waits until everything queued so far is durable, even if the task is cancelled. Returns false if that takes
    /// longer than `limit`.
    public func settled(within limit: Duration) async -> Bool {
        let number = settling.newNumber()
        return await Task {
            await settling.value(for: number, within: limit) {
                persist([]) { [settling] in settling.fulfil(number, with: ()) }
            } != nil
        }.value
    }

    /// Returns when every write queued so far has succeeded, or failed once.
    public func flush() async {
        await queue.perform {}
    }

    private func write() {
        while let batch = next() {
            do {
                let (records, began) = (batch.records, clock.now)
                try database.write(records, waitingAtMost: Self.lockPatience)
                if records.contains(where: { $0.ledgerState != nil }) { onStuck(false) }
                state.withLock { state in
                    state.isRefused = false
                    if records.count <= 32, records.contains(where: { $0.ledgerState != nil }) {
                        state.delays.note(from: began, to: clock.now)
                    }
                }
                for entry in batch.entries { entry.then?() }
            } catch {
                alerts.raise(error)
                state.withLock { $0.isRefused = true }
                postpone(batch)
                queue.asyncAfter(deadline: .now() + Self.retryDelay) { self.write() }
                return
            }
        }
    }

    /// Leaves a batch for the next attempt, which is already scheduled or about to be.
    private func postpone(_ batch: PendingWrites) {
        let rest = keepLedger(of: batch)
        state.withLock { $0.waiting.putBack(rest) }
    }

    /// Saves the newest lease in the allowance file, since the database has refused this batch.
    /// - Returns: the writes that the database still has to receive.
    private func keepLedger(of batch: PendingWrites) -> PendingWrites {
        let states = batch.records.compactMap(\.ledgerState)
        guard let newest = states.last else { return batch }
        do throws(StorageError) {
            try database.writeAside(newest)
        } catch {
            onStuck(true)
            return batch
        }
        onStuck(false)
        var rest = PendingWrites()
        for entry in batch.entries {
            if !entry.records.isEmpty, entry.records.allSatisfy({ $0.ledgerState != nil }) {
                entry.then?()
            } else {
                rest.append(entry)
            }
        }
        // The newest lease is written to the database too, once the database accepts writes again.
        rest.append(PendingWrites.Entry(records: [.ledger(newest)]))
        return rest
    }

    private func next() -> PendingWrites? {
        state.withLock { state in
            guard !state.waiting.entries.isEmpty else {
                state.isWriting = false
                return nil
            }
            defer { state.waiting = PendingWrites() }
            return state.waiting
        }
    }
}

extension StoredChange {
    fileprivate var ledgerState: LedgerState? {
        if case .ledger(let state) = self { state } else { nil }
    }
}
