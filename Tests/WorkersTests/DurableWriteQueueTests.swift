import Allowance
import Foundation
import Logging
import Membership
import Overlay
import Primitives
import Storage
import Synchronization
import Testing

@testable import Workers

@Suite struct DurableWriteQueueTests {
    private let period = Period(starts: WallTime(milliseconds: 0), ends: WallTime(milliseconds: 1_000))

    private func ledger(_ bytes: Int) -> StoredChange {
        let leased = ClassTotals(serving: ByteCount(bytes), replication: .zero, overlay: .zero, answers: .zero)
        return .ledger(LedgerState(period: period, leased: leased))
    }

    private func withWriteQueue(_ body: (DurableWriteQueue, Storage.Database) async throws -> Void) async throws {
        let directory = FileManager.default.temporaryDirectory.appending(path: "scribe-\(UUID().uuidString)")
        try FileManager.default.createDirectory(at: directory, withIntermediateDirectories: true)
        defer { try? FileManager.default.removeItem(at: directory) }
        let database = try Database(at: directory.path + "/potluck.sqlite")
        try await body(
            DurableWriteQueue(database: database, alerts: ActiveAlerts(logger: Logger(label: "test"))), database)
    }

    @Test func `what waited is let go in order once its records are durable`() async throws {
        try await withWriteQueue { writeQueue, database in
            let seen = SeenTotals()
            for bytes in 1...50 {
                writeQueue.persist([ledger(bytes)]) {
                    seen.note(bytes, durable: try? database.load().ledger?.leased.sum)
                }
            }
            await writeQueue.settled()
            #expect(seen.order == Array(1...50))
            // Later records of the same transaction may be durable too, but earlier ones must be.
            #expect(seen.allDurable)
            let last = try database.load().ledger?.leased.sum
            #expect(last == ByteCount(50))
        }
    }

    @Test func `leases are kept though the database takes nothing`() async throws {
        try await withWriteQueue { writeQueue, database in
            // The schema refuses this record. It stands for a database that cannot be written, and nothing else reads
            // its state.
            writeQueue.persist([.member(.ownVersion(3)), ledger(-1)]) {}
            await withCheckedContinuation { continuation in
                writeQueue.persist([ledger(70)]) { continuation.resume() }
            }
            let kept = try database.load().ledger?.leased.sum
            #expect(kept == ByteCount(70))
        }
    }

    @Test func `a database that refuses is told and takes what is left in the end`() async throws {
        try await withWriteQueue { writeQueue, database in
            writeQueue.persist([ledger(-1)], then: nil)
            for version in 1...10_000 as ClosedRange<UInt64> {
                writeQueue.persist([.member(.ownVersion(version))], then: nil)
            }
            await writeQueue.flush()
            #expect(writeQueue.isRefused)
            #expect(writeQueue.waiting <= PendingWrites.compactionThreshold)
            writeQueue.persist([ledger(70)], then: nil)
            await writeQueue.settled()
            #expect(!writeQueue.isRefused)
            #expect(writeQueue.waiting == 0)
            let restored = try database.load()
            #expect(restored.lastVersion == 10_000)
            #expect(restored.ledger?.leased.sum == ByteCount(70))
        }
    }

    @Test func `who waits for a disk that takes nothing is told so in time`() async throws {
        try await withWriteQueue { writeQueue, _ in
            #expect(await writeQueue.settled(within: .seconds(20)))
            writeQueue.persist([ledger(-1)]) {}
            #expect(await !writeQueue.settled(within: .milliseconds(300)))
            // A cancelled wait must not report success either.
            let waiter = Task { await writeQueue.settled(within: .milliseconds(300)) }
            waiter.cancel()
            #expect(await !waiter.value)
        }
    }

    @Test func `who uses the database gets its answer or its error`() async throws {
        struct Refused: Error {}
        try await withWriteQueue { writeQueue, _ in
            let answer = try await writeQueue.perform { _ in 7 }
            #expect(answer == 7)
            await #expect(throws: Refused.self) { try await writeQueue.perform { _ in throw Refused() } }
        }
    }
}

extension DurableWriteQueue {
    fileprivate var waiting: Int { state.withLock(\.waiting.entries.count) }

    /// Returns when everything queued so far is durable, however long the disk takes.
    fileprivate func settled() async {
        await withCheckedContinuation { continuation in
            persist([]) { continuation.resume() }
        }
    }
}

/// Records which callbacks were called, and what was durable at that moment.
private final class SeenTotals: Sendable {
    private let state = Mutex((order: [Int](), allDurable: true))

    var order: [Int] { state.withLock(\.order) }
    var allDurable: Bool { state.withLock(\.allDurable) }

    func note(_ bytes: Int, durable: ByteCount?) {
        state.withLock { state in
            state.order.append(bytes)
            state.allDurable = state.allDurable && (durable ?? .zero) >= ByteCount(bytes)
        }
    }
}
