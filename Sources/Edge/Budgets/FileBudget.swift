import Allowance
import Primitives

/// One node's view of a file's budget in one period.
struct FileBudget: Sendable {
    /// Further holders are treated like those that know no budgets.
    static let holderLimit = 1024
    /// Counts fall when readers give up. That is passed on slowly, so that one reader cannot cause many messages.
    private static let pauseBeforeDecrease = Duration.seconds(60)
    private static let longestRetryPause = Duration.seconds(6 * 3600)
    /// A publisher that takes longer to answer is treated as if it were away.
    private static let patience = Duration.seconds(1)

    private struct Exchange {
        var told: (count: BudgetCount, wasSpent: Bool, at: Instant)?
        var isUnderWay = false
        var retry: (at: Instant, pause: Duration)?
    }

    var publisher: NodeID
    /// What this node has counted. Responses in progress count in full.
    var own: BudgetCount
    /// At the publisher, the count of each holder that keeps the budget. At a holder, the publisher's sum of all others,
    /// and what other holders could not tell the publisher.
    var others: [NodeID: ByteCount] = [:]
    private var exchanges: [NodeID: Exchange] = [:]

    init(_ file: FileID, of publisher: NodeID, limit: ByteCount, in period: Period) {
        self.publisher = publisher
        own = BudgetCount(file: file, period: period, limit: limit, sent: .zero)
    }

    var total: BudgetCount {
        var total = own
        total.sent = others.values.reduce(own.sent, +)
        return total
    }

    var isSpent: Bool { own.limit < BudgetCount.unlimited && total.sent >= own.limit }

    mutating func add(_ bytes: Int64) { own.sent = min(max(.zero, own.sent + ByteCount(bytes)), BudgetCount.unlimited) }

    /// Whether this holder cannot pass its count on to the publisher.
    func isPublisherSilent(at now: Instant) -> Bool {
        guard let exchange = exchanges[publisher] else { return false }
        return exchange.retry != nil
            || exchange.isUnderWay && exchange.told.map { now - $0.at >= Self.patience } == true
    }

    private func count(for node: NodeID, from sender: NodeID) -> BudgetCount {
        if node == publisher {
            return BudgetCount(file: own.file, period: own.period, limit: own.limit, sent: own.sent)
        }
        var count = own
        if sender == publisher {
            count.sent = total.sent - (others[node] ?? .zero)
            count.terms = BudgetTerms(of: own, by: publisher)
        } else {
            count.sent += others[publisher] ?? .zero
            count.reported += others[publisher] ?? .zero
        }
        return count
    }

    /// The count to send to a node now, if any. Holders tell of each hundredth of the budget, and the publisher of each
    /// fiftieth. The caller must report the outcome to `delivered`.
    mutating func takeDue(for node: NodeID, from sender: NodeID, at now: Instant) -> BudgetCount? {
        let exchange = exchanges[node] ?? Exchange()
        guard !exchange.isUnderWay, exchange.retry?.at ?? now <= now else { return nil }
        let count = count(for: node, from: sender)
        if let told = exchange.told, told.count.limit == count.limit {
            let change = (count.sent - told.count.sent).bytes
            let step = own.limit.bytes / (sender == publisher ? 50 : 100)
            guard abs(change) > (isSpent == told.wasSpent ? step : 0),
                change > 0 || now - told.at >= Self.pauseBeforeDecrease
            else { return nil }
        }
        exchanges[node] = Exchange(told: (count, isSpent, now), isUnderWay: true, retry: exchange.retry)
        return count
    }

    mutating func delivered(_ count: BudgetCount, to node: NodeID, isAccepted: Bool, at now: Instant) {
        guard let exchange = exchanges[node] else { return }
        let pause = min((exchange.retry?.pause ?? .seconds(1)) * 2, Self.longestRetryPause)
        exchanges[node] = isAccepted ? Exchange(told: exchange.told) : Exchange(retry: (now + pause, pause))
        guard isAccepted else { return }
        if node == publisher { own.reported = count.sent }
        if others[node] == nil { note(.zero, of: node) }
    }

    mutating func note(_ sent: ByteCount, of node: NodeID) {
        if others[node] != nil || others.count < Self.holderLimit { others[node] = sent }
    }

    /// The publisher's sum replaces what holders have told each other, and it is told at once what it has missed.
    mutating func take(fromPublisher count: BudgetCount) {
        // A publisher repeats itself after a start, perhaps from a backup.
        if count.sent <= others[publisher] ?? .zero, own.sent > .zero { exchanges[publisher] = nil }
        (own.period, own.limit, own.terms, others) = (count.period, count.limit, count.terms, [publisher: count.sent])
        exchanges = exchanges.filter { $0.key == publisher && $0.value.retry == nil }
    }

    mutating func take(_ count: BudgetCount, fromOtherHolder holder: NodeID) {
        if let terms = count.terms, let known = own.terms, terms.signedAt > known.signedAt {
            (own.terms, own.limit) = (terms, min(terms.limit, BudgetCount.unlimited))
        }
        if exchanges[holder]?.retry != nil { exchanges[holder] = nil }
        others[publisher] = max(others[publisher] ?? .zero, count.reported - own.reported)
        note(max(.zero, count.sent - count.reported), of: holder)
    }
}

/// The form in which a budget is stored.
extension FileBudget: WireCodable {
    func encode(into writer: inout WireWriter) {
        writer.write(publisher)
        writer.write(own)
        writer.write(UInt16(others.count))
        for (node, sent) in others.sorted(by: { $0.key < $1.key }) {
            writer.write(node)
            writer.write(sent)
        }
    }

    init(from reader: inout WireReader) throws(WireError) {
        publisher = try reader.nodeID()
        own = try reader.value()
        for _ in 0..<min(Int(try reader.uint16()), Self.holderLimit) {
            let node = try reader.nodeID()
            others[node] = min(try reader.byteCount(), BudgetCount.unlimited)
        }
    }
}
