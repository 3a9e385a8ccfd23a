public import Primitives
public import Routing

/// All mirrors that a node uses: which of them check a file when it is read, and which are offered to the router.
///
/// For each reader, the caller calls `note`, lets the reader wait while `isWorthWaiting`, and gives the `offers` to the router. If that
/// chooses a mirror, `OutsideHolder.confirm` and `admit` follow.
public struct Mirrors: Sendable {
    public struct Entry: Sendable {
        public let publisher: NodeID
        /// The beginning of the paths that it has, with a slash at its end.
        public let folder: String
        /// Whether it is kept for when the share runs low.
        public var isReserve: Bool
        public var (hasHTTPS, takesReferrers) = (true, true)
        /// The countries whose readers it gets, or else those whose readers it does not.
        public var (only, except) = (Set<String>(), Set<String>())
        public var isPaused = false
        public var holder: OutsideHolder

        public init(_ holder: OutsideHolder, of folder: String, by publisher: NodeID, isReserve: Bool) {
            (self.holder, self.folder, self.publisher, self.isReserve) = (holder, folder, publisher, isReserve)
        }

        fileprivate func copy(for read: Read) -> MirrorCopy? {
            guard publisher == read.publisher, read.path.utf8.starts(with: folder.utf8) else { return nil }
            let rest = String(decoding: read.path.utf8.dropFirst(folder.utf8.count), as: UTF8.self)
            return MirrorCopy(read.file, of: read.length, at: rest)
        }

        fileprivate func isMeant(for read: Read) -> Bool {
            !isPaused && (only.isEmpty ? !except.contains(read.country) : only.contains(read.country))
        }

        fileprivate func miss(of read: Read, for copy: MirrorCopy) -> MirrorMiss? {
            guard let mirror = holder.mirror else { return nil }
            if mirror.silence != nil { return .silent }
            if read.isSecure, !hasHTTPS { return .https }
            if read.family == .v6, !mirror.families.contains(.v6) { return .ipv6 }
            switch mirror.copies.state(of: copy) {
            case .faulty(.missing), .faulty(.page): return .lacking
            case .faulty(.different): return .different
            case .right(let version) where read.isBrowser && !version.suitsBrowsers: return .browser
            case .right, .checking, .unchecked: return holder.isSlow(for: read.length) ? .slow : nil
            case .faulty: return nil
            }
        }

        fileprivate func kilometres(to read: Read) -> Double? {
            read.place.flatMap { holder.mirror?.place?.distance(to: $0) }
        }
    }

    /// A request for a public file.
    public struct Read: Sendable {
        public let (file, length, publisher): (FileID, ByteCount, NodeID)
        /// It begins with the account or the source.
        public let path: String
        /// From which second on the path leads to this file.
        public var since: Int64 = 0
        /// A copy with an earlier date may be another version of the same length, which samples could miss.
        public var doubtedBefore: Int64 = 0
        /// Whether the reader uses HTTPS, and whether it will tell the mirror from which page it comes.
        public var (isSecure, hasReferrer) = (false, false)
        /// Whether the reader calls itself “Mozilla”.
        public var isBrowser = false
        public var (place, country, family) = (Place?.none, "", AddressFamilies.v4)
        /// The bytes that are wanted.
        public var size: ByteCount
        /// Stands for the reader's address; nil if many may share that.
        public var reader: UInt64?
        /// This node's share, and what it could still send of this file.
        public var (share, remaining) = (ByteCount.zero, ByteCount.zero)
        /// Whether the reader wants a list of holders. Its downloads cannot be counted.
        public var isForList = false

        public init(of file: RoutingFile, at path: String) {
            (self.file, length, publisher, self.path, size) = (file.id, file.length, file.publisher, path, file.length)
        }

        /// Whether a few readers would take all that this node has left.
        public var isScarce: Bool { remaining < length * 4 + .kibibytes(256) }
    }

    public struct Offer: Sendable {
        public let id: NodeID
        public let copy: MirrorCopy
        public let state: MirrorCopies.State
        /// Also true while it is slow to answer.
        public let isReserve: Bool
        /// The distance from the reader, in steps within which mirrors count as equally near.
        fileprivate let zone: Int

        public var version: MirrorVersion? { if case .right(let version) = state { version } else { nil } }
        /// Nil unless the mirror has the file, or is being checked.
        public var forRouter: RoutingMirror? {
            version != nil || state == .checking
                ? RoutingMirror(id, isChecked: version != nil, isReserve: isReserve) : nil
        }
    }

    private static let zoneKilometres = 1500.0
    /// That of a mirror whose place is unknown.
    private static let unknownZone = 6

    public var all: [Entry] = []

    public init() {}

    public subscript(id: NodeID) -> OutsideHolder? { all.first { $0.holder.id == id }?.holder }

    @discardableResult
    public mutating func change<Value>(_ id: NodeID, _ body: (inout OutsideHolder) -> Value) -> Value? {
        all.firstIndex { $0.holder.id == id }.map { body(&all[$0].holder) }
    }

    /// A check costs a mirror as much as a reader does, so each download has one further mirror checked, the nearest first. If that
    /// lacks the file, another call with a size of zero tries the next.
    public mutating func note(_ read: Read, at now: Instant) {
        for index in all.indices where read.size > .zero && !read.isForList && all[index].isMeant(for: read) {
            guard let copy = all[index].copy(for: read), let miss = all[index].miss(of: read, for: copy) else {
                continue
            }
            all[index].holder.mirror?.missed[miss, default: 0] += 1
            if miss == .lacking { all[index].holder.mirror?.copies.noteMiss(of: copy) }
        }
        let offers = offers(for: read, at: now)
        var holders = Int64(offers.count { $0.forRouter != nil && !$0.isReserve })
        // Each file begins at another mirror.
        func rank(_ offer: Offer) -> (Int, Int, UInt64) {
            (offer.isReserve ? 1 : 0, offer.zone, SeededGenerator.mix(offer.id.short.word ^ read.file.bytes.words.0))
        }
        for offer in offers.sorted(by: { rank($0) < rank($1) }) {
            if offer.isReserve, holders > 0 || !read.isScarce && read.remaining - read.length > read.share / 2 {
                continue
            }
            let least =
                read.length * (read.isForList ? holders / 4 : holders)
                + (read.isScarce ? ByteCount(1) : read.length / 4)
            change(offer.id) { holder in
                let isAffordable = holder.mirror?.amount.remaining ?? .zero >= read.length * 2
                holder.mirror?.copies.read(
                    offer.copy, as: read, least: isAffordable ? least : .max, at: now)
                holder.mirror?.read = offer.copy
                if offer.state == .unchecked, holder.mirror?.copies.state(of: offer.copy) == .checking { holders += 1 }
            }
        }
    }

    /// The mirrors of the file that answer, with what is known of their copies.
    public func offers(for read: Read, at now: Instant) -> [Offer] {
        all.compactMap { entry in
            guard let copy = entry.copy(for: read), let mirror = entry.holder.mirror, entry.holder.report != nil,
                entry.isMeant(for: read), case let isLate = entry.holder.isLate(at: now),
                !isLate || read.isScarce && !read.isForList,
                entry.hasHTTPS || !read.isSecure, entry.takesReferrers || !read.hasReferrer,
                !read.isForList || !entry.isReserve && mirror.amount.limit == nil,
                mirror.amount.remaining >= read.length,
                !mirror.amount.hasHadItsPart(read.reader, ofFileWith: read.length)
            else { return nil }
            let offer = Offer(
                id: entry.holder.id, copy: copy, state: mirror.copies.state(of: copy),
                isReserve: entry.isReserve || isLate || mirror.slowness != nil,
                zone: entry.kilometres(to: read).map { Int($0 / Self.zoneKilometres) } ?? Self.unknownZone)
            return read.isBrowser && offer.version?.suitsBrowsers == false ? nil : offer
        }
    }

    /// All mirrors of the file, whether or not they get readers.
    public func states(for read: Read) -> [(id: NodeID, copy: MirrorCopy, state: MirrorCopies.State)] {
        all.compactMap { entry in
            entry.copy(for: read).map { (entry.holder.id, $0, entry.holder.mirror?.copies.state(of: $0) ?? .unchecked) }
        }
    }

    public func isWorthWaiting(_ read: Read, at now: Instant) -> Bool {
        let offers = offers(for: read, at: now).filter { !$0.isReserve || read.isScarce }
        // A copy on the reader's own continent is worth the wait, even if a distant one is ready.
        let ready = offers.filter { $0.version != nil }.map(\.zone).min() ?? .max
        return offers.contains { offer in
            guard offer.state == .checking, read.isForList || offer.zone + 2 < ready,
                let began = self[offer.id]?.mirror?.copies.wishTime(of: offer.copy)
            else { return false }
            let least =
                self[offer.id]?.sample?.speed.map { Double(read.length.bytes) / $0.expected.bytesPerSecond } ?? 0
            return read.isScarce || max(now - began, .seconds(least)) < Self.timeout(for: read)
        }
    }

    /// How long a reader waits for a check that it, or one just before it, has caused.
    public static func timeout(for read: Read) -> Duration {
        read.isScarce && !read.isForList
            ? .seconds(15) : read.length > .megabytes(100) ? .milliseconds(200) : .seconds(2)
    }
}
