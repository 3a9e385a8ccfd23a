import Allowance
import Foundation
import NodeSettings
import Operations
import Primitives
import Storage

/// Connects the bill with the database, the settings and the kernel.
extension Bill {
    /// Reads the stored bill, brings it up to date, and passes its limits to a ledger that has not begun to lease.
    /// - Parameter warn: called if the stored bill is damaged.
    init(
        in database: Database, limiting ledger: inout Ledger, _ settings: Settings, at now: WallTime,
        warn: (String) -> Void = { _ in }
    ) throws {
        let text = try database.setting(.bill)
        let stored = text.flatMap { Base32.decode($0) }.flatMap { try? Bill(wireBytes: $0) }
        if text != nil, stored == nil {
            warn(
                "The record of the machine's other traffic is damaged; enter your provider's figure with "
                    + "`\(program) allowance --provider-shows …`."
            )
        }
        self = stored ?? Bill(periodStarts: ledger.state.period.starts)
        update(settings, in: ledger.state.period, own: ledger.state.leased, at: now)
        ledger = Ledger(
            limits: limits(settings, in: ledger.state.period, at: now), period: ledger.state.period,
            restored: ledger.state)
    }

    func save(in database: Database) throws { try database.set(Base32.encode(wireBytes), for: .bill) }

    mutating func update(
        _ settings: Settings, in period: Period, own: ClassTotals, received: ByteCount = .zero, connections: Int = 0,
        at now: WallTime
    ) {
        // The ledger waits until the clock is certain. What the machine has sent since belongs to the next period.
        let isPeriodOver = isMetering && settings.period(containing: now).starts >= period.ends
        turn(to: period.starts)
        // The next reading covers this time too. Until then, the last caps hold.
        guard !isPeriodOver else { return }
        let records = { VnstatDatabase().record(of: $0, since: $1, at: now) }
        count(from: settings.terms(for: period, at: now).period.starts, records: records)
        update(
            own: own, received: received,
            reading: settings.interface.flatMap { _ in NetworkInterfaces().read(at: now) },
            metering: MeteredCards(settings.interface ?? "auto"), connections: connections, counts: settings.counts,
            at: now, records: records)
    }

    func limits(_ settings: Settings, in period: Period, at now: WallTime) -> AllowanceLimits {
        var all = settings.limits
        all.bill = limits(settings.terms(for: period, at: now), at: now)
        all.bill.lendsAgainAt = settings.lendingPause(at: now)
        return all
    }

    func facts(_ settings: Settings, in period: Period, at now: WallTime) -> BillingFacts {
        BillingFacts(
            self, settings.terms(for: period, at: now), period: settings.allowance.period.rawValue,
            utcOffsetSeconds: settings.periodZone.secondsFromGMT(for: Date(period.ends)))
    }
}
