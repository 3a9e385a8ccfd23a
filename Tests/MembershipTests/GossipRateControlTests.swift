import Primitives
import TestSupport
import Testing

@testable import Membership

@Suite("The controller") struct GossipRateControlTests {
    @Test(arguments: [1, 6, 12, 30])
    func `spends on pulses a quarter of one percent, however many the edges`(links: Int) {
        let rateControl = GossipRateControl(monthly: .gigabytes(8), quartile: .gigabytes(8))
        let pulses = Duration.month / rateControl.interval(links: links) * Double(links)
        #expect((19e6...20.1e6).contains(pulses * 130))
    }

    @Test
    func `pulses for at most 60 MB a month, and no slower than every ten minutes, with 3 MB a month for the smallest`()
    {
        #expect(
            GossipRateControl(monthly: .gigabytes(8_000), quartile: .zero).interval(links: 6) == Duration.month
                / (60_000_000 / 780))
        let poorest = GossipRateControl(monthly: .zero, quartile: .zero)
        #expect(poorest.interval(links: 6) == .seconds(600))
        #expect(
            poorest.interval(links: 1)
                == GossipRateControl(monthly: .megabytes(300), quartile: .zero).interval(links: 1))
    }

    @Test
    func `lets nodes say the less of themselves, the more hear it and the less the others give`() {
        func aDay(_ members: Int, _ quartile: ByteCount) -> Double {
            .seconds(86_400)
                / GossipRateControl(monthly: .gigabytes(8), quartile: quartile).statuses(members: members).every
        }
        #expect((2.5...2.8).contains(aDay(1_000, .gigabytes(8))))
        #expect((0.26...0.28).contains(aDay(10_000, .gigabytes(8))))
        #expect((0.6...0.7).contains(aDay(1_000, .gigabytes(2))))
        // At least one status in a month.
        #expect(aDay(10_000, .zero) > 1.0 / 31)
    }

    /// Some nodes have a daily share, others a monthly one.
    @Test
    func `reckons what others give by the month`() throws {
        var world = World(seed: 1, settings: MembershipProtocol.Settings())
        for _ in 0..<6 { world.create(share: .gigabytes(9)) }
        for _ in 0..<6 {
            let id = world.create(share: .megabytes(300))
            world.renewCard(of: id) { $0.period = .seconds(86_400) }
        }
        world.startAll()
        for id in world.ids {
            let rateControl = world[id].membership.rateControl
            #expect(rateControl.monthly == .gigabytes(9) && rateControl.quartile == .gigabytes(9))
        }
    }

    @Test
    func `has two ends pulse as the slower one wants`() throws {
        var world = World(seed: 2, settings: MembershipProtocol.Settings())
        let (rich, poor) = (world.create(share: .gigabytes(16)), world.create(share: .gigabytes(1)))
        world.startAll()
        world.run(for: .seconds(600))
        let (own, other) = (world[rich].membership, world[poor].membership)
        #expect(own.pulse * 15 < other.pulse)
        let (here, there) = (try #require(own.table.index(of: poor)), try #require(other.table.index(of: rich)))
        // Pulses contain the interval in milliseconds.
        #expect(other.interval(of: there) == other.pulse)
        #expect((.zero ... .milliseconds(1)).contains(other.pulse - own.interval(of: here)))
    }
}
