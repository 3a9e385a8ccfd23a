public import Primitives

/// What this node has seen lately of the readers that go between it and one member.
public struct ReaderNews: Equatable, Sendable {
    public enum Event: Sendable {
        /// A reader is sent to the member.
        case sent
        /// One has asked here again.
        case cameBack
        /// One who has come back has then followed a redirect and finished a download, and so is no crawler.
        case witnessed(network: UInt64)
        /// A reader has come from the member.
        case arrived
        case ended(isComplete: Bool)
    }

    public let member: ShortID
    public private(set) var sent = 0
    public private(set) var cameBack = 0
    /// The networks of such readers.
    public private(set) var witnesses: [UInt64] = []
    public private(set) var received = ReaderCounts()

    /// So many witnesses prove that readers fail at a holder.
    public static let enoughWitnesses = 3

    public init(of member: ShortID) { self.member = member }

    public mutating func note(_ event: Event) {
        switch event {
        case .sent: sent += 1
        case .cameBack: cameBack += 1
        case .witnessed(let network):
            if witnesses.count < Self.enoughWitnesses, !witnesses.contains(network) { witnesses.append(network) }
        case .arrived: received.arrived += 1
        case .ended(isComplete: true): received.finished += 1
        case .ended(isComplete: false): received.broken += 1
        }
    }
}

/// What becomes of the readers whom this node sends to a holder.
public enum HolderStanding: Comparable, Sendable {
    /// All have arrived.
    case complete
    /// Some have not, as is usual.
    case sound
    /// Hardly any have finished lately. That may be due to them, so the holder still gets readers.
    case suspected
    /// It is proven that downloads fail there.
    case failing
}

extension Router {
    /// The most members with news between two calls of `takeLineDemand`. News of further ones is dropped.
    private static let newsLimit = 64

    public mutating func note(_ event: ReaderNews.Event, with member: ShortID) {
        let index = readerNews.firstIndex { $0.member == member } ?? readerNews.count
        guard index < Self.newsLimit else { return }
        if index == readerNews.count { readerNews.append(ReaderNews(of: member)) }
        readerNews[index].note(event)
    }

    /// For this node, and for the others that have answered at their URLs.
    public var gaps: [NodeID: [ReaderGap]] {
        nodes.compactMapValues {
            $0.node.id == own || $0.isReachable && !supporters.mirrors.contains($0.node.id) ? $0.entrances.gaps : nil
        }
    }
}
