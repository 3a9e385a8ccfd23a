internal import Allowance
public import Primitives

/// A month of recorded downloads from one publisher's source. All its nodes are equally near and fast, so that only allowances matter.
public struct Replay {
    public struct Read {
        public let at: Duration
        let isCrawler: Bool

        public init(at: Duration, isCrawler: Bool) { (self.at, self.isCrawler) = (at, isCrawler) }
    }

    public struct File {
        /// In bytes.
        let length: Double
        /// For how many people a read stands, unless it is a crawler's.
        let readersOfEach: Double
        let reads: [Read]

        public init(length: Double, readersOfEach: Double, reads: [Read]) {
            (self.length, self.readersOfEach, self.reads) = (length, readersOfEach, reads)
        }
    }

    public struct Outcome {
        public internal(set) var readers = 0.0
        public internal(set) var served = 0.0
        /// The bytes that friends have sent to readers, less the publisher's for copies, redirects and gossip.
        public internal(set) var saved = 0.0
    }

    /// Idle time would take most of the work, so the month passes this many times as fast.
    private static let pace = 10
    /// For the nodes to meet, and for the last downloads to end.
    private static let margin = Duration.seconds(3600)
    private static let postingTime = Duration.seconds(10)
    /// A source's file gets copies with this reader.
    private static let copyingReader = 3
    /// Long files take long to simulate. So all sizes shrink together to this demand, but not below this share.
    private static let scaled = (demand: 50e9, share: 1e9)
    private static let line = ByteCount.megabytes(125)

    private let files: [File]

    public init(_ files: [File]) { self.files = files }

    /// - Parameter watch: called with the part of the month that has passed.
    public func run(share: ByteCount, friends: [ByteCount], watch: (Double) -> Void) -> Outcome {
        let demand = files.reduce(1) { $0 + $1.length * Double($1.reads.count) }
        let scale = min(1, max(Self.scaled.demand / demand, Self.scaled.share / Double(share.bytes)))
        let topology = Self.topology(([share] + friends).map { ByteCount(clamping: Double($0.bytes) * scale) })
        var network = VirtualNetwork(topology, seed: topology.seed)
        // A step without a read posts the file.
        let steps = files.indices.flatMap { file -> [(at: Duration, file: Int, read: Read?)] in
            files[file].reads.prefix(1).map { ($0.at / Self.pace - Self.postingTime, file, nil) }
                + files[file].reads.map { ($0.at / Self.pace, file, $0) }
        }
        var (ids, readers) = ([FileID?](repeating: nil, count: files.count), [Int](repeating: 0, count: files.count))
        for (time, file, read) in steps.sorted(by: { $0.at < $1.at }) {
            let moment = Instant(nanoseconds: Self.margin.wholeNanoseconds + time.wholeNanoseconds)
            network.run(for: moment - network.now)
            watch(max(0, time / topology.length))
            guard let read, let id = ids[file] else {
                // A file as long as the share cannot be sent either.
                let length = min(ByteCount(clamping: max(1, files[file].length * scale)), topology.nodes[0].share)
                ids[file] = network.post(length, on: 0, replicas: 0)
                continue
            }
            let location = NetworkLocation(word: network.generator.next(), place: nil, access: .zero)
            let waster: VirtualClient.Waster? = read.isCrawler ? (.crawler, 0) : nil
            network.put(Workload.ClientRequest(file: id, publisher: 0, location: location, choice: nil, waster: waster))
            guard !read.isCrawler else { continue }
            readers[file] += 1
            if readers[file] == Self.copyingReader, let manifest = network.manifest(of: id, at: 0) {
                network.post(manifest, on: 0, replicas: 3)
            }
        }
        network.run(for: topology.length - (network.now - Instant.zero))

        var outcome = Outcome()
        for (index, file) in files.enumerated() {
            outcome.readers += file.readersOfEach * Double(readers[index])
            outcome.served +=
                file.readersOfEach * Double(ids[index].flatMap { network.measures.copying.files[$0]?.served } ?? 0)
        }
        let period = VirtualNetworkSettings.period(of: topology.nodes[0].period, at: VirtualNetwork.epoch)
        let sent = network.nodes.map { $0.sentBytes.sent(in: period) }
        outcome.saved = Double(sent.reduce(0) { $0 + $1.serving.bytes } - sent[0].sum.bytes) / scale
        return outcome
    }

    private static func topology(_ shares: [ByteCount]) -> Topology {
        var topology = Topology()
        topology.demand.downlinks = []
        topology.length = Duration.month / pace + margin * 2
        (topology.pulse, topology.links.delay) = (.seconds(600), .drawn(.milliseconds(10) ... .milliseconds(10)))
        topology.nodes = shares.map { [period = topology.length + margin] in
            Topology.Node(share: $0, period: period, disk: .gigabytes(1000), uplink: line, hasStandardPort: true)
        }
        return topology
    }
}
