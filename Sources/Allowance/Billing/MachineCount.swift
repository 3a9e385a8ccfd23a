import Primitives

/// The cards that the provider meters, as the setting `interface` names them.
public enum MeteredCards: Equatable, Sendable {
    case billable
    case named([String])

    /// Reads `auto`, or names with commas between them.
    public init(_ text: String) {
        self = text == "auto" ? .billable : .named(text.split(separator: ",").map(String.init))
    }

    var names: [String] { if case .named(let names) = self { names } else { [] } }
}

/// The machine's traffic in the provider's period. Each card that the provider could meter has a count of its own, so a
/// change of the setting loses nothing. While no metered card can be read, the node's own bytes count instead.
struct MachineCount: Equatable, Sendable {
    /// Asks another program for its record of a card since a moment.
    typealias Records = (_ card: String, _ start: WallTime) -> RecordedTraffic?

    struct LastReading: Equatable, Sendable {
        var boot: String
        var at: WallTime
        var highestIndex: Int
    }

    /// The start of the provider's period.
    var start: WallTime
    /// The last setting that named any cards.
    var metered = MeteredCards.billable
    var last: LastReading?
    /// Whether the last update has read a metered card.
    var isRead = false
    var cards: [CardCount] = []
    /// Bytes that count whatever the setting is: the node's own while no card was read, and those of forgotten cards.
    var carried = Tally()
    var carriedBefore = TwoWayTraffic.zero
    /// The node's own bytes since a card was last read, and those that are also a part of some card's `before`.
    var unread = TwoWayTraffic.zero
    var ownInBefore = TwoWayTraffic.zero
    /// For how long the other programs' traffic has gone uncounted.
    var gaps = Duration.zero
    var hasGuess = false
    /// These tell what remains if the period's first day is changed.
    var sentHistory = TrafficHistory()
    var receivedHistory = TrafficHistory()

    /// Beyond this many, cards that are gone are forgotten. Their bytes stay.
    static let cardLimit = 64
    /// A shorter time between two readings is no gap.
    static let shortestGap = Duration.seconds(60)

    init(start: WallTime) { self.start = start }

    var meteredCards: [CardCount] { cards.filter(isMetered) }
    var counted: Tally { meteredCards.reduce(carried) { $0 + $1.counted } }
    /// The traffic before the cards were first read, without the node's own.
    var before: TwoWayTraffic { meteredCards.reduce(carriedBefore) { $0 + $1.before } - ownInBefore }

    func isMetered(_ card: CardCount) -> Bool { metered == .billable ? card.isBillable : card.isNamed }

    /// The count for the next period. The last readings and the histories stay.
    func turned(to start: WallTime) -> MachineCount {
        var next = MachineCount(start: start)
        (next.metered, next.last, next.isRead) = (metered, last, isRead)
        (next.sentHistory, next.receivedHistory) = (sentHistory, receivedHistory)
        next.cards = cards.filter(\.isPresent).map {
            CardCount(
                name: $0.name, index: $0.index, counters: $0.counters, isBillable: $0.isBillable, isNamed: $0.isNamed)
        }
        return next
    }

    /// Counts from another first day.
    mutating func move(to newStart: WallTime, records: Records) {
        func between(in history: TrafficHistory) -> ByteCount {
            ByteCount(clamping: history.bytes(from: min(start, newStart), to: max(start, newStart)))
        }
        let moved = TwoWayTraffic(sent: between(in: sentHistory), received: between(in: receivedHistory))
        if newStart < start {
            carried.all = carried.all + moved
            hasGuess = hasGuess || meteredCards.contains { $0.first == nil }
        } else {
            let (whole, rest) = (counted.all, counted.all - moved)
            let parts = (rest.sent.fraction(of: whole.sent), rest.received.fraction(of: whole.received))
            for index in cards.indices { cards[index].counted.all = cards[index].counted.all.scaled(by: parts) }
            carried.all = carried.all.scaled(by: parts)
            (unread, ownInBefore) = (unread.scaled(by: parts), ownInBefore.scaled(by: parts))
        }
        (start, hasGuess) = (newStart, hasGuess || moved != .zero)
        for index in cards.indices where cards[index].first != nil {
            let isCount = cards[index].estimateBefore(from: start, record: records(cards[index].name, start))
            hasGuess = hasGuess || !isCount && isMetered(cards[index])
        }
    }

    /// Called when the owner has entered the provider's figure.
    mutating func noteShown() {
        for index in cards.indices { cards[index].counted.sinceShown = .zero }
        (carried.sinceShown, gaps, hasGuess) = (.zero, .zero, false)
    }

    /// Counts the node's own bytes, because no metered card could be read.
    /// - Parameter sent: negative if bytes were given back.
    mutating func countUnread(sent: ByteCount, received: ByteCount, at now: WallTime) {
        let (more, less) = (TwoWayTraffic(sent: sent, received: received), TwoWayTraffic(sent: .zero - sent))
        carried.add(more)
        carried.subtract(less)
        unread = unread + more - less
        isRead = false
        remember(more, at: now)
    }

    mutating func remember(_ traffic: TwoWayTraffic, at now: WallTime) {
        sentHistory.add(traffic.sent, at: now, wasObserved: true)
        receivedHistory.add(traffic.received, at: now, wasObserved: true)
    }
}

extension MachineCount: WireCodable {
    func encode(into writer: inout WireWriter) {
        writer.write(start)
        writer.write(metered == .billable ? "auto" : metered.names.joined(separator: ","))
        writer.write(optional: last)
        for flag in [isRead, hasGuess] { writer.write(flag) }
        writer.write(list: cards)
        writer.write(carried)
        for traffic in [carriedBefore, unread, ownInBefore] { writer.write(traffic) }
        writer.write(UInt32(clamping: gaps.components.seconds))
        writer.write(sentHistory)
        writer.write(receivedHistory)
    }

    init(from reader: inout WireReader) throws(WireError) {
        start = try reader.wallTime()
        metered = MeteredCards(try reader.text(limit: 1024, what: "a list of interfaces"))
        (last, isRead, hasGuess) = try (reader.optional(), reader.bool(), reader.bool())
        cards = try reader.list(limit: 2 * Self.cardLimit, what: "interfaces")
        carried = try reader.value()
        (carriedBefore, unread, ownInBefore) = try (reader.value(), reader.value(), reader.value())
        gaps = .seconds(try reader.uint32())
        (sentHistory, receivedHistory) = try (reader.value(), reader.value())
    }

    /// Reads what version 0.3 has stored, which knew one card.
    init(start: WallTime, firstVersionFrom reader: inout WireReader) throws(WireError) {
        self.start = start
        let (before, counted): (TwoWayTraffic, TwoWayTraffic) = try (reader.value(), reader.value())
        guard try reader.bool() else {
            (carriedBefore, carried.all, unread) = (before, counted, counted + before)
            return
        }
        let name = try reader.text(limit: 64, what: "an interface")
        let (boot, _) = try (reader.text(limit: 64, what: "a boot ID"), reader.wallTime())
        var card = CardCount(name: name, counters: try reader.value(), isBillable: true, isNamed: true)
        (card.before, card.counted.all) = (before, counted)
        (cards, isRead) = ([card], true)
        last = LastReading(boot: boot, at: try reader.wallTime(), highestIndex: Int(UInt32.max))
    }
}

extension MachineCount.LastReading: WireCodable {
    func encode(into writer: inout WireWriter) {
        writer.write(boot)
        writer.write(at)
        writer.write(UInt32(clamping: highestIndex))
    }

    init(from reader: inout WireReader) throws(WireError) {
        self.init(
            boot: try reader.text(limit: 64, what: "a boot ID"), at: try reader.wallTime(),
            highestIndex: Int(try reader.uint32()))
    }
}
