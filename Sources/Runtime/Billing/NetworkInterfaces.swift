import Allowance
import CLinux
import Foundation
import Primitives

/// What the kernel knows about the network interfaces of this process.
struct NetworkInterfaces {
    /// These kinds of virtual cards have no packets of their own. All others count as tunnels.
    private static let localKinds: Set = [
        "bridge", "bond", "team", "openvswitch", "vlan", "macvlan", "ipvlan", "veth", "dummy",
    ]
    private static let hardwareKinds: Set = ["", "ipoib", "wwan"]

    /// The global IPv6 addresses that are neither temporary, nor deprecated, nor still being tested.
    var lastingIPv6: [IPAddress] {
        rows("net/if_inet6").compactMap { row in
            guard row.count > 4, row[3] == "00", let flags = Int(row[4], radix: 16), flags & 0x69 == 0,
                let high = UInt64(row[0].prefix(16), radix: 16), let low = UInt64(row[0].dropFirst(16), radix: 16)
            else { return nil }
            return .v6(high: high, low: low)
        }
    }

    /// Differs after each start of the machine.
    var boot: String? { rows("sys/kernel/random/boot_id").first?.first }

    /// Nil if the kernel does not tell.
    func read(at now: WallTime) -> MachineReading? {
        guard var cards = (0..<3).lazy.compactMap({ _ in Self.cards() }).first(where: { _ in true }),
            let boot,
            let uptime = rows("uptime").first?.first.flatMap({ Double($0) })
        else { return nil }
        let routed = ofDefaultRoutes
        for index in cards.indices { cards[index].hasDefaultRoute = routed.contains(cards[index].name) }
        return MachineReading(boot: boot, bootedAt: now + .seconds(-uptime), cards: cards, at: now)
    }

    private static func cards() -> [NetworkCard]? {
        var cards: [NetworkCard] = []
        let isComplete = withUnsafeMutablePointer(to: &cards) { list in
            clinux_list_cards(list) { list, card in
                guard let card = card?.pointee else { return }
                list?.assumingMemoryBound(to: [NetworkCard].self).pointee.append(NetworkInterfaces.card(card))
            }
        }
        return isComplete ? cards : nil
    }

    private static func card(_ raw: clinux_card) -> NetworkCard {
        let word = String(cString: raw.kind)
        let kind: NetworkCard.Kind =
            if raw.is_loopback { .loopback } else if raw.is_linked_outside { .outward } else {
                hardwareKinds.contains(word) ? .hardware : localKinds.contains(word) ? .local : .tunnel
            }
        var card = NetworkCard(
            name: String(cString: raw.name), index: Int(raw.index), kind: kind,
            counters: TwoWayTraffic(
                sent: ByteCount(Int64(clamping: raw.sent)), received: ByteCount(Int64(clamping: raw.received))))
        if raw.master != 0 { card.master = Int(raw.master) }
        if kind == .local, word != "veth", raw.link != 0 { card.lower = Int(raw.link) }
        return card
    }

    private var ofDefaultRoutes: Set<String> {
        Set(rows("net/route").filter { $0.count > 7 && $0[7] == "00000000" }.map { $0[0] })
            .union(rows("net/ipv6_route").filter { $0.count > 9 && $0[1] == "00" }.map { $0[9] })
    }

    private func rows(_ file: String) -> [[String]] {
        guard let stream = fopen("/proc/\(file)", "re") else { return [] }
        defer { fclose(stream) }
        var (rows, line) = ([[String]](), [CChar](repeating: 0, count: 512))
        while rows.count < Self.rowLimit, fgets(&line, Int32(line.count), stream) != nil {
            let words = line.prefix { $0 != 0 }.map(UInt8.init(bitPattern:)).split {
                $0 <= UInt8(ascii: " ") || $0 == UInt8(ascii: ":")
            }
            rows.append(words.map { String(decoding: $0, as: UTF8.self) })
        }
        return rows
    }

    /// A router can have a million routes. Those beyond this are not read.
    private static let rowLimit = 4096
}
