import Primitives

/// The party that a connection is counted for.
enum Origin: Hashable, Sendable {
    /// All addresses of a /24 or a /48.
    case prefix(AddressRange)
    /// A proxy that this node trusts. Its clients share connections, so the limits count their requests instead of
    /// their connections.
    case proxy
    /// A member that signed a request on the connection.
    case member(NodeID)
}

extension IPAddress {
    /// The prefix that one organisation usually has: a /24 of IPv4, a /48 of IPv6.
    var sitePrefix: AddressRange { range(v4: 24, v6: 48) }

    /// The addresses that one household usually has: one of IPv4, a /64 of IPv6.
    var household: AddressRange { range(v4: 32, v6: 64) }

    private func range(v4: Int, v6: Int) -> AddressRange {
        let length = if case .v4 = self { v4 } else { v6 }
        guard let range = AddressRange(self, prefixLength: length) else {
            preconditionFailure("an address has at least this many bits")
        }
        return range
    }
}

extension AddressRange {
    /// Returns an artificial range for a client whose address was sent by an unconfirmed proxy (one that no setting
    /// lists). The range differs for each proxy and contains no real address. So a proxy that sends false addresses
    /// cannot use up the limits of the real owners of these addresses.
    func named(by proxy: IPAddress) -> AddressRange {
        let words = [2 of UInt64] { row in
            var hasher = Hasher()
            hasher.combine(row)
            hasher.combine(self)
            hasher.combine(proxy)
            return UInt64(truncatingIfNeeded: hasher.finalize())
        }
        // No host has an address in 100::/8 (RFC 6666 reserves a part of it for discarded packets).
        guard let range = AddressRange(.v6(high: 0x01 << 56 | words[0] >> 8, low: words[1]), prefixLength: 128) else {
            preconditionFailure("an IPv6 address has 128 bits")
        }
        return range
    }
}

/// Keeps track of all connections and of how long they have been idle or slow. Decides which new connections are
/// admitted, and which are closed to make room.
///
/// Members are the other nodes of the network; all other clients are strangers. Some slots (`Limits.reserve`) are only
/// for members, so that members always find a free slot. Strangers may use all other slots. When the strangers' slots
/// are all busy, further connections are admitted provisionally ("on trial"), since each might come from a member. If
/// such a connection turns out to come from a stranger, it replaces an idle or slow connection of another stranger. If
/// there is none to replace, the new connection is refused.
struct ConnectionLimiter<Connection> {
    struct Limits {
        var connections: Int
        /// How many of these connections are only for members.
        var reserve: Int
        var perPrefix: Int
        var perMember: Int
    }

    /// Identifies a connection by its slot and a serial number (`turn`), since slots are reused.
    struct Ticket: Hashable {
        fileprivate let slot: Int
        fileprivate let turn: UInt64
    }

    enum Admission {
        /// The connection is admitted. If it took the slot of an idle or slow connection (`instead`), the caller has to
        /// close that connection.
        case admitted(Ticket, instead: Connection?)
        /// All slots are taken by connections that are being served.
        case full
        /// The prefix has reached its limit, and all its connections are being served.
        case prefixFull
    }

    /// How fast a client is reading its response. Connections with a lower value are closed first.
    enum PaceLevel: Int, CaseIterable {
        /// Waiting for the next request.
        case idle
        /// Being served, but the client reads nothing at the moment.
        case still
        /// Being served, but slow.
        case slow
        /// Being served at a normal pace; never closed to make room.
        case brisk
    }

    private enum Class: Int { case stranger, trial, member }

    private struct Slot {
        var connection: Connection
        var turn: UInt64
        var origin: Origin
        var kind: Class
        var pace: PaceLevel
        /// Nil once a request has begun.
        var opened: Instant?
    }

    /// Connections that may be closed to make room: a queue for each pace except `brisk`.
    private struct Queues {
        private var ends = [3 of SlotQueues.Ends](repeating: SlotQueues.Ends())

        subscript(pace: PaceLevel) -> SlotQueues.Ends {
            get { ends[pace.rawValue] }
            set { ends[pace.rawValue] = newValue }
        }

        /// The connection to close first.
        var first: Int? { self[.idle].longest ?? slowest }
        var slowest: Int? { self[.still].longest ?? self[.slow].longest }
    }

    private struct OriginConnections {
        var count = 0
        var queues = Queues()
    }

    private let limits: Limits
    private var slots: [Slot?] = []
    private var free: [Int] = []
    private var turns: UInt64 = 0
    private var counts = [0, 0, 0]
    private var queues = [Queues(), Queues(), Queues()]
    private var chainByKind = SlotQueues()
    private var origins: [Origin: OriginConnections] = [:]
    private var chainByOrigin = SlotQueues()
    private var grace = HandshakeGrace()

    init(_ limits: Limits) {
        self.limits = limits
    }

    var count: Int { counts[0] + counts[1] + counts[2] }
    var memberCount: Int { counts[Class.member.rawValue] }
    var connections: [Connection] { slots.compactMap { $0?.connection } }

    // MARK: Coming and going

    mutating func admit(_ connection: Connection, from origin: Origin, at now: Instant = .zero) -> Admission {
        var instead: Connection?
        if case .prefix = origin, let presence = origins[origin], presence.count >= limits.perPrefix {
            guard let first = presence.queues.first else { return .prefixFull }
            instead = vacate(first)
        }
        if instead == nil, !hasStrangerSlot, let longest = longestIdle(.stranger) { instead = vacate(longest) }
        let kind = hasStrangerSlot ? Class.stranger : .trial
        if count >= limits.connections {
            let member = memberCount > limits.reserve ? longestIdle(.member) : nil
            let longest = longestIdle(.stranger) ?? longestIdle(.trial) ?? member
            guard let first = longest ?? queues[Class.stranger.rawValue].first else { return .full }
            instead = vacate(first)
        }
        let ticket = occupy(connection, origin, kind)
        slots[ticket.slot]?.opened = now
        return .admitted(ticket, instead: instead)
    }

    enum Room {
        case enough
        /// The next connection to be closed is within its `HandshakeGrace`.
        case soon
        /// No stranger is idle, so that new connections may be on trial.
        case busy
    }

    /// Removes idle connections of strangers until `wanted` more fit. The caller has to close them.
    mutating func makeRoom(for wanted: Int, at now: Instant) -> (room: Room, removed: [Connection]) {
        var removed: [Connection] = []
        while count - min(memberCount, limits.reserve) + wanted > limits.connections - limits.reserve {
            guard let longest = longestIdle(.stranger) else { return (.busy, removed) }
            if let opened = slots[longest]?.opened, grace.spares(openedAt: opened, at: now) { return (.soon, removed) }
            removed.append(vacate(longest))
        }
        return (.enough, removed)
    }

    private var hasStrangerSlot: Bool { count(.stranger) < limits.connections - limits.reserve }

    /// Frees the slot of a connection that has ended. Does nothing if the connection has lost its slot before.
    mutating func leave(_ ticket: Ticket) {
        guard holds(ticket) else { return }
        _ = vacate(ticket.slot)
    }

    /// Removes up to `most` idle connections. Strangers' connections are removed first, beginning with the one that has
    /// been idle longest.
    mutating func shed(_ most: Int) -> [Connection] {
        var shed: [Connection] = []
        while shed.count < most,
            let longest = longestIdle(.stranger) ?? longestIdle(.trial) ?? longestIdle(.member)
        {
            shed.append(vacate(longest))
        }
        return shed
    }

    // MARK: Busy and idle

    /// Records how fast the client reads its response, or that the connection is idle. Returns false if the connection
    /// has lost its slot.
    mutating func setPace(_ pace: PaceLevel, of ticket: Ticket) -> Bool {
        guard holds(ticket) else { return false }
        setPace(pace, ticket.slot)
        slots[ticket.slot]?.opened = nil
        return true
    }

    enum ServiceDecision {
        /// The client may be served. If it took the slot of another connection (`instead`), the caller has to close
        /// that connection.
        case served(instead: Connection?)
        case refused
    }

    /// Decides whether a stranger is served. A connection on trial needs one of the strangers' slots: a free one, or
    /// that of an idle or slow connection.
    mutating func serveStranger(_ ticket: Ticket) -> ServiceDecision {
        guard holds(ticket), let slot = slots[ticket.slot] else { return .refused }
        guard slot.kind == .trial else { return .served(instead: nil) }
        var instead: Connection?
        if !hasStrangerSlot {
            guard let first = queues[Class.stranger.rawValue].first else { return .refused }
            instead = vacate(first)
        }
        move(ticket.slot, to: slot.origin, .stranger)
        return .served(instead: instead)
    }

    /// Removes and returns a slow connection of this prefix, if there is one.
    mutating func removeSlowConnection(of prefix: AddressRange) -> Connection? {
        origins[.prefix(prefix)]?.queues.slowest.map { vacate($0) }
    }

    mutating func removeSlowStranger() -> Connection? { queues[Class.stranger.rawValue].slowest.map { vacate($0) } }

    /// Counts the connection as a member's, because the member has signed a request on it. If the member has reached
    /// its connection limit, the connection still counts as a stranger's.
    mutating func recognise(_ ticket: Ticket, as member: NodeID) {
        guard holds(ticket), let slot = slots[ticket.slot], slot.kind != .member else { return }
        guard origins[.member(member)]?.count ?? 0 < limits.perMember else { return }
        move(ticket.slot, to: .member(member), .member)
    }

    // MARK: -

    private func holds(_ ticket: Ticket) -> Bool { slots[ticket.slot]?.turn == ticket.turn }
    private func count(_ kind: Class) -> Int { counts[kind.rawValue] }
    private func longestIdle(_ kind: Class) -> Int? { queues[kind.rawValue][.idle].longest }

    private mutating func occupy(_ connection: Connection, _ origin: Origin, _ kind: Class) -> Ticket {
        turns += 1
        let slot = Slot(connection: connection, turn: turns, origin: origin, kind: kind, pace: .brisk)
        let index = free.popLast() ?? slots.count
        if index < slots.count { slots[index] = slot } else { slots.append(slot) }
        count(1, kind, origin)
        setPace(.idle, index)
        return Ticket(slot: index, turn: turns)
    }

    private mutating func vacate(_ index: Int) -> Connection {
        guard let slot = slots[index] else { preconditionFailure("only an occupied slot is vacated") }
        setPace(.brisk, index)
        count(-1, slot.kind, slot.origin)
        slots[index] = nil
        free.append(index)
        return slot.connection
    }

    private mutating func move(_ index: Int, to origin: Origin, _ kind: Class) {
        guard let slot = slots[index] else { return }
        setPace(.brisk, index)
        count(-1, slot.kind, slot.origin)
        slots[index]?.origin = origin
        slots[index]?.kind = kind
        count(1, kind, origin)
        setPace(slot.pace, index)
    }

    private mutating func count(_ change: Int, _ kind: Class, _ origin: Origin) {
        counts[kind.rawValue] += change
        origins[origin, default: OriginConnections()].count += change
        if origins[origin]?.count == 0 { origins[origin] = nil }
    }

    private mutating func setPace(_ pace: PaceLevel, _ index: Int) {
        guard let (before, kind, origin) = slots[index].map({ ($0.pace, $0.kind.rawValue, $0.origin) }), before != pace
        else { return }
        slots[index]?.pace = pace
        if before != .brisk { chainByKind.remove(index, from: &queues[kind][before]) }
        if pace != .brisk { chainByKind.append(index, to: &queues[kind][pace]) }
        // Only the connections of a prefix displace each other.
        guard case .prefix = origin else { return }
        if before != .brisk {
            chainByOrigin.remove(index, from: &origins[origin, default: OriginConnections()].queues[before])
        }
        if pace != .brisk {
            chainByOrigin.append(index, to: &origins[origin, default: OriginConnections()].queues[pace])
        }
    }
}
