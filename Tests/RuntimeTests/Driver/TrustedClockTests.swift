import Allowance
import Membership
import Overlay
import Primitives
import Testing
import Transport

@testable import Runtime

@Suite struct TrustedClockTests {
    private let truth = WallTime(milliseconds: 1_700_000_000_000)
    private let month = Duration.seconds(31 * 86_400)

    private func at(_ seconds: Int) -> Instant { .zero + .seconds(seconds) }
    private func witnesses(_ time: WallTime) -> PeerClockReadings {
        PeerClockReadings(count: 3, possible: 3, time: time)
    }

    @Test func `a clock is held against neighbours until it is believed, and against the uptime from then on`() {
        var clock = TrustedClock(wall: truth, at: .zero)
        let silent = PeerClockReadings(count: 0, possible: 3, time: nil)
        let waiting = clock.read(truth, silent, at: at(2), isSynchronised: false)
        #expect(
            waiting == .init(time: truth, doubt: .unheard, isConfirmed: false) && waiting.certain == nil
                && clock.isStarting)
        #expect(!waiting.isConfirmed)
        let ahead = clock.read(truth + month, witnesses(truth), at: at(4), isSynchronised: false)
        #expect(
            ahead == .init(time: truth, doubt: .neighbours(gap: month, count: 3))
                && ahead.certain == truth + ahead.lead * -1)
        #expect(ahead.isConfirmed, "by what neighbours say, which is earlier")
        let behind = clock.read(truth + month * -1, witnesses(truth), at: at(5), isSynchronised: false)
        #expect(
            behind.time == truth + month * -1 && behind.certain == behind.time + behind.lead * -1 && clock.isStarting)
        let right = clock.read(truth, witnesses(truth), at: at(6), isSynchronised: false)
        #expect(
            right == .init(time: truth) && right.certain == truth + StartupClockCheck.tolerance * -1
                && right.isConfirmed
                && !clock.isStarting)
        // What neighbours say later changes nothing.
        let later = clock.read(truth + .seconds(10), witnesses(truth + month), at: at(16), isSynchronised: false)
        #expect(later == .init(time: truth + .seconds(10)))
        let jump = clock.read(truth + month, .none, at: at(26), isSynchronised: false)
        #expect(jump == .init(time: truth + .seconds(20), doubt: .jump(month - .seconds(20))) && jump.certain != nil)
    }

    @Test(arguments: [false, true], [0, 3])
    func `a start is as certain of the time as the first reading`(isSynchronised: Bool, neighbours: Int) {
        var clock = TrustedClock(wall: truth, at: .zero)
        let silent = PeerClockReadings(count: 0, possible: neighbours, time: nil)
        let reading = clock.read(truth, silent, at: .zero, isSynchronised: isSynchronised)
        let lead = TrustedClock.leadAtStart(isSynchronised: isSynchronised, hasNeighbours: neighbours > 0)
        #expect(lead == reading.certain.map { truth - $0 })
    }

    @Test func `a jump before neighbours were heard is told as one, and not believed because they stay silent`() {
        var clock = TrustedClock(wall: truth, at: .zero)
        let silent = PeerClockReadings(count: 0, possible: 3, time: nil)
        let jump = clock.read(truth + month, silent, at: at(2), isSynchronised: false)
        #expect(jump == .init(time: truth + .seconds(2), doubt: .jump(month - .seconds(2)), isConfirmed: false))
        #expect(jump.certain == nil && !jump.isConfirmed && clock.isStarting)
        let later = clock.read(truth + month, silent, at: at(700), isSynchronised: false)
        #expect(
            later == .init(time: truth + .seconds(700), doubt: .jump(month - .seconds(700))) && later.certain != nil)
        let right = clock.read(truth + .seconds(710), .none, at: at(712), isSynchronised: false)
        #expect(right == .init(time: truth + .seconds(710)))
        // The same holds if there is no neighbour to ask.
        var alone = TrustedClock(wall: truth, at: .zero)
        let sudden = alone.read(truth + month, .none, at: at(1), isSynchronised: false)
        #expect(sudden == .init(time: truth + .seconds(1), doubt: .jump(month - .seconds(1))) && sudden.certain != nil)
        // A time that neighbours confirm is believed, whatever the clock said before.
        var mended = TrustedClock(wall: truth + month, at: .zero)
        _ = mended.read(truth + month, silent, at: at(2), isSynchronised: false)
        let back = mended.read(truth + .seconds(2), witnesses(truth + .seconds(2)), at: at(4), isSynchronised: false)
        #expect(back == .init(time: truth + .seconds(2)) && !mended.isStarting)
    }

    @Test func `with nobody to ask, or kept right by others, it is believed at once`() {
        var alone = TrustedClock(wall: truth, at: .zero)
        #expect(alone.read(truth, .none, at: at(1), isSynchronised: false) == .init(time: truth))
        var kept = TrustedClock(wall: truth, at: .zero)
        #expect(
            kept.read(truth, witnesses(truth + month), at: at(1), isSynchronised: true)
                == .init(time: truth, lead: .zero))
    }

    @Test
    func `a new period waits until even a clock that is a little ahead has reached it, unless others keep it right`() {
        let (period, next) = (
            Period(starts: truth, ends: truth + .seconds(30)),
            Period(starts: truth + .seconds(30), ends: truth + .seconds(3_600))
        )
        func status(after seconds: Int64, isSynchronised: Bool = false) -> PeriodState {
            let time = truth + .seconds(seconds)
            var clock = TrustedClock(wall: time, at: .zero)
            let reading = clock.read(time, .none, at: .zero, isSynchronised: isSynchronised)
            return PeriodState(of: LedgerState(period: period, leased: .zero), at: reading) {
                ($0 < period.ends ? period : next, day: nil)
            }
        }
        #expect(status(after: 29) == .running(.seconds(1)))
        #expect(status(after: 30) == .uncertain && status(after: 179) == .uncertain && status(after: 180) == .over)
        #expect(status(after: 29, isSynchronised: true) == .running(.seconds(1)))
        #expect(status(after: 30, isSynchronised: true) == .over)
    }

    @Test func `a day ends like a period if it has a limit`() {
        let (period, noon) = (Period(starts: truth, ends: truth + month), truth + .seconds(43_200))
        let today = Period(starts: truth, ends: noon)
        func status(at time: WallTime, day: Period?) -> PeriodState {
            let state = LedgerState(period: period, leased: .zero, day: LedgerDay(today, before: .zero))
            return PeriodState(of: state, at: TrustedClock.Reading(time: time, lead: .zero)) { _ in (period, day) }
        }
        #expect(status(at: truth, day: today) == .running(.seconds(43_200)))
        #expect(status(at: noon, day: Period(starts: noon, ends: noon + .seconds(86_400))) == .over)
        #expect(status(at: noon, day: nil) == .running(month - .seconds(43_200)))
    }

    @Test func `each doubt is told in one sentence that says what to do`() {
        #expect(
            TrustedClock.Doubt.neighbours(gap: month, count: 3).sentence
                == "The clock is 31 days ahead of what 3 neighbours say, so allowance periods follow the earlier time; correct "
                + "the clock.")
        #expect(
            TrustedClock.Doubt.neighbours(gap: month * -1, count: 1).sentence
                == "The clock is 31 days behind what 1 neighbour says, so allowance periods follow the earlier time; correct the "
                + "clock.")
        #expect(
            TrustedClock.Doubt.unheard.sentence
                == "By this machine's clock, a new allowance period is due. It begins when neighbours confirm the "
                + "time, or after 10 minutes, and until then readers get what is left of the last one. Wait, or synchronise the machine's "
                + "clock with NTP.")
        #expect(
            TrustedClock.Reading(time: WallTime(milliseconds: 0)).sentenceOfWaiting
                == "A new allowance period is due, but this machine's clock is not synchronised and may be 3 minutes "
                + "ahead. The period begins within that time, and until then readers get what is left of the last one. Wait, or "
                + "synchronise the clock with NTP.")
    }
}
