public import Primitives

/// The versions of an index that a member or a store keeps, and the rule by which it takes another one.
///
/// With only one version, its bytes are those of that pointer, as version 0.4.0 has stored it.
public struct KeptVersions: WireCodable, Equatable, Sendable {
    /// A version that a descendant has replaced.
    public struct Earlier: WireCodable, Equatable, Sendable {
        /// By which the descendant differs. The raw value says how much more the version is worth keeping.
        enum Cause: UInt16 { case housekeeping = 1, change = 200, takeover = 40_000 }

        public let pointer: IndexPointer
        let replacedAt: WallTime
        let cause: Cause

        init(_ pointer: IndexPointer, replacedAt: WallTime, by cause: Cause) {
            (self.pointer, self.replacedAt, self.cause) = (pointer, replacedAt, cause)
        }

        public func encode(into writer: inout WireWriter) {
            writer.write(pointer)
            writer.write(replacedAt)
            writer.write(cause.rawValue)
        }

        public init(from reader: inout WireReader) throws(WireError) {
            (pointer, replacedAt) = try (reader.value(), reader.wallTime())
            guard let cause = Cause(rawValue: try reader.uint16()) else { throw .malformed("an unknown cause") }
            self.cause = cause
        }
    }

    /// How long a version stays after it has been replaced.
    public static let memory = Duration.seconds(30 * 86_400)
    /// Beyond this many, earlier versions are thinned out.
    public static let earlierLimit = 24
    /// What is gone takes no room: earlier versions may add so much, and a quarter, to the size of the latest ones. Those that a
    /// takeover has replaced stay at any size.
    static let surplus = ByteCount.megabytes(4)
    /// Further sides of a fork are refused.
    static let forkLimit = 4

    public private(set) var current: IndexPointer
    /// The other sides of a fork. None descends from another one, or from the current version.
    public private(set) var forks: [IndexPointer] = []
    /// In the order in which they were replaced.
    public private(set) var earlier: [Earlier] = []

    public init(_ current: IndexPointer) { self.current = current }

    /// Those without a descendant, beginning with the current one.
    public var heads: [IndexPointer] { [current] + forks }
    public var all: [IndexPointer] { heads + earlier.reversed().map(\.pointer) }

    /// What is kept after an offer; nil if the offered version adds nothing, or is refused.
    public func adding(_ offered: IndexPointer, at now: WallTime) -> KeptVersions? {
        let lineage = offered.lineage
        let isOutdated = heads.contains {
            $0.lineage.isAhead(of: lineage) || $0.lineage.descends(from: lineage) && $0.time >= offered.time
        }
        guard !isOutdated else { return nil }
        guard offered.key.kind == .vault else { return KeptVersions(offered) }
        var next = self
        next.forks.removeAll { lineage.descends(from: $0.lineage) }
        if lineage.descends(from: current.lineage) { next.current = offered } else { next.forks.append(offered) }
        guard next.forks.count <= Self.forkLimit else { return nil }
        for old in heads where lineage.descends(from: old.lineage) && old.root != offered.root {
            let cause: Earlier.Cause =
                old.lineage.term < lineage.term ? .takeover : old.lineage.head == lineage.head ? .housekeeping : .change
            next.earlier.append(Earlier(old, replacedAt: now, by: cause))
        }
        let room = next.room
        next.earlier.removeAll { now - $0.replacedAt > Self.memory || $0.pointer.size > room && $0.cause != .takeover }
        while next.earlier.count > Self.earlierLimit { next.dropOneEarlier(at: now) }
        return next
    }

    /// A pointer can state any size.
    private var room: ByteCount { heads.reduce(Self.surplus) { $0 + min($1.size, .max / 16).percent(125) } }

    /// Returns whether it has dropped one.
    /// - Parameter size: of the blocks of all versions.
    public mutating func dropEarlier(ifTaking size: ByteCount, at now: WallTime) -> Bool {
        guard size > room, !earlier.isEmpty, !earlier.contains(where: { $0.cause == .takeover }) else { return false }
        dropOneEarlier(at: now)
        return true
    }

    /// Drops the version that stands for the shortest time, measured by its age. So many recent versions stay, and a few old
    /// ones; and a burst of mistakes does not push out the state before it.
    public mutating func dropOneEarlier(at now: WallTime) {
        func worth(_ index: Int) -> Double {
            let version = earlier[index]
            let before = earlier[..<index].last { $0.cause.rawValue >= version.cause.rawValue }
            let lasted = before.map { max(version.replacedAt - $0.replacedAt, .seconds(1)) } ?? Self.memory
            return Double(version.cause.rawValue) * (lasted / max(now - version.replacedAt, .seconds(60)))
        }
        guard let least = earlier.indices.min(by: { worth($0) < worth($1) }) else { return }
        earlier.remove(at: least)
    }

    /// Whether one of them descends from the lineage.
    public func include(_ lineage: Lineage) -> Bool { heads.contains { $0.lineage.descends(from: lineage) } }

    /// Whether a version has replaced them all for longer than `memory`. A term tells the time of the last takeover.
    public func areOutlived(by lineage: Lineage, at now: WallTime) -> Bool {
        let end = now + (.zero - Self.memory)
        return lineage.term < end.milliseconds / 1000
            && heads.allSatisfy { $0.time < end && lineage.descends(from: $0.lineage) }
    }

    public var withoutEarlier: KeptVersions {
        var heads = self
        heads.earlier = []
        return heads
    }

    /// It has to be the end of a message.
    public func encode(into writer: inout WireWriter) {
        writer.write(current)
        guard !forks.isEmpty || !earlier.isEmpty else { return }
        writer.write(shortList: forks)
        writer.write(shortList: earlier)
    }

    public init(from reader: inout WireReader) throws(WireError) {
        current = try reader.value()
        guard reader.remaining > 0 else { return }
        forks = try reader.shortList(limit: Self.forkLimit, what: "sides of a fork")
        earlier = try reader.shortList(limit: Self.earlierLimit, what: "earlier versions")
        guard !forks.isEmpty || !earlier.isEmpty else { throw .malformed("an empty list of versions") }
    }
}

extension IndexPointer {
    /// What a holder can tell from the pointer. It is empty for a vault of version 0.4.0, and for names: see `LineageEntry`.
    public var lineage: Lineage {
        (key.kind == .vault ? try? Lineage(wireBytes: Array(note.dropFirst(VaultNote.sealedSize))) : nil) ?? Lineage()
    }
}
