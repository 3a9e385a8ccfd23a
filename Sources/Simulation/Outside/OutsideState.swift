internal import Allowance
internal import Catalogue
internal import Overlay
internal import Primitives

/// A publisher's side of one supporter during one run, as in `SupporterLink`.
final class VirtualLink {
    var holder: OutsideHolder
    let startedAt: WallTime
    /// The number of the step that is being carried out.
    var step: Int?
    var dueAt: Instant?
    /// Until then, it advances every second.
    var busyUntil = Instant.zero
    var isWanted = false
    /// Whether readers wait for the supporter's answer.
    var isAwaited = false

    init(_ holder: OutsideHolder, startedAt: WallTime) { (self.holder, self.startedAt) = (holder, startedAt) }
}

/// What a supporter loses in a crash.
struct SupporterMemory {
    var wanted: [Posting] = []
    var fills = SupportedFills()
    /// The part that is on its way, or whose pause is running.
    var copying: SupportedFills.Part?
    var orderedAt: Instant?
    /// What it has last said that it lends.
    var reported: ByteCount?
}

/// A publisher's side of its mirrors, as in `MirrorRoster`. The amounts and the passed checks survive a crash.
struct VirtualMirrors {
    var indices: [Int] = []
    var machines = Mirrors()
    /// In which the amounts are counted.
    var period: Period?
    /// The readers who wait for a probe or a check.
    var waiting: [ClientID] = []
}

/// How far one request has got with the mirrors.
struct MirrorSearch {
    enum Phase {
        case finding(until: Instant)
        case found
        case confirming(Mirrors.Offer, since: Instant, until: Instant)
    }

    let began: Instant
    let read: Mirrors.Read
    var phase: Phase
    var offers: [Mirrors.Offer] = []
    /// Those that have not admitted the reader.
    var failed: Set<NodeID> = []
}

/// An event between a publisher and a holder outside its network. Numbers without a label are indices of such holders.
enum OutsideEvent {
    // At the publisher.
    case advance(Int)
    case result(Int, step: Int?, OutsideHolder.Event)
    /// Readers stop waiting for supporters to answer.
    case checksOverdue
    case askMirrors
    case answered(Int, MirrorRequest, MirrorAnswer)
    // At a supporter.
    case order(take: [Posting], drop: [FileID], step: Int, from: Run)
    case fetchPart
}

extension WireWriter {
    mutating func write(_ event: OutsideEvent) {
        guard case .result(let holder, let step, .ordered(var report?)) = event else { return write(told: event) }
        // A dictionary has another order in each process.
        report.sequences = [:]
        write(told: (holder, step, report))
    }
}
