import Allowance
import Primitives
import Testing

@Suite("The cards that a provider can bill") struct CardChoiceTests {
    private func card(
        _ name: String, _ index: Int, _ kind: NetworkCard.Kind, in master: Int? = nil, on lower: Int? = nil,
        isRouted: Bool = false
    ) -> NetworkCard {
        var card = NetworkCard(name: name, index: index, kind: kind, counters: TwoWayTraffic(sent: .megabytes(1)))
        (card.master, card.lower, card.hasDefaultRoute) = (master, lower, isRouted)
        return card
    }

    private func billable(_ cards: NetworkCard..., known: Set<Int> = []) -> [String] {
        let all = [card("lo", 1, .loopback)] + cards
        let time = WallTime(milliseconds: 0)
        return MachineReading(boot: "", bootedAt: time, cards: all, at: time).billable(known: known).map(\.name)
    }

    @Test func `are a machine's hardware, whatever is built on it`() {
        let (eth0, eth1) = (card("eth0", 2, .hardware), card("eth1", 3, .hardware))
        #expect(billable(eth0, eth1, card("wg0", 4, .tunnel, isRouted: true)) == ["eth0", "eth1"])
        #expect(billable(eth0, card("docker0", 4, .local), card("veth1", 5, .outward, in: 4)) == ["eth0"])
        #expect(
            billable(eth0, card("cali1", 5, .outward), card("eth0.7", 6, .local, on: 2, isRouted: true)) == ["eth0"])
        let bonded = [2, 3].map { card("eno\($0)", $0, .hardware, in: 4) }
        #expect(billable(bonded[0], bonded[1], card("bond0", 4, .local, isRouted: true)) == ["eno2", "eno3"])
        #expect(billable(eth0, card("enP1s1", 3, .hardware, in: 2)) == ["eth0"])
    }

    @Test func `are those that lead out of a container`() {
        let (eth0, tunnel) = (card("eth0", 2, .outward), card("tun0", 7, .tunnel, isRouted: true))
        #expect(billable(eth0, card("eth1", 3, .outward), tunnel) == ["eth0", "eth1"])
        #expect(billable(eth0, card("docker0", 4, .local), card("veth1", 5, .outward, in: 4)) == ["eth0"])
        let port = card("eth0", 2, .outward, in: 3)
        #expect(billable(port, card("br0", 3, .local), card("br0.7", 4, .local, on: 3, isRouted: true)) == ["br0"])
        #expect(billable(port, card("br0", 3, .local), tunnel) == ["br0"])
        #expect(billable(tunnel) == ["tun0"])
        #expect(
            billable(card("tap0", 2, .tunnel)).isEmpty && billable(card("tap0", 2, .tunnel), known: [2]) == ["tap0"])
    }
}
