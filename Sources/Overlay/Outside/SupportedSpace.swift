public import Catalogue
public import Primitives
public import Routing

/// A supporter's disk as one publisher may use it. As at a member, a publisher may borrow space beyond its share, and gives it back when
/// one with less needs it.
public struct SupportedSpace: Sendable {
    private let free: ByteCount
    private let share: ByteCount
    private let own: DiskUse
    private let others: [ReplaceableCopy]
    private var spaces: [NodeID: DiskUse] = [:]

    /// - Parameters:
    ///   - own: what this publisher has here, and is sending.
    ///   - others: the complete copies of the other publishers that could send them again.
    public init(free: ByteCount, own: DiskUse, others: [ReplaceableCopy]) {
        (self.free, self.own, self.others) = (free, own, others)
        share = (free + own.size + others.size).percent(HoldingPolicy.publisherPercentDefault)
        for posting in others.map(\.posting) {
            spaces[posting.publisher, default: DiskUse()].files += 1
            spaces[posting.publisher, default: DiskUse()].size += posting.length
        }
    }

    /// A further file of up to this length fits.
    public var room: ByteCount {
        let entitled = min(free + borrowed(needed: nil).size, own.files == 0 ? .max : share - own.size)
        let even = ((spaces.values.map(\.size).max() ?? .zero) + free - own.size) / 2
        return max(.zero, free, entitled, min(even, free + borrowed(needed: own.size + even).size))
    }

    /// The copies that yield to a further file; nil if it does not fit.
    public func yielding(to length: ByteCount) -> [FileID]? {
        guard length > free else { return [] }
        let isEntitled = own.files == 0 || own.size + length <= share
        let copies = borrowed(needed: isEntitled ? nil : own.size + length).prefix(freeing: length - free)
        return copies.isEmpty ? nil : copies.map(\.posting.file)
    }

    private func borrowed(needed: ByteCount?) -> [ReplaceableCopy] {
        others.borrowed(of: spaces, beyond: share, needed: needed, borrower: \.publisher)
    }
}

extension [ReplaceableCopy] {
    fileprivate var size: ByteCount { reduce(.zero) { $0 + $1.posting.length } }
}

extension RoutingFile {
    /// A file as a supporter serves it.
    public init(supporting posting: Posting, _ own: OwnCopy = .complete) {
        self.init(
            id: posting.file, length: posting.length, name: posting.name, mediaType: posting.mediaType,
            publisher: posting.publisher, permittedServers: .network, holders: [], own: own,
            sha256: own == .complete ? posting.sha256 : nil, postedAt: posting.postedAt, expires: posting.expires)
    }
}
