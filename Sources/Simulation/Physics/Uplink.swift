internal import Primitives

/// A node's uplink, which the node's transfers share fairly. Each transfer sends its bytes in slices, one after the
/// other. A transfer on a slow path gets only that path's bandwidth, and the other transfers share the rest of the
/// uplink equally (max-min fairness).
struct Uplink {
    private struct Flow {
        let id: TransferID
        /// The bandwidth of the transfer's path, in bytes a nanosecond.
        let cap: Double
        var rate = 0.0
        /// The bytes of the current slice that have not been sent yet.
        var left: Double
    }

    /// The uplink's bandwidth in bytes a nanosecond.
    private let capacity: Double
    /// The current transfers, in the order in which they began.
    private var flows: [Flow] = []
    private var reckoned = Instant.zero
    var isStopped = false
    /// Increases whenever the transfers get new rates. Events scheduled for an earlier version are ignored.
    private(set) var version = 0

    /// If less than half a byte of a slice is left, the slice counts as sent, because floating-point sums are not
    /// exact.
    private static let nothing = 0.5

    /// - Parameter capacity: the uplink's bandwidth in bytes a second.
    init(capacity: ByteCount) {
        self.capacity = Double(max(1, capacity.bytes)) / 1e9
    }

    var ids: [TransferID] { flows.map(\.id) }

    /// - Parameter cap: the bandwidth of the path, in bytes a second.
    mutating func begin(_ id: TransferID, _ size: ByteCount, cap: ByteCount?, at now: Instant) {
        reckon(at: now)
        flows.append(
            Flow(id: id, cap: cap.map { Double(max(1, $0.bytes)) / 1e9 } ?? .infinity, left: Double(size.bytes)))
        share()
    }

    /// Ends a transfer and returns how many bytes of its current slice were not sent.
    mutating func end(_ id: TransferID, at now: Instant) -> ByteCount {
        reckon(at: now)
        guard let place = flows.firstIndex(where: { $0.id == id }) else { return .zero }
        let flow = flows.remove(at: place)
        share()
        return ByteCount(Int64(flow.left.rounded(.down)))
    }

    /// The transfers whose current slice has been sent by now, in the order in which they began.
    mutating func takeDone(at now: Instant) -> [TransferID] {
        reckon(at: now)
        let done = flows.filter { $0.left < Self.nothing }.map(\.id)
        flows.removeAll { $0.left < Self.nothing }
        share()
        return done
    }

    /// Stops or resumes the uplink.
    mutating func stop(_ isStopped: Bool, at now: Instant) {
        reckon(at: now)
        self.isStopped = isStopped
        share()
    }

    /// When the next slice will have been sent completely, if the rates do not change.
    var next: Instant? {
        var least = Double.infinity
        for flow in flows where flow.rate > 0 { least = min(least, flow.left / flow.rate) }
        return least < 1e18 ? reckoned + .nanoseconds(Int64(max(0, least).rounded(.up))) : nil
    }

    private mutating func reckon(at now: Instant) {
        let passed = Double(now.nanoseconds - reckoned.nanoseconds)
        reckoned = now
        guard passed > 0 else { return }
        for index in flows.indices { flows[index].left = max(0, flows[index].left - flows[index].rate * passed) }
    }

    private mutating func share() {
        version += 1
        guard !flows.isEmpty else { return }
        guard !isStopped else {
            for index in flows.indices { flows[index].rate = 0 }
            return
        }
        let even = capacity / Double(flows.count)
        guard flows.contains(where: { $0.cap < even }) else {
            for index in flows.indices { flows[index].rate = even }
            return
        }
        // Transfers with the slowest paths get their bandwidth first. The others share the rest.
        var rest = capacity
        var open = flows.count
        for index in flows.indices.sorted(by: { (flows[$0].cap, $0) < (flows[$1].cap, $1) }) {
            flows[index].rate = min(flows[index].cap, rest / Double(open))
            rest -= flows[index].rate
            open -= 1
        }
    }
}
