public import Primitives

/// Another process that signs with this node's key, most likely started from a copy of its data directory.
public struct DuplicateIdentity: Equatable, Sendable {
    /// The URL on its card; nil if only statuses were received.
    public internal(set) var url: String?
    public internal(set) var heardAt: Instant
}

/// Detects another process that uses this node's key. Such a process signs statements that are newer than this node's
/// own.
///
/// One newer status proves nothing: a status is sent before it is on disk, so this node might have signed it before a
/// restart and forgotten it. This node answers with an even newer status. If a status with a still higher version then
/// arrives, another process has reacted. A third such status removes any doubt. A single newer card is enough, because
/// this node's own cards are on disk before they are sent.
struct DuplicateIdentityWatch: Equatable, Sendable {
    static let statusLimit = 3

    private(set) var twin: DuplicateIdentity?
    private var statuses = 0
    /// The highest version among the statuses that are newer than this node's own.
    private var newest: UInt64 = 0

    mutating func heard(_ card: ContactCard, at now: Instant) {
        twin = DuplicateIdentity(url: card.url, heardAt: now)
    }

    mutating func heard(_ status: ResourceStatus, at now: Instant) {
        guard status.version > newest else { return }
        newest = status.version
        statuses = min(statuses + 1, Self.statusLimit)
        if statuses == Self.statusLimit { twin = DuplicateIdentity(url: twin?.url, heardAt: now) }
    }
}
