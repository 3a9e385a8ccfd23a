internal import Catalogue
internal import Membership
internal import Overlay
internal import Primitives

/// A future event in a virtual network. The event queue moves many of these values, so the enum is indirect: each value
/// is only a pointer.
indirect enum SimulationEvent {
    case event(OverlayNode.Event, Run)
    case wake(Run, at: Instant)
    /// The node reads its clock and free disk space, and checks whether a new allowance period has begun.
    case tick(Run)
    /// The current disk transaction has ended.
    case written(Run)
    /// The node tries again to write a transaction that its disk refused.
    case writeAgain(Run)
    case datagram(Envelope, ByteCount, from: Int, to: Int)
    case request(PeerRequest, ByteCount, from: Run, CallID, to: Int)
    case answer(PeerAnswer, ByteCount, to: Run, CallID)
    case callFailed(CallID, CallFailure, Run)
    case fetch(PieceFetchID, FileID, pieces: Range<Int>, by: Run, from: Int)
    case fetchEnded(PieceFetchID, PieceFetchOutcome, Run)
    /// The next slice of a file has been paid for from the sender's allowance. The sender begins to send the slice.
    case sliceBegins(TransferID, ByteCount)
    /// A transfer has sent a slice of a file over the given node's uplink. The event is ignored if the rates of the
    /// uplink's transfers have changed since the event was scheduled.
    case uplink(Int, version: Int)
    case arrived(DatagramOrigin)
    /// Fetched pieces are durable on the node's disk.
    case synchronised(PieceFetchID, FileID, Range<Int>, Run)
    /// A transfer has sent no bytes for so long that its receiver gives up.
    case stalled(TransferID)
    /// A reader's transfer looks again whether the next piece of a filling copy has arrived.
    case piecesDue(TransferID)
    case client(ClientID, at: Int)
    case answered(ClientID, VirtualClient.Outcome)
    /// The public server reports the nodes that it redirects clients to.
    case tally(Run)
    /// The public server reports how many bytes it sent to readers.
    case tellTraffic(Run)
    case readLine(Run)
    case lookUpOverdue(ClientID, Run)
    /// A client or node stops waiting for a paused process.
    case gaveUp(PausedProcessEvents.Waiter, at: Int)
    case restart(Int)
    /// A file of the topology is posted.
    case posting(Int)
    /// A file of the topology is withdrawn.
    case withdrawal(Int)
    /// A client of a region requests a file.
    case demand(Int)
    /// A flash crowd begins.
    case crowd(Int)
    /// A client of a flash crowd requests a file.
    case crowdMember(Int)
    case fault(Topology.Fault)
    case faultEnds(FaultID)
    case outside(OutsideEvent, Run)
}

extension SimulationEvent {
    /// The node whose process has to handle the event; nil if no process is needed.
    var process: Int? {
        switch self {
        case .event(_, let run), .wake(let run, _), .tick(let run), .written(let run), .writeAgain(let run),
            .answer(_, _, let run, _), .callFailed(_, _, let run), .fetchEnded(_, _, let run),
            .synchronised(_, _, _, let run), .tally(let run), .tellTraffic(let run), .readLine(let run),
            .lookUpOverdue(_, let run), .outside(_, let run):
            run.node
        case .datagram(_, _, _, let index), .request(_, _, _, _, let index), .fetch(_, _, _, _, let index),
            .client(_, let index):
            index
        case .arrived(let arrival):
            if case .node(let run, _) = arrival.sink { run.node } else { nil }
        case .sliceBegins, .uplink, .stalled, .piecesDue, .answered, .gaveUp, .restart, .posting, .withdrawal, .demand,
            .crowd,
            .crowdMember, .fault, .faultEnds:
            nil
        }
    }

    /// The client or node that waits until a process has handled the event; nil if there is none.
    var waiter: PausedProcessEvents.Waiter? {
        if case .client(let id, _) = self { return .client(id) }
        if case .fetch(let id, _, _, let run, _) = self { return .fetch(id, by: run) }
        return nil
    }
}
