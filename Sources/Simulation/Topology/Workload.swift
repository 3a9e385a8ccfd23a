internal import Primitives

/// Generates the requests of clients: the file, the client's place, and the time of each request.
///
/// The requests of each region follow a Poisson process. Each region has its own random generator, so that other events
/// do not change its requests.
struct Workload {
    /// The clients at one place.
    private struct Stream {
        let place: Place?
        /// The average number of requests a day.
        let perDay: Double
        var generator: SeededGenerator
        var waster: VirtualClient.Waster?
    }

    private struct Crowd {
        let crowd: Topology.FlashCrowd
        var begun = 0
        var generator: SeededGenerator
    }

    let files: [Topology.File]
    let demand: Topology.Demand
    /// The ID of each file; nil until it is posted.
    private(set) var posted: [FileID?]
    private var streams: [Stream]
    private var crowds: [Crowd]
    /// The popularity of each posted file, as a weight for random draws.
    private var popularity: WeightedPositions
    /// The weights of the regions.
    private var weights: WeightedPositions

    /// A workload without requests.
    static let none = {
        var generator = SeededGenerator(seed: 0)
        return Workload(Topology(), generator: &generator)
    }()

    init(_ topology: Topology, generator: inout SeededGenerator) {
        files = topology.files
        demand = topology.demand
        posted = Array(repeating: nil, count: files.count)
        popularity = WeightedPositions(count: files.count)
        weights = WeightedPositions(count: topology.clients.count)
        let total = topology.clients.reduce(0) { $0 + $1.weight }
        streams = []
        for (index, region) in topology.clients.enumerated() {
            let part = total > 0 ? region.weight / total : 0
            weights.add(part, at: index)
            streams.append(
                Stream(
                    place: region.place, perDay: Double(topology.demand.requestsPerDay) * part,
                    generator: generator.split()))
        }
        crowds = topology.demand.flashCrowds.map { Crowd(crowd: $0, generator: generator.split()) }
        for waster in demand.wasters {
            let place = weights.draw(generator.unit()).flatMap { streams[$0].place }
            streams.append(
                Stream(
                    place: place, perDay: Double(waster.requestsPerDay), generator: generator.split(),
                    waster: (waster.kind, generator.next())))
        }
    }

    var regions: Range<Int> { streams.indices }

    mutating func post(_ file: Int, as id: FileID) {
        guard posted[file] == nil else { return }
        posted[file] = id
        popularity.add(DeterministicMath.exp(-demand.exponent * DeterministicMath.log(Double(file + 1))), at: file)
    }

    // MARK: Regular demand

    private static let day = 86_400.0

    /// The time of a region's next request; nil if there is none. The method is thinning (Lewis and Shedler, 1979):
    /// requests are drawn at the rate of the busiest hour, and then dropped at random to match the current rate.
    mutating func next(of region: Int, after now: Instant) -> Instant? {
        guard streams[region].perDay > 0 else { return nil }
        let busiest = streams[region].perDay * (1 + demand.dailyVariation) / Self.day
        var moment = now
        while moment - now < Topology.longest {
            let pause = streams[region].generator.exponential(limit: 40) / busiest
            moment = moment + .nanoseconds(Int64(min(pause, 1e8) * 1e9))
            let part = relativeRate(at: moment, streams[region].place) / (1 + demand.dailyVariation)
            if streams[region].generator.unit() < part { return moment }
        }
        return nil
    }

    /// The request rate at a place and time, relative to the mean.
    func relativeRate(at moment: Instant, _ place: Place?) -> Double {
        guard demand.dailyVariation > 0 else { return 1 }
        let universal = Double((VirtualNetwork.epoch + (moment - .zero)).milliseconds % 86_400_000) / 86_400_000
        let local = universal + Double(place?.longitude ?? 0) / 36_000
        // 20:00 is the busiest hour.
        let angle = (local - (local).rounded(.down) - 20.0 / 24) * 2 * .pi
        return 1 + demand.dailyVariation * DeterministicMath.cos(angle)
    }

    /// The next request of a region; nil until a file is posted.
    mutating func draw(in region: Int) -> ClientRequest? {
        guard let file = popularity.draw(streams[region].generator.unit()), let id = posted[file] else { return nil }
        var request = clientRequest(file, id, from: streams[region].place, &streams[region].generator)
        request.waster = streams[region].waster
        return request
    }

    // MARK: Flash crowds

    var crowdsBegin: [Instant] { crowds.map { .zero + $0.crowd.at } }

    /// When the next client of a crowd sends its request; nil if all clients have sent theirs. The requests are spread
    /// evenly over the crowd's duration.
    mutating func next(ofCrowd index: Int) -> Instant? {
        let crowd = crowds[index].crowd
        guard crowds[index].begun < crowd.requests else { return nil }
        let turn = Double(crowds[index].begun) + crowds[index].generator.unit()
        crowds[index].begun += 1
        let time = Double(crowd.duration.wholeNanoseconds) * turn / Double(crowd.requests)
        return .zero + crowd.at + .nanoseconds(Int64(time))
    }

    /// The request of a client of a crowd; nil if the file is not posted.
    mutating func draw(inCrowd index: Int) -> ClientRequest? {
        let file = crowds[index].crowd.file
        guard let id = posted[file], let region = weights.draw(crowds[index].generator.unit()) else { return nil }
        return clientRequest(file, id, from: streams[region].place, &crowds[index].generator)
    }

    private func clientRequest(_ file: Int, _ id: FileID, from place: Place?, _ generator: inout SeededGenerator)
        -> ClientRequest
    {
        let word = generator.next()
        return ClientRequest(
            file: id, publisher: files[file].publisher,
            location: NetworkLocation(
                word: word, place: place, access: NetworkLocation.Line.home.draw(using: &generator)),
            choice: demand.entry == .anybody ? generator.next() : nil)
    }
}

extension Workload {
    /// A client's request for a file.
    struct ClientRequest {
        let file: FileID
        let publisher: Int
        let location: NetworkLocation
        /// A random number that picks the node that is asked first; nil if the client asks the publisher first.
        let choice: UInt64?
        var waster: VirtualClient.Waster?
    }
}

/// Draws positions at random, in proportion to their weights. The weights are in a Fenwick tree, so that they can be
/// added one by one.
struct WeightedPositions {
    private var tree: [Double]
    private let top: Int

    init(count: Int) {
        tree = Array(repeating: 0, count: count + 1)
        var top = 1
        while top * 2 <= count { top *= 2 }
        self.top = top
    }

    private(set) var total = 0.0

    mutating func add(_ weight: Double, at position: Int) {
        total += weight
        var node = position + 1
        while node < tree.count {
            tree[node] += weight
            node += node & -node
        }
    }

    /// The position at this fraction (`0..<1`) of the total weight; nil if there are no weights.
    func draw(_ part: Double) -> Int? {
        guard total > 0 else { return nil }
        var left = part * total
        var node = 0
        var step = top
        while step > 0 {
            if node + step < tree.count, tree[node + step] <= left {
                node += step
                left -= tree[node]
            }
            step /= 2
        }
        return min(node, tree.count - 2)
    }
}
