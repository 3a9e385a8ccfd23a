internal import Primitives

/// A network to simulate: its nodes, connections, clients, files, demand and faults.
///
/// A topology is a plain value with defaults for everything, so that tests and random scenarios can create one without
/// a file. Nodes that a topology file describes as a group are listed one by one here. Other fields refer to nodes by
/// their position in `nodes`. Together with a seed, the topology determines everything that happens in a run.
public struct Topology: Equatable, Sendable {
    public internal(set) var name = ""
    /// One sentence about what the topology shows.
    var summary = ""
    var nodes: [Node] = []
    var links = Links()
    /// The places of clients. If the list is empty, there are no requests.
    var clients: [Region] = []
    var files: [File] = []
    var demand = Demand()
    var faults: [Fault] = []
    /// A fixed interval between pulses; nil if each node chooses its own interval.
    var pulse: Duration?
    /// The length of a run, unless the caller gives another.
    public internal(set) var length: Duration = .seconds(86_400)
    /// The seed of a run, unless the caller gives another.
    var seed: UInt64 = 1

    /// The most nodes in one topology: as many as fit into a member table (Sources/Design/Gossip.md#spreading-news).
    static let nodeLimit = 10_000
    static let fileLimit = 100_000
    /// The most places of clients.
    static let regionLimit = 10_000
    /// The most faults. Recurring faults count once.
    static let faultLimit = 10_000
    /// The longest run is a year, so that no sum of times overflows.
    static let longest = Duration.seconds(366 * 86_400)
}

extension Topology {
    /// The connections between nodes, in each direction.
    struct Links: Equatable {
        var delay = Delay.geography
        /// The mean of a random extra delay, which is exponentially distributed.
        var jitter: Duration = .zero
        /// The fraction of datagrams, requests, answers and transfers that gets lost: 0 to 1.
        var loss = 0.0
        /// The fraction of datagrams that arrives twice.
        var duplication = 0.0
        /// The fraction of datagrams that take up to twice as long, so that later datagrams can overtake them.
        var reordering = 0.0
        /// The most bytes a second for one transfer in one direction; nil if only the nodes' uplinks limit transfers.
        var capacity: ByteCount?
    }

    /// The latency of a datagram without jitter.
    enum Delay: Equatable {
        /// Calculated from the distance, the detours of the fibre, and the access lines of both machines.
        case geography
        /// Half of the measured round trip between the hosts that the nodes represent.
        case matrix(RoundTripMatrix)
        /// Drawn from this range for each pair of machines, wherever they are.
        case drawn(ClosedRange<Duration>)
    }
}
