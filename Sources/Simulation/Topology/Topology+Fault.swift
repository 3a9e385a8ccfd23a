extension Topology {
    /// A fault, with its start time, its duration and the affected nodes.
    struct Fault: Equatable {
        var kind: Kind
        /// The affected nodes. In a partition, the nodes of one side.
        var who: Who
        var at: Duration
        /// How long the fault lasts; nil if it lasts until the end of the run. For a crash, this is how long the node
        /// stays down.
        var duration: Duration?
        /// The time from one beginning of the fault to the next; nil if the fault does not recur. If the affected nodes
        /// are random, they are drawn anew each time.
        var every: Duration?

        init(
            _ kind: Kind, who: Who = .everybody, at: Duration, for duration: Duration? = nil, every: Duration? = nil
        ) {
            self.kind = kind
            self.who = who
            self.at = at
            self.duration = duration
            self.every = every
        }
    }

    enum Kind: Equatable {
        /// The process crashes between two actions, and restarts with the data on its disk.
        case crash
        /// The process is paused. Messages that arrive during the pause are delivered when the process resumes, unless
        /// the sender has given up or the buffer for datagrams was full.
        case pause
        /// The affected nodes are cut off from all others. If the partition is one-way, datagrams from these nodes
        /// still reach the others.
        case partition(oneWay: Bool)
        /// These groups cannot reach each other. The remaining nodes form one more group.
        case split([[Int]])
        /// Nodes and clients cannot open HTTP connections to these nodes. Datagrams and the nodes' own requests still
        /// work.
        case closedHTTP
        /// The nodes lose this fraction of the messages that they send and receive, in addition to any other loss.
        case loss(Double)
        /// The messages that the nodes send and receive have an additional delay.
        case delay(Duration)
        /// Disk writes take this many times as long as usual.
        case slowDisk(factor: Int)
        /// The disk is full.
        case fullDisk
        /// A crash during this fault is a power failure: each piece that is being written can be torn and lost. As in
        /// every crash, durable data remains, and the last transaction is written as a whole or not at all.
        case tornWrites
        /// The wall clock jumps by this duration, backwards if it is negative. The clock is corrected when the fault
        /// ends.
        case clockJump(Duration)
        /// The nodes deceive others in the given way until the fault ends.
        case lie(Honesty)
        /// Mirrors have other bytes of the same length.
        case stale
        /// Mirrors answer every path with a page.
        case parked
    }

    /// A choice of nodes.
    enum Who: Equatable {
        case everybody
        /// Indices into `Topology.nodes`, in order and without duplicates.
        case nodes([Int])
        /// This many nodes, drawn from the list when the fault begins.
        case drawn(Int, of: [Int])
        /// This many running holders of the file, drawn when the fault begins. The publisher is never drawn.
        case holding(file: Int, some: Int)
    }
}
