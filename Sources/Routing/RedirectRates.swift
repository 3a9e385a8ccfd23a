public import Primitives

/// The traffic that this node redirects to one holder.
public struct RedirectTraffic: Equatable, Sendable {
    public let node: NodeID
    /// The bytes that redirected clients have requested from the holder since `Router.takeBusy` last returned it.
    public let size: ByteCount
    /// The bytes that redirected clients request from the holder per second, averaged over about ten seconds.
    public let perSecond: ByteCount

    public init(node: NodeID, size: ByteCount, perSecond: ByteCount) {
        self.node = node
        self.size = size
        self.perSecond = perSecond
    }
}

/// Measures how many bytes redirected clients request from each holder.
struct RedirectRates: Sendable {
    /// A holder counts as busy if redirected clients request at least this many bytes per second from it (2 Mbit/s).
    /// This node probes busy holders. At lower rates, the regular gossip between nodes detects a dead holder early
    /// enough.
    static let busy = ByteCount(250_000)
    /// The rate is averaged over two windows of this length: the current one and the one before. The older window
    /// counts less and less.
    static let window = Duration.seconds(10)

    private struct Count {
        var began: Instant
        var current: Int64 = 0
        var previous: Int64 = 0
        var unreported: Int64 = 0

        mutating func turn(at now: Instant) {
            let windows = (now.nanoseconds - began.nanoseconds) / RedirectRates.windowNanoseconds
            guard windows > 0 else { return }
            previous = windows == 1 ? current : 0
            current = 0
            began = began + RedirectRates.window * Int(clamping: windows)
        }

        mutating func add(_ bytes: Int64, at now: Instant) {
            turn(at: now)
            current = min(current + bytes, RedirectRates.countLimit)
            unreported = min(unreported + bytes, RedirectRates.countLimit)
        }

        func perSecond(at now: Instant) -> Int64 {
            let gone = Double(max(0, now.nanoseconds - began.nanoseconds)) / Double(RedirectRates.windowNanoseconds)
            return Int64((Double(current) + Double(previous) * max(0, 1 - gone)) * RedirectRates.perWindow)
        }
    }

    /// The counts for each holder that clients were sent to in the last two windows.
    private var counts: [NodeID: Count] = [:]

    private static let windowNanoseconds = window.wholeNanoseconds
    private static let perWindow = 1e9 / Double(windowNanoseconds)
    /// More than any node sends in a window, and small enough that sums do not overflow.
    private static let countLimit: Int64 = 1 << 60

    mutating func count(_ size: ByteCount, to node: NodeID, at now: Instant) {
        let bytes = min(max(0, size.bytes), Self.countLimit)
        counts[node, default: Count(began: now)].add(bytes, at: now)
    }

    /// Returns the busy holders, the busiest first.
    mutating func take(at now: Instant) -> [RedirectTraffic] {
        guard !counts.isEmpty else { return [] }
        var busy: [RedirectTraffic] = []
        counts = counts.compactMapValues { count in
            var count = count
            count.turn(at: now)
            return count.current == 0 && count.previous == 0 ? nil : count
        }
        for (node, count) in counts {
            let rate = count.perSecond(at: now)
            guard rate >= Self.busy.bytes else { continue }
            busy.append(RedirectTraffic(node: node, size: ByteCount(count.unreported), perSecond: ByteCount(rate)))
            counts[node]?.unreported = 0
        }
        return busy.sorted { ($1.perSecond, $0.node) < ($0.perSecond, $1.node) }
    }
}
