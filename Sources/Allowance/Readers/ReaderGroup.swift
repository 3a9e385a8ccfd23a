public import Primitives

/// A kind of group to which requests belong. See Sources/Design/Fairness.md#groups-of-readers.
public enum ReaderGroup: Int, CaseIterable, Sendable {
    /// One IPv4 address or a /64, and the /24 or /48 around it.
    case address, block
    /// All known crawlers together.
    case crawlers
    /// The readers from one foreign site, and those of one file. Only the publisher has these groups.
    case site, file

    /// Whether the group may be a real crowd. Its limit only keeps a little for other files, so more copies are the remedy.
    public var isCrowd: Bool { self == .site || self == .file }

    /// What the group may take, as a multiple of what is left. A site may go on where a file has to stop, since it may be the
    /// publisher's own, and link to the next file too.
    private var part: Double {
        switch self {
        case .address: 1 / 4
        case .block: 1 / 3
        case .crawlers: 1 / 20
        case .site: 24
        case .file: 12
        }
    }

    /// What is left of an amount when this group alone has taken its part.
    public func leaves(of whole: ByteCount) -> ByteCount { ByteCount(clamping: Double(whole.bytes) / (1 + part)) }

    /// More than the heads and handshakes of a download.
    private static let overhead = 16_000.0

    /// The most bytes that the group may have taken, with the next response.
    /// - Parameters:
    ///   - ample: no more than this counts as left, except for a crowd.
    ///   - length: that of the largest file that the group has asked for.
    func limit(left: Double, of whole: Double, ample: Double, length: Double) -> Double {
        switch self {
        case .site, .file: part * left
        case .crawlers: part * min(left, ample)
        // Regular listeners must get the end of a share too, and anybody may have to begin a large file again.
        case .address, .block:
            max(min(max(part * left, whole / 16), part * ample), (length + Self.overhead) * (self == .block ? 3 : 2))
        }
    }
}

/// The groups of one request, each as a hash.
public struct ReaderGroups: Sendable {
    private var keys: [5 of UInt64] = [0, 0, 0, 0, 0]

    public init() {}

    /// - Parameter isAtPublisher: what readers take of others' files must not cost them the node's own, so it counts apart.
    public init(address: UInt64, block: UInt64, isAtPublisher: Bool) {
        self[.address] = isAtPublisher ? address : SeededGenerator.mix(address)
        self[.block] = isAtPublisher ? block : SeededGenerator.mix(block)
    }

    public subscript(group: ReaderGroup) -> UInt64? {
        get { keys[group.rawValue] == 0 ? nil : keys[group.rawValue] }
        // The lowest bits tell the kinds apart.
        set { keys[group.rawValue] = newValue.map { $0 << 3 | UInt64(group.rawValue + 1) } ?? 0 }
    }

    func forEachKey(_ body: (ReaderGroup, UInt64) -> Void) {
        for index in keys.indices where keys[index] != 0 {
            if let group = ReaderGroup(rawValue: index) { body(group, keys[index]) }
        }
    }
}

/// What a node has for the readers of one file. Bytes that are only reserved count as left.
public struct ReaderAllowance: Sendable {
    struct Span {
        let left: ByteCount
        /// With what readers have taken.
        let whole: ByteCount
        let ends: WallTime
    }

    let period: Span
    /// Nil without a daily limit.
    let day: Span?
    let now: WallTime
    let served: ByteCount
    private let offered: ByteCount

    /// - Parameters:
    ///   - withheld: what the readers of this file must leave.
    ///   - offered: the length of all files that the node has.
    public init(
        _ usage: AllowanceSnapshot, withheld: ByteCount = .zero, offered: ByteCount, until end: WallTime,
        at now: WallTime
    ) {
        func span(_ left: ByteCount, after served: ByteCount, until end: WallTime) -> Span {
            Span(left: max(.zero, left - withheld), whole: left + served, ends: end)
        }
        let limits = usage.limits
        (served, self.offered, self.now) = (usage.spent.serving, offered, now)
        period = span(limits.roomInPeriod(for: .serving, beside: usage.spent), after: served, until: end)
        day = limits.roomToday(for: .serving, beside: usage.spent).map {
            span($0, after: usage.today?.serving ?? .zero, until: limits.day?.period.ends ?? end)
        }
    }

    /// A part of terabytes would be no limit. With this much left, one address can still fetch all files twice, or one file 32
    /// times, and the limits grow with what other readers take.
    func ample(forFileOf length: ByteCount, beside taken: Int64) -> Double {
        max(40e9, 128 * Double(length.bytes), 8 * Double(offered.bytes), Double(served.bytes - taken) / 4)
    }

    /// Whether the period that was to end at this time is over. An end that moves earlier than that was changed by the owner.
    func isAfter(_ end: WallTime, _ span: Span) -> Bool { span.ends - end > .seconds(2) && end - now < .seconds(2) }
}
