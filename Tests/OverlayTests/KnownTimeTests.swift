import Membership
import Overlay
import Primitives
import Testing

struct KnownTimeTests {
    private let truth = WallTime(milliseconds: 1 << 40)
    private var later: WallTime { truth + .month * 12 }

    private func certain(_ reading: TrustedClock.Reading, peers: WallTime? = nil, after days: Int = 0) -> WallTime {
        var known = KnownTime(truth, at: .zero)
        let witnesses = PeerClockReadings(count: peers == nil ? 0 : 1, possible: 1, time: peers)
        return reading.time + (reading.lead - known.follow(reading, witnesses, at: .zero + .seconds(days * 86_400)))
    }

    @Test func `only the uptime counts, until NTP, a neighbour or a week confirms the clock`() {
        let reading = TrustedClock.Reading(time: later)
        #expect(
            [certain(reading), certain(reading, peers: truth), certain(reading, after: 6)] == [
                truth, truth, truth + .seconds(6 * 86_400),
            ])
        #expect(
            [certain(.init(time: later, lead: .zero)), certain(reading, peers: later), certain(reading, after: 7)] == [
                later, later, later,
            ])
    }

    @Test func `a lone node waits for NTP before it begins a period in another year`() {
        var clock = TrustedClock(
            wall: later, at: .zero, isPlausible: KnownTime(truth, at: .zero).isPlausible(later, at: .zero))
        let found = [599, 600].map {
            clock.read(later + .seconds($0), .none, at: .zero + .seconds($0), isSynchronised: false).certain != nil
        }
        #expect(found == [false, true])
    }
}
