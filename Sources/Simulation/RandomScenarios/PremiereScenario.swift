internal import Primitives

extension Topology {
    /// A crowd comes while the friends of a slow publisher still copy the file. Meanwhile some nodes lie, stall or crash, and the
    /// smallest shares run out.
    init(premiereOfSeed seed: UInt64) {
        var chance = SeededGenerator(seed: SeededGenerator.mix(seed ^ 0x50_5245_4D49_4552))
        func one<Value>(of values: [Value]) -> Value { values[Int.random(in: values.indices, using: &chance)] }
        self.init(pulse: .seconds(30), length: .seconds(400), seed: seed)
        for index in 0..<one(of: [2, 3, 4]) {
            nodes.append(
                Node(
                    place: VirtualNetwork.place(one(of: Array(0...9))),
                    share: .megabytes(index == 0 ? 400 : one(of: [30, 400])),
                    uplink: index == 0 ? .kibibytes(300) : .megabytes(one(of: [1, 20]))))
        }
        if seed.isMultiple(of: 3) { nodes[nodes.count - 1].role = .supporter(of: 0) }
        clients = nodes.map { Region(place: $0.place) }
        files = [File(length: .megabytes(one(of: [2, 8])), publisher: 0, postedAt: .seconds(30))]
        (demand.ranged, demand.resumes, demand.retries) = (0.5, true, true)
        demand.flashCrowds = [
            FlashCrowd(file: 0, at: .seconds(31), duration: .seconds(one(of: [2, 20])), requests: 12)
        ]
        faults = [Kind.crash, .pause, .lie(.sendsBadPieces), .fullDisk].shuffled(using: &chance).prefix(2).map {
            Fault(
                $0, who: .nodes([one(of: Array(nodes.indices.dropFirst($0 == .lie(.sendsBadPieces) ? 1 : 0)))]),
                at: .seconds(one(of: Array(32...55))), for: .seconds(one(of: [5, 100])))
        }
    }
}
