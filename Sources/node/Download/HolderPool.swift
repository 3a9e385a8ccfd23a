import Primitives

/// The nodes that a file can be fetched from, and how reliable each has been. Chooses the next node to ask.
struct HolderPool: Equatable {
    struct Holder: Equatable {
        let url: String
        var inFlight = 0
        /// Failures since the holder last sent valid pieces.
        var failuresInARow = 0
        /// The holder is not asked before this time.
        var restsUntil = Instant.zero
        /// The holder sent a wrong piece, and is never asked again.
        var isExcluded = false
        /// The bytes a second of its latest request.
        var rate: Double?
        /// Another holder has overtaken it, so it is asked only if the others cannot be.
        var isSlow = false
        /// Its allowance runs low, so it is asked only if the others fail or are silent.
        var isLow = false
    }

    private(set) var holders: [Holder] = []

    /// The most holders in the pool. Mirror lists usually name a few; more would only cost connections.
    static let limit = 32
    /// After its first failure, a holder is not asked again for this time. Each further failure in a row doubles the
    /// time, up to `longestRest`.
    static let firstRest = Duration.seconds(1)
    static let longestRest = Duration.seconds(30)
    /// A request shows its speed only after this time.
    private static let startTime = Duration.milliseconds(600)
    /// After this, an untried holder is better than one that has sent nothing.
    private static let silence = Duration.seconds(3)

    /// Adds holders that are not known yet, the preferred ones first.
    mutating func add(_ urls: [String]) {
        for url in urls where holders.count < Self.limit && !holders.contains(where: { $0.url == url }) {
            holders.append(Holder(url: url))
        }
    }

    mutating func spare(_ urls: [String]) {
        for index in holders.indices { holders[index].isLow = urls.contains(holders[index].url) }
    }

    /// Takes the next holder to ask: the one with the fewest requests in flight. Ties are broken by the fewest failures
    /// in a row, then by the order of the list.
    mutating func take(at now: Instant) -> String? {
        let index = holders.indices
            .filter { !holders[$0].isExcluded && holders[$0].restsUntil <= now }
            .min { rank($0) < rank($1) }
        guard let index else { return nil }
        holders[index].inFlight += 1
        return holders[index].url
    }

    /// The holder sent the requested pieces.
    mutating func succeeded(_ url: String) {
        change(url) { $0.failuresInARow = 0 }
    }

    /// The holder did not answer, refused or broke off. It is not asked again for a while: at least for `rest`, the
    /// pause that the holder asked for, but at most for `longestRest`.
    mutating func failed(_ url: String, rest: Duration? = nil, at now: Instant) {
        change(url) { holder in
            let doubled = Self.firstRest * (1 << min(holder.failuresInARow, 10))
            holder.failuresInARow += 1
            holder.restsUntil = now + max(min(doubled, Self.longestRest), min(rest ?? .zero, Self.longestRest))
        }
    }

    /// Notes how a request is getting on.
    /// - Returns: whether to give it up, because another holder would send all its bytes in half the time that is left.
    mutating func isOvertaken(_ url: String, received: ByteCount, of size: ByteCount, after time: Duration) -> Bool {
        guard let index = holders.firstIndex(where: { $0.url == url }) else { return false }
        let rate = Double(received.bytes) / max(time.inSeconds, 1e-3)
        if received == size || time >= Self.startTime { holders[index].rate = rate }
        let others = holders.filter { $0.url != url && !$0.isExcluded && !$0.isSlow && $0.failuresInARow == 0 }
        guard received < size, time >= Self.startTime, !others.isEmpty else { return false }
        guard let best = others.compactMap(\.rate).max(), best > 0 else {
            return received == .zero && time >= Self.silence
        }
        return Double((size - received).bytes) / rate > 2 * Double(size.bytes) / best + Self.startTime.inSeconds
    }

    mutating func overtaken(_ url: String) { change(url) { $0.isSlow = true } }

    /// The holder sent wrong data.
    mutating func exclude(_ url: String) {
        change(url) { $0.isExcluded = true }
    }

    /// Whether all holders are excluded.
    var isExhausted: Bool { holders.allSatisfy(\.isExcluded) }

    private func rank(_ index: Int) -> (Int, Int, Int, Int) {
        let holder = holders[index]
        return (holder.isSlow ? 2 : holder.isLow ? 1 : 0, holder.inFlight, holder.failuresInARow, index)
    }

    private mutating func change(_ url: String, _ body: (inout Holder) -> Void) {
        guard let index = holders.firstIndex(where: { $0.url == url }) else { return }
        holders[index].inFlight -= 1
        body(&holders[index])
    }
}
