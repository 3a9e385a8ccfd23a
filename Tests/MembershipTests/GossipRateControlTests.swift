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

    @Test(arguments: 1...3 as ClosedRange<UInt64>)
    func `has settled half an hour after forty members of one country have joined`(seed: UInt64) {
        var world = World(seed: seed, settings: MembershipProtocol.Settings())
        for number in 0..<40 {
            let id = world.create()
            world.renewCard(of: id) { $0.place = Place(latitude: 51, longitude: 10) }
            if number == 0 { world.start(id) } else { world.join(id, through: world.ids[0]) }
            world.run(for: .seconds(1))
        }
        world.run(for: .seconds(1_700))
        // The first members have chosen among too few.
        func chosen(in world: World) -> [Set<NodeID>] {
            world.ids[10...].map { Set(world[$0].membership.view.slots.map(\.id)) }
        }
        let (neighbours, probes) = (chosen(in: world), world.probes)
        world.run(for: .seconds(1_900))
        #expect(chosen(in: world) == neighbours)
        #expect(world.ids[10...].allSatisfy { world.probes[$0] == probes[$0] })
    }

    @Test func `only mentions the cards that it has passed on to a new neighbour`() throws {
        var world = World(seed: 1, settings: MembershipProtocol.Settings())
        world.start(world.create())
        for _ in 0..<20 {
            world.join(world.create(), through: world.ids[0])
            world.run(for: .seconds(1))
        }
        // By then, the statuses that are renewed after ten minutes have spread too.
        world.run(for: .seconds(1_150))
        var membership = world[world.ids[8]].membership
        let stranger = try #require(world.ids.last { $0 != world.ids[8] && !membership.neighbours.contains($0) })
        let load = membership.load(for: try #require(membership.table.index(of: stranger)), at: world.now)
        // A status that is still sent in full brings its card along.
        let authors = load.news.filter { $0.cardholder == nil }.map(\.author)
        #expect(load.news.compactMap(\.cardholder).filter { !authors.contains($0.short) } == [])
        #expect(load.mentions.count >= 10)
    }
}
