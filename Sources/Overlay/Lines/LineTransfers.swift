public import Primitives

/// The transfers of files that a node is sending, and the order in which they get a full line.
public struct LineTransfers: Sendable {
    public enum Purpose: Equatable, Sendable {
        case reader, copy, sample
    }

    public struct Transfer: Sendable {
        let file: FileID
        let purpose: Purpose
        /// Whether the file was posted here.
        let isOwn: Bool
        /// The bytes that have yet to be sent.
        fileprivate var rest: ByteCount
        /// The number of the interval in which it has last sent some, and how many.
        fileprivate var latest = (interval: 0, sent: 0.0)

        public init(of file: FileID, size: ByteCount, for purpose: Purpose, isOwn: Bool) {
            self.file = file
            self.purpose = purpose
            self.isOwn = isOwn
            rest = size
        }
    }

    public enum Rank: Int, Sendable {
        /// Sends as fast as it can, like the owner's other programs.
        case unlimited
        /// Yields to those, and goes before the last rank.
        case copy
        case yielding
    }

    private var own = LineLoad.idle
    private var lent = LineLoad.idle
    private var samples = 0
    /// Sums for the rest of a typical fast transfer: each is weighted by the square of what it has sent in this interval.
    private var recent = (interval: 0, weights: 0.0, rests: 0.0)
    /// The number of transfers to members, for each of this node's files that is being copied.
    private var copies: [FileID: Int] = [:]
    private var copyCount = 0

    /// Copies hold their own against one reader for each of their connections, up to this many.
    private static let copyConnections = 8

    public init() {}

    public var count: Int { own.downloads + lent.downloads + samples }
    /// Whether transfers of this node's own files are running.
    public var hasOwn: Bool { own.downloads > 0 }
    /// The most transfers that have another rank than `unlimited`.
    public var yielding: Int { lent.downloads + (areCopiesOutnumbered ? own.downloads - copyCount : 0) }

    private var areCopiesOutnumbered: Bool {
        copyCount > 0 && own.downloads - copyCount > min(copyCount, Self.copyConnections)
    }

    public func rank(of transfer: Transfer) -> Rank {
        switch transfer.purpose {
        case .sample: .unlimited
        case .copy: transfer.isOwn ? .unlimited : .copy
        // A crowd waits for the copies of its own file, which bring it more lines.
        case .reader: !transfer.isOwn || areCopiesOutnumbered && copies[transfer.file] != nil ? .yielding : .unlimited
        }
    }

    public mutating func begin(_ transfer: Transfer) { change(transfer, by: 1, transfer.rest) }

    public mutating func advance(_ transfer: inout Transfer, leaving rest: ByteCount) {
        change(transfer, by: 0, rest - transfer.rest)
        (transfer.latest, transfer.rest) = ((recent.interval, noteRecent(transfer, leaving: rest)), rest)
    }

    public mutating func end(_ transfer: Transfer) {
        change(transfer, by: -1, .zero - transfer.rest)
        if transfer.latest.interval == recent.interval {
            recent.rests -= transfer.latest.sent * transfer.latest.sent * Double(transfer.rest.bytes)
        }
    }

    /// Call this after each reading with `connections`.
    public mutating func beginInterval() { recent = (recent.interval + 1, 0, 0) }

    /// - Parameter connections: the connections that would take more than they get, and their bytes that wait in the
    ///   kernel. Paused players are not among them; responses that a web server is still passing on are. Nil if the node
    ///   cannot see the connections to its readers.
    public func reading(rate: BitRate, connections: LineLoad?) -> LineReading {
        let downloads = connections.map { max(0, $0.downloads - samples) } ?? own.downloads + lent.downloads
        guard downloads > 0 else { return LineReading(rate: rate, load: .idle, ownLoad: .idle) }
        let queued = connections?.backlog ?? .zero
        // Transfers that yield leave little in the kernel, so what has ended here and is still sent is the node's own.
        let ownCount = max(min(own.downloads, downloads), downloads - lent.downloads)
        // What paused players have yet to get is no part of the backlog.
        let (count, all) = (own.downloads + lent.downloads, own.backlog + lent.backlog)
        let typical = recent.weights > 0 ? max(0, recent.rests / recent.weights) : Double(all.bytes)
        let backlog = downloads >= count ? all : ByteCount(Int64(min(Double(all.bytes), typical * Double(downloads))))
        return LineReading(
            rate: rate, load: LineLoad(downloads: downloads, backlog: backlog + queued),
            ownLoad: ownCount > 0 ? LineLoad(downloads: ownCount, backlog: min(own.backlog, backlog) + queued) : .idle)
    }

    /// Returns what the transfer has sent in this interval.
    private mutating func noteRecent(_ transfer: Transfer, leaving rest: ByteCount) -> Double {
        let before = transfer.latest.interval == recent.interval ? transfer.latest.sent : 0
        let sent = before + Double((transfer.rest - rest).bytes)
        recent.weights += sent * sent - before * before
        recent.rests += sent * sent * Double(rest.bytes) - before * before * Double(transfer.rest.bytes)
        return sent
    }

    private mutating func change(_ transfer: Transfer, by count: Int, _ size: ByteCount) {
        guard transfer.purpose != .sample else { return samples += count }
        guard transfer.isOwn else {
            return lent = LineLoad(downloads: lent.downloads + count, backlog: lent.backlog + size)
        }
        own = LineLoad(downloads: own.downloads + count, backlog: own.backlog + size)
        guard transfer.purpose == .copy, count != 0 else { return }
        copyCount += count
        let running = copies[transfer.file, default: 0] + count
        copies[transfer.file] = running > 0 ? running : nil
    }
}
