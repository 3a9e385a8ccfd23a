public import Primitives

/// What the provider has counted in the ledger's period, as far as the node can know. See
/// Sources/Design/Allowance.md#the-providers-bill.
public struct Bill: Equatable, Sendable {
    /// The provider's figure at one moment, as the owner has entered it.
    public struct Shown: Equatable, Sendable {
        public let total: ByteCount
        public let at: WallTime
        /// What the node had spent by then.
        let spent: ByteCount
    }

    /// The start of the ledger's period. After a change of the first day, the provider's period has another.
    public private(set) var periodStarts: WallTime
    /// The owner's figure for the time before the node counted. It replaces the estimate, and ends `shown`.
    public var declared: ByteCount? { didSet { shown = nil } }
    public private(set) var shown: Shown?
    private(set) var machine: MachineCount
    /// Whether the machine's cards count. Otherwise only the node's own traffic does.
    public private(set) var isMetering = false
    /// The bytes of copies and uploads, if they have a limit of their own.
    public private(set) var received = ByteCount.zero
    private(set) var spent = ByteCount.zero
    private var mostServed = ByteCount.zero
    /// What readers have taken from this node, and what the machine's other programs have used.
    public private(set) var readers = TrafficHistory()
    private(set) var others = TrafficHistory()
    /// The most bytes that are spent, but may still wait in sockets.
    private(set) var unsent = ByteCount.zero
    /// Spent bytes that the interface has not shown yet.
    private var unseen = ByteCount.zero
    /// False until the first update after a start. What the ledger has gained by then may never have been sent.
    private var isRunning = false

    /// About what a connection's buffers hold.
    private static let buffered = ByteCount.mebibytes(2)
    /// Estimates of the other programs' traffic are multiplied by this. A guess.
    static let margin = 1.25

    public init(periodStarts: WallTime) {
        (self.periodStarts, machine) = (periodStarts, MachineCount(start: periodStarts))
    }

    /// What the provider has counted against the bytes that this node may send.
    public func total(_ counts: BilledDirections) -> ByteCount { earlier(counts) + counted.competing(counts) }

    /// The names of the cards that count and exist.
    public var cards: [String] { isMetering ? machine.meteredCards.filter(\.isPresent).map(\.name) : [] }

    /// Whether `total` has a part that was guessed, or lacks the traffic of some time.
    public var isEstimate: Bool { isMetering && (machine.gaps > .zero || machine.hasGuess && declared == nil) }

    /// The part of `total` that the node has not spent.
    public func usedByOthers(_ counts: BilledDirections) -> ByteCount { max(.zero, total(counts) - spent) }

    /// How much more the node has spent than the interface has counted.
    public func overcounted(_ counts: BilledDirections) -> ByteCount { max(.zero, spent - total(counts)) }

    /// The traffic since `earlier`.
    var counted: TwoWayTraffic { shown == nil ? machine.counted.all : machine.counted.sinceShown }

    /// The part of `total` that the node has not counted itself.
    func earlier(_ counts: BilledDirections) -> ByteCount {
        min(shown?.total ?? declared ?? machine.before.competing(counts), AllowanceLimits.largestShare)
    }

    /// The part of `earlier` that other programs have used.
    func earlierOfOthers(_ counts: BilledDirections) -> ByteCount {
        max(.zero, earlier(counts) - (shown?.spent ?? .zero))
    }

    /// Replaces the total with what the provider shows now.
    public mutating func show(_ total: ByteCount, at now: WallTime) {
        declared = nil
        shown = Shown(total: total, at: now, spent: spent)
        machine.noteShown()
    }

    /// Begins the ledger's period, if it is another one. The histories and the last reading stay.
    public mutating func turn(to starts: WallTime) {
        guard starts != periodStarts else { return }
        var next = Bill(periodStarts: starts)
        (next.machine, next.readers, next.others, next.unsent) = (machine.turned(to: starts), readers, others, unsent)
        (next.isRunning, next.isMetering) = (isRunning, isMetering)
        self = next
    }

    /// Follows a change of the provider's first day, while the ledger's period goes on.
    /// - Parameter records: gives another program's record of a card since a moment.
    public mutating func count(
        from start: WallTime, records: (_ card: String, _ start: WallTime) -> RecordedTraffic? = { _, _ in nil }
    ) {
        guard start != machine.start else { return }
        // Figures of the owner are kept unless they are from before the new period.
        if let at = shown?.at, at < start { shown = nil }
        if shown == nil, machine.meteredCards.contains(where: { $0.first.map { $0.until < start } == true }) {
            declared = nil
        }
        machine.move(to: start, records: records)
    }

    /// Call this about once a second.
    /// - Parameters:
    ///   - own: what the node has spent in this period, read before the cards.
    ///   - received: the bytes of copies and uploads since the last call.
    ///   - reading: nil if the machine is not to be counted, or cannot be read.
    ///   - records: gives another program's record of a card since a moment. It is asked only after a gap.
    public mutating func update(
        own: ClassTotals, received: ByteCount = .zero, reading: MachineReading? = nil,
        metering cards: MeteredCards = .billable, connections: Int = 0, counts: BilledDirections = .out,
        at now: WallTime, records: (_ card: String, _ start: WallTime) -> RecordedTraffic? = { _, _ in nil }
    ) {
        let growth = own.sum - spent
        spent = own.sum
        self.received += received
        readers.add(isRunning ? own.serving - mostServed : .zero, at: now)
        mostServed = max(mostServed, own.serving)
        defer { isRunning = true }
        guard let reading else {
            machine.countUnread(sent: growth, received: received, at: now)
            (others, unsent, unseen, isMetering) = (TrafficHistory(), .zero, .zero, false)
            return
        }
        let (last, wasRead) = (machine.last, machine.isRead)
        let progress = machine.read(
            reading, metering: cards, own: (growth, received), isRunning: isRunning, records: records)
        isMetering = !machine.meteredCards.isEmpty
        // The owner's figure may be weeks old. It gives way to a count, but not to a guess.
        if progress.hasFirst, !progress.hasGuessedFirst, let declared, declared < machine.before.competing(counts) {
            self.declared = nil
        }
        // New counters may be those of another machine, and cover any length of time.
        guard wasRead, let last, last.boot == reading.boot else {
            unseen = .zero
            return others.add(.zero, at: now)
        }
        let fresh = max(.zero, growth)
        unsent = max(fresh, min(unsent.percent(98) + fresh, Self.buffered * Int64(connections)))
        let part = partOfOthers(in: progress.traffic.competing(counts), beside: growth, during: now - last.at)
        others.add(part, at: now, wasObserved: true)
    }

    /// The node counts up to an eighth more than the interface, and any amount more in a crash. Within that doubt, the
    /// other programs are taken to have kept their pace, so that a crowd at the node does not hide them.
    private mutating func partOfOthers(in traffic: ByteCount, beside growth: ByteCount, during time: Duration)
        -> ByteCount
    {
        unseen = max(.zero, unseen + growth)
        let hour = min(others.length, 3_600_000)
        let usual = ByteCount(
            clamping: others.bytes(from: hour) * Double(time.wholeMilliseconds) / Double(max(1, hour)))
        let most = isRunning ? traffic - max(.zero, growth - growth / 8) : traffic
        let part = max(.zero, traffic - unseen, min(usual, most))
        unseen = isRunning ? min(unsent, unseen - (traffic - part)) : .zero
        return part
    }
}

extension Bill: WireCodable {
    private static let version: UInt8 = 2

    public func encode(into writer: inout WireWriter) {
        writer.write(Self.version)
        writer.write(periodStarts)
        writer.write(declared != nil)
        for size in [declared, received, spent, mostServed].compactMap(\.self) { writer.write(size) }
        writer.write(machine)
        writer.write(isMetering)
        writer.write(optional: shown)
        writer.write(readers)
        writer.write(others)
    }

    public init(from reader: inout WireReader) throws(WireError) {
        let version = try reader.uint8()
        guard (1...Self.version).contains(version) else { throw .unknownVersion(version) }
        periodStarts = try reader.wallTime()
        declared = try reader.bool() ? reader.byteCount() : nil
        (received, spent, mostServed) = try (reader.byteCount(), reader.byteCount(), reader.byteCount())
        guard max(received, spent) <= AllowanceLimits.largestShare else { throw .malformed("an impossible amount") }
        if version == 1 {
            machine = try MachineCount(start: periodStarts, firstVersionFrom: &reader)
            isMetering = machine.isRead
        } else {
            (machine, isMetering, shown) = try (reader.value(), reader.bool(), reader.optional())
        }
        (readers, others) = try (reader.value(), reader.value())
    }
}

extension Bill.Shown: WireCodable {
    public func encode(into writer: inout WireWriter) {
        writer.write(total)
        writer.write(at)
        writer.write(spent)
    }

    public init(from reader: inout WireReader) throws(WireError) {
        self.init(total: try reader.byteCount(), at: try reader.wallTime(), spent: try reader.byteCount())
    }
}
