import Allowance
import Foundation
import Membership
import Overlay
import Primitives
import Testing

@testable import NodeSettings
@testable import Runtime

@Suite("Periods that begin on the provider's day") struct PeriodStartTests {
    /// Santiago skips midnight, Havana has it twice, and Lord Howe changes by half an hour.
    private static let zones = [
        "UTC", "Europe/Berlin", "America/Santiago", "America/Havana", "Australia/Lord_Howe", "Pacific/Kiritimati",
    ]
    /// Prints each possible start with the beginnings of its periods.
    private static let reference = """
        import calendar, datetime, sys, zoneinfo
        first = datetime.datetime(2026, 12, 1, tzinfo=zoneinfo.ZoneInfo(sys.argv[1]))
        days = [first + datetime.timedelta(number) for number in range(800)]
        for start in range(1, 32):
            print(start, *(int(d.timestamp()) for d in days if d.day == min(start, calendar.monthrange(d.year, d.month)[1])))
        for number, name in enumerate(calendar.day_name):
            print(name, *(int(d.timestamp()) for d in days if d.weekday() == number))
        """

    private func settings(_ start: String?, in zone: String = "UTC") throws -> Settings {
        let allowance = Int(start ?? "1") == nil ? "1GB/week" : "1GB/month"
        let values = ["periodStarts": start, "timeZone": zone, "allowance": allowance].compactMapValues(\.self)
        return try Settings(overrides: values, environment: [:], data: "/nonexistent")
    }

    private func time(_ day: String) throws -> WallTime { WallTime(try Date(day + "T00:00:00Z", strategy: .iso8601)) }

    @Test(arguments: zones) func `agree with zoneinfo, and are granted once each in two years of faults`(zone: String)
        throws
    {
        let (python, output) = (Process(), Pipe())
        (python.executableURL, python.arguments) = (URL(filePath: "/usr/bin/python3"), ["-c", Self.reference, zone])
        python.standardOutput = output
        try python.run()
        let lines = String(decoding: output.fileHandleForReading.readDataToEndOfFile(), as: UTF8.self).split(
            separator: "\n")
        #expect(lines.count == 38)
        for (seed, words) in lines.map({ $0.split(separator: " ") }).enumerated() {
            let settings = try settings(String(words[0]), in: zone)
            let starts = words.dropFirst().compactMap { Int64($0) }.map { WallTime(milliseconds: $0 * 1000) }
            let periods = zip(starts, starts.dropFirst()).map(Period.init)
            #expect(periods.map { settings.period(containing: $0.starts) } == periods)
            #expect(periods.map { settings.period(containing: $0.ends + .milliseconds(-1)) } == periods)
            try live(through: periods, settings, seed: UInt64(seed))
        }
    }

    /// A node spends all that it may, once or twice a day. Its clock jumps for a while, and its machine is off for weeks.
    private func live(through periods: [Period], _ settings: Settings, seed: UInt64) throws {
        var generator = SeededGenerator(seed: seed)
        func days(_ range: ClosedRange<Double>) -> Duration {
            .seconds(Int(Double.random(in: range, using: &generator) * 86_400))
        }
        var (now, granted) = (periods[0].starts, [Period: ByteCount]())
        var uptime: Instant { .zero + (now - periods[0].starts) }
        var (ledger, clock) = (Ledger(settings, nil, at: now, lead: .zero), TrustedClock(wall: now, at: uptime))
        while let period = periods.first(where: { now < $0.ends }) {
            let error = generator.next() % 10 == 0 ? days(-60...60) : .zero
            let reading = clock.read(now + error, .none, at: uptime, isSynchronised: error == .zero)
            var actions: [Ledger.Action] = []
            if let time = reading.certain {
                ledger.handle(.period(settings.period(containing: time)), at: uptime, into: &actions)
            }
            var state = ledger.state
            let room = ledger.limits.room(for: .serving, beside: state.leased)
            state.leased.serving += room
            granted[period, default: .zero] += room
            try #require(granted[period, default: .zero] <= settings.share)
            try #require(error != .zero || state.period == period && granted[period] == ledger.limits.ceiling(.serving))
            let isOff = generator.next() % 100 == 0
            now = now + days(isOff ? 7...50 : 0.1...1.5)
            // A machine that starts again has the true time, or one from before it was switched off.
            let wall = isOff && generator.next() % 2 == 0 ? now + days(-90 ... -50) : now
            ledger =
                isOff
                ? Ledger(settings, state, at: wall, lead: wall == now ? .zero : nil)
                : Ledger(limits: ledger.limits, period: state.period, restored: state)
            if isOff { clock = TrustedClock(wall: wall, at: uptime) }
        }
    }

    @Test(arguments: [("2026-12-10", "2026-12-17"), ("2026-12-28", "2027-01-17"), ("2027-01-05", "2027-01-17")])
    func `keep what was spent when the day is changed`(today: String, ends: String) throws {
        let december = try Period(starts: time("2026-12-01"), ends: time("2027-01-01"))
        let stored = LedgerState(period: december, leased: ClassTotals(serving: .megabytes(5)))
        let moved = try Ledger(settings("17"), stored, at: time(today), lead: .zero).state
        #expect(try moved.leased == stored.leased && moved.period.ends == time(ends))
        #expect(try settings("17").movedEnd(of: moved.period, at: time("2026-12-02")) == nil)
    }

    @Test func `begin at a start only if even a clock that is ahead has reached them`() throws {
        let (settings, newYear) = (try settings(nil), try time("2027-01-01"))
        let lastDay = try LedgerDay(settings.day(containing: time("2026-12-31")), before: .zero)
        let stored = try LedgerState(
            period: Period(starts: time("2026-12-01"), ends: newYear), leased: ClassTotals(serving: .megabytes(5)),
            day: lastDay)
        func state(_ stored: LedgerState?, after seconds: Int, lead: Duration?) -> LedgerState {
            Ledger(settings, stored, at: newYear + .seconds(seconds), lead: lead).state
        }
        let january = try LedgerState(
            period: Period(starts: newYear, ends: time("2027-02-01")), leased: .zero,
            day: LedgerDay(settings.day(containing: newYear), before: .zero))
        #expect(state(stored, after: 149, lead: .seconds(150)) == stored)
        #expect(state(stored, after: 150, lead: .seconds(150)) == january)
        #expect(state(stored, after: 0, lead: .zero) == january)
        #expect(state(stored, after: 86_400, lead: nil) == stored)
        #expect(state(nil, after: 0, lead: .seconds(150)).period == january.period)
    }

    @Test func `stay in UTC if only the time zone is set`() throws {
        #expect(try settings(nil, in: "Asia/Tokyo").period(containing: time("2026-12-10")).ends == time("2027-01-01"))
    }

    @Test(arguments: ["0", "32", "-1", "Mo", "Friday"]) func `are refused if a month has no such day`(day: String) {
        #expect(throws: SettingsError.self) {
            try Settings(overrides: ["periodStarts": day], environment: [:], data: "/nonexistent")
        }
    }

    @Test(arguments: ["1,5 TB", "1.5TB per month", "1500GB/month"])
    func `are months unless the allowance names another`(text: String) throws {
        let settings = try Settings(overrides: ["allowance": text], environment: [:], data: "/nonexistent")
        #expect(settings.allowance == Settings.Quota(limit: .gigabytes(1500), period: .month))
    }

    @Test func `leave the machine's traffic to the next one while the ledger waits for the clock`() throws {
        let settings = try Settings(overrides: ["interface": "lo"], environment: [:], data: "/nonexistent")
        let december = try settings.period(containing: time("2026-12-10"))
        var bill = Bill(periodStarts: december.starts)
        try bill.update(settings, in: december, own: .zero, at: time("2026-12-10"))
        let first = bill
        try bill.update(settings, in: december, own: .zero, at: time("2027-01-05"))
        #expect(bill.cards == ["lo"] && bill == first)
    }
}
