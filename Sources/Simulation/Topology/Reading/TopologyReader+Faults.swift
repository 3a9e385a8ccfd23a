internal import Primitives

extension TopologyReader {
    /// The name of each kind of fault, and the keys that only this kind has.
    private static let kinds: [(name: String, keys: [String])] = [
        ("crash", []), ("pause", []), ("partition", ["oneWay"]), ("split", ["sides"]), ("loss", ["part"]),
        ("delay", ["by"]), ("slow-disk", ["factor"]), ("full-disk", []), ("torn-writes", []), ("clock-jump", ["by"]),
        ("closed-http", []), ("lie", ["as"]), ("stale", []), ("parked", []),
    ]

    mutating func readFaults(_ written: YAMLValue) throws(TopologyError) {
        let items = try written.items()
        guard items.count <= Topology.faultLimit else {
            throw written.complaint("\(items.count) faults are too many; write at most \(Topology.faultLimit)")
        }
        for item in items { topology.faults.append(try fault(item)) }
    }

    private func fault(_ written: YAMLValue) throws(TopologyError) -> Topology.Fault {
        let all = ["kind", "who", "at", "for", "every"] + Self.kinds.flatMap(\.keys)
        let kind = try written.entries(among: all).required("kind", example: "crash")
        let name = try kind.read(TopologyValueParsers.word(Self.kinds.map { ($0.name, $0.name) }))
        let own = Self.kinds.first { $0.name == name }?.keys ?? []
        let common = name == "split" ? ["kind", "at", "for", "every"] : ["kind", "who", "at", "for", "every"]
        let entries = try written.entries(among: common + own)
        let who = try entries.read("who", self.who) ?? .everybody
        let at = try moment(try entries.required("at", example: "12h"))
        let duration = try entries.read("for", TopologyValueParsers.positiveDuration)
        let every = try entries.read("every", TopologyValueParsers.positiveDuration)
        if name == "pause", duration == nil {
            throw written.complaint("“for” is missing, but a pause has to end; write for example “for: 10s”")
        }
        if let every, let written = entries["every"] {
            guard duration != nil || name == "crash" else {
                throw written.complaint("a recurring fault has to end before it recurs; add for example “for: 10s”")
            }
            guard every >= .seconds(1) else {
                throw written.complaint("the interval is too short; write at least 1s")
            }
            guard every > duration ?? .zero else {
                throw written.complaint("the fault would recur before it ends; write a longer time than “for”")
            }
        }
        let isEverybody =
            if case .drawn(topology.nodes.count, _) = who { true } else { who == .everybody }
        if name == "partition", isEverybody {
            throw (entries["who"] ?? written).complaint("both sides need nodes; write in “who” the nodes of one side")
        }
        return Topology.Fault(try self.kind(name, entries), who: who, at: at, for: duration, every: every)
    }

    private func kind(_ name: String, _ entries: YAMLMapping) throws(TopologyError) -> Topology.Kind {
        switch name {
        case "crash": .crash
        case "pause": .pause
        case "partition": .partition(oneWay: try entries.read("oneWay", TopologyValueParsers.flag) ?? false)
        case "split": .split(try sides(try entries.required("sides", example: "[europe, asia]")))
        case "loss": .loss(try entries.required("part", example: "20 %").read(TopologyValueParsers.part))
        case "delay": .delay(try entries.required("by", example: "200ms").read(TopologyValueParsers.positiveDuration))
        case "slow-disk":
            .slowDisk(factor: try entries.required("factor", example: "10").read(TopologyValueParsers.count(2...1000)))
        case "full-disk": .fullDisk
        case "torn-writes": .tornWrites
        case "stale": .stale
        case "parked": .parked
        case "closed-http": .closedHTTP
        case "clock-jump": .clockJump(try entries.required("by", example: "2h").read(TopologyValueParsers.shift))
        default: .lie(try entries.required("as", example: "sends-bad-pieces").read(TopologyValueParsers.honesty))
        }
    }

    /// Reads the groups of nodes that cannot reach each other. The remaining nodes form one more group.
    private func sides(_ written: YAMLValue) throws(TopologyError) -> [[Int]] {
        var sides: [[Int]] = []
        var taken: Set<Int> = []
        for item in try written.items() {
            let side = try members(item)
            if let twice = side.first(where: taken.contains) {
                throw item.complaint("“\(topology.nodes[twice].name)” is already on another side; write it once")
            }
            taken.formUnion(side)
            sides.append(side)
        }
        guard sides.count > 1 || sides.count == 1 && taken.count < topology.nodes.count else {
            throw written.complaint("there is only one side; write at least two, such as [europe, asia]")
        }
        return sides
    }

    // MARK: Affected nodes

    /// Reads the affected nodes: `everybody`, names, a number or a percentage, `{some: <number or percentage>, of:
    /// <names>}` or `{some: <number>, holding: <file>}`.
    private func who(_ written: YAMLValue) throws(TopologyError) -> Topology.Who {
        if written.isMapping {
            let entries = try written.entries(among: ["some", "of", "holding"])
            let some = try entries.required("some", example: entries["holding"] == nil ? "5 %" : "1")
            if let file = entries["holding"] {
                if let names = entries["of"] {
                    throw names.complaint("holders of a file are drawn from all nodes; remove “of”")
                }
                let count = try some.read(TopologyValueParsers.count(1...topology.nodes.count))
                return .holding(file: try position(ofFile: file), some: count)
            }
            return try drawn(some, of: entries.read("of", members(_:)) ?? Array(topology.nodes.indices))
        }
        if !written.isList, try written.text().first?.isNumber == true {
            return try drawn(written, of: Array(topology.nodes.indices))
        }
        let named = try members(written)
        return named.count == topology.nodes.count ? .everybody : .nodes(named)
    }

    private func drawn(_ written: YAMLValue, of members: [Int]) throws(TopologyError) -> Topology.Who {
        let text = try written.text()
        if let part = TopologyValueParsers.percentage(text), part > 0 {
            return .drawn(max(1, Int((part * Double(members.count)).rounded())), of: members)
        }
        guard let count = Int(text), count > 0, count <= members.count else {
            throw written.complaint(
                "“\(text.excerpt)” is neither a percentage nor a number of nodes up to \(members.count); "
                    + "write for example 5 % or 1")
        }
        return .drawn(count, of: members)
    }

    /// The indices in `topology.nodes` of the named nodes. Each name can be that of a node, a group or a continent.
    func members(_ written: YAMLValue) throws(TopologyError) -> [Int] {
        var found: Set<Int> = []
        for item in try written.items(orOne: true) {
            let name = try item.text()
            guard let named = members(called: name) else {
                throw item.complaint(
                    "“\(name.excerpt)” is not a node, group or continent", name,
                    among: nodes.keys.sorted() + Cities.continents + [Self.everybody],
                    advice: "write a name from “nodes”, or for example europe")
            }
            guard !named.isEmpty else {
                throw item.complaint("there is no node in “\(name)”; write a continent with nodes")
            }
            found.formUnion(named)
        }
        guard !found.isEmpty else { throw written.complaint("the list is empty; write at least one name") }
        return found.sorted()
    }

    private func members(called name: String) -> [Int]? {
        if let named = nodes[name] { return named }
        if [Self.everybody, Cities.world].contains(name.lowercased()) { return Array(topology.nodes.indices) }
        guard Cities.continents.contains(name.lowercased()) else { return nil }
        return topology.nodes.indices.filter { index in
            topology.nodes[index].place.map { Cities.continent(of: $0) == name.lowercased() } ?? false
        }
    }
}
