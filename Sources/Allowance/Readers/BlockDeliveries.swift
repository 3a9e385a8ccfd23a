public import Primitives

/// Decides when the holders of a publisher's files are sent its `BlockList`.
public struct BlockDeliveries: Sendable {
    private struct Holder {
        /// When it has confirmed the present list.
        var confirmedAt: Instant?
        var isAwaited = false
        var backoff = Backoff(from: .seconds(5))
    }

    /// A holder forgets a list that is not repeated, since its publisher may have left, or gone back to a backup.
    public static let lifetime = Duration.seconds(35 * 86_400)
    private static let repetition = Duration.seconds(3 * 86_400)
    private static let longestPause = Duration.seconds(86_400)
    private static let atOnce = 16

    /// Nil if the publisher has never had one. Nothing is sent then.
    public private(set) var list: BlockList?
    private var holders: [NodeID: Holder] = [:]

    public init(_ list: BlockList?) { self.list = list }

    public var missingAt: [NodeID] { holders.filter { $0.value.confirmedAt == nil }.keys.sorted() }
    public var isAtRest: Bool { !holders.values.contains(where: \.isAwaited) }

    public mutating func replace(by new: BlockList) {
        (list, holders) = (new, holders.mapValues { Holder(isAwaited: $0.isAwaited) })
    }

    /// The holders to which `list` has to be sent now. Each gets one message at a time, so that none overtakes another.
    /// - Parameter present: all holders, and whether they are running.
    public mutating func takeDue(among present: [NodeID: Bool], at now: Instant) -> [NodeID] {
        guard let list else { return [] }
        holders = holders.filter { present[$0.key] != nil || $0.value.isAwaited }
        let room = Self.atOnce - holders.values.count(where: \.isAwaited)
        var due: [NodeID] = []
        for (id, isRunning) in present.sorted(by: { $0.key < $1.key }) {
            var holder = holders[id] ?? Holder()
            let isStale = holder.confirmedAt.map { !list.entries.isEmpty && now - $0 >= Self.repetition } ?? true
            if !isRunning {
                holder.backoff.reset()
            } else if isStale, !holder.isAwaited, holder.backoff.isOver(at: now), due.count < room {
                holder.isAwaited = true
                due.append(id)
            }
            holders[id] = holder
        }
        return due
    }

    public mutating func delivered(_ sent: BlockList, to id: NodeID, isAccepted: Bool, at now: Instant) {
        holders[id]?.isAwaited = false
        guard sent == list else { return }
        if isAccepted {
            holders[id] = Holder(confirmedAt: now)
        } else {
            holders[id]?.backoff.begin(upTo: Self.longestPause, at: now)
        }
    }
}
