/// What has gone wrong with a bucket lately.
struct BucketHealth {
    enum Operation { case listing, read, write, other }

    /// A read is slow if it takes longer than this, plus a second for each 100 kB that it has received.
    private static let usualDelay = Duration.seconds(2)
    private static let slowestRate = 100_000.0
    /// How long the last slow read and the last refusal are mentioned.
    private static let memory = (slow: Duration.seconds(30), refusal: Duration.seconds(3600))
    /// For this long after a failure, readers who need the bucket are sent elsewhere at once.
    private static let outagePause = Duration.seconds(1)

    private var deadlines: [UInt64: ContinuousClock.Instant] = [:]
    private var slowAt: ContinuousClock.Instant?
    private var hasListingFailed = false
    /// Keys may be allowed to list, but not to read.
    private var refusedRead: (error: BucketError, at: ContinuousClock.Instant)?
    private var failedRead: (error: BucketError, at: ContinuousClock.Instant)?
    private var failedWrite: (error: BucketError, at: ContinuousClock.Instant)?

    var isReadable: Bool { failedRead == nil }
    var isDown: Bool { failedRead.map { $0.error.kind != .refused && .now - $0.at < Self.outagePause } ?? false }

    var problem: BucketError? {
        if let failedRead { return failedRead.error }
        for case let failure? in [failedWrite, refusedRead] where .now - failure.at < Self.memory.refusal {
            return failure.error
        }
        guard slowAt.map({ .now - $0 < Self.memory.slow }) == true || deadlines.values.contains(where: { $0 < .now })
        else { return nil }
        return BucketError("is slow, so readers wait for what is not cached; check its server")
    }

    mutating func beginRead(_ number: UInt64) { deadlines[number] = .now + Self.usualDelay }

    mutating func received(_ count: Int, in number: UInt64) {
        guard let deadline = deadlines[number] else { return }
        if deadline < .now { slowAt = .now }
        deadlines[number] = deadline + .seconds(Double(count) / Self.slowestRate)
    }

    mutating func endRead(_ number: UInt64) {
        received(0, in: number)
        deadlines[number] = nil
    }

    /// A full bucket still answers reads and deletes, so only a write shows that it has room again.
    mutating func note(_ error: BucketError?, of operation: Operation) {
        if operation == .read { refusedRead = error.flatMap { $0.kind == .refused ? ($0, .now) : nil } }
        if operation == .listing, exchange(&hasListingFailed, with: error != nil) { refusedRead = nil }
        if operation == .write, error?.kind != .unreachable {
            failedWrite = error.map { ($0, .now) }
        } else {
            failedRead = error.map { ($0, .now) }
        }
    }
}
