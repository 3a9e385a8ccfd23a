public import Primitives
public import Routing

/// All mirrors that a node uses: which of them check a file when it is read, and which are offered to the router.
///
/// For each reader, the caller calls `note`, lets the reader wait while `isWorthWaiting`, and gives the offers to the router. If that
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

        fileprivate func isMeant(for read: Read) -> Bool {
            !isPaused && (only.isEmpty ? !except.contains(read.country) : only.contains(read.country))
        }

        fileprivate func miss(of read: Read, in state: MirrorCopies.State) -> MirrorMiss? {
            if holder.mirror?.silence != nil { return .silent }
            if read.isSecure, !hasHTTPS { return .https }
            if read.family == .v6, holder.mirror?.families.contains(.v6) == false { return .ipv6 }
            switch state {
            case .faulty(.missing), .faulty(.page): return .lacking
            case .faulty(.different): return .different
            case .right(let version) where read.isBrowser && !version.suitsBrowsers: return .browser
            case .right, .checking, .unchecked: return holder.isSlow(for: read.length) ? .slow : nil
            case .faulty: return nil
            }
        }

        fileprivate func offer(of copy: Finding, for read: Read, at now: Instant) -> Offer? {
            let isLate = holder.isLate(at: now)
            guard holder.report != nil, isMeant(for: read), !isLate || read.isScarce && !read.isForList,
                hasHTTPS || !read.isSecure, takesReferrers || !read.hasReferrer,
                !read.isForList || !isReserve && holder.mirror?.amount.limit == nil,
                holder.mirror?.amount.suffices(for: read.reader, ofFileWith: read.length) == true
            else { return nil }
            if read.isBrowser, case .right(let version) = copy.state, !version.suitsBrowsers { return nil }
            return Offer(
                id: holder.id, copy: copy.copy, state: copy.state,
                isReserve: isReserve || isLate || holder.mirror?.slowness != nil, index: copy.index,
                zone: copy.zone)
        }
    }

    /// What is known of the file of a `Read` at the mirror with this position.
    fileprivate struct Finding {
        let index: Int
        let zone: Int
        let copy: MirrorCopy
        let state: MirrorCopies.State
        var miss: MirrorMiss?
        var offer: Offer?
    }

    /// Positions in `all` with their `Offer.zone`, the nearest first.
    private typealias Ranking = [(index: Int, zone: Int)]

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
        /// Whether any version of the file will do. If so, and this node could step in, the mirrors beyond a few good ones are left out.
        public var takesAny = false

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
        fileprivate let index: Int
        /// The distance from the reader, in steps within which mirrors count as equally near.
        fileprivate let zone: Int

        public var version: MirrorVersion? { if case .right(let version) = state { version } else { nil } }
        /// Nil unless the mirror has the file, or is being checked.
        public var forRouter: RoutingMirror? {
            switch state {
            case .right: RoutingMirror(id, isChecked: true, isReserve: isReserve)
            case .checking: RoutingMirror(id, isChecked: false, isReserve: isReserve)
            case .unchecked, .faulty: nil
            }
        }
    }

    private static let zoneKilometres = 1500.0
    /// That of a mirror whose place is unknown.
    private static let unknownZone = 6
    /// A reader who takes any version is offered so many good mirrors, and all that are as near.
    private static let choices = 3
    private static let rankingLimit = 1024

    public var all: [Entry] = []
    /// By the reader's place, while the mirrors have `rankedPlaces`.
    private var rankings: [Place?: Ranking] = [:]
    private var rankedPlaces: [Place?] = []

    public init() {}

    public subscript(id: NodeID) -> OutsideHolder? { index(of: id).map { all[$0].holder } }

    @discardableResult
    public mutating func change<Value>(_ id: NodeID, _ body: (inout OutsideHolder) -> Value) -> Value? {
        index(of: id).map { body(&all[$0].holder) }
    }

    /// A check costs a mirror as much as a reader does, so each download has one further mirror checked, the nearest first. If that
    /// lacks the file, another call with a size of zero tries the next.
    /// - Returns: the `offers` from now on, and whether a mirror has a new request.
    @discardableResult
    public mutating func note(_ read: Read, at now: Instant) -> (offers: [Offer], hasRequest: Bool) {
        if !hasRankedPlaces || rankings.count >= Self.rankingLimit {
            (rankings, rankedPlaces) = ([:], all.map { $0.holder.mirror?.place })
        }
        if rankings[read.place] == nil { rankings[read.place] = ranking(from: read.place) }
        let findings = findings(for: read, at: now)
        for place in findings.indices where read.size > .zero && !read.isForList {
            guard let miss = findings[place].miss else { continue }
            let (index, copy) = (findings[place].index, findings[place].copy)
            all[index].holder.mirror?.missed[miss, default: 0] += 1
            if miss == .lacking { all[index].holder.mirror?.copies.noteMiss(of: copy) }
            if miss == .browser { all[index].holder.mirror?.copies.noteBrowser(keptFrom: copy, at: now) }
        }
        let offers = findings.compactMap(\.offer)
        var (holders, hasRequest) = (Int64(offers.count { $0.forRouter != nil && !$0.isReserve }), false)
        // Each file begins at another mirror.
        let ranks = offers.map {
            ($0.isReserve ? 1 : 0, $0.zone, SeededGenerator.mix($0.id.short.word ^ read.file.bytes.words.0))
        }
        for place in ranks.indices.sorted(by: { ranks[$0] < ranks[$1] }) {
            let (index, copy) = (offers[place].index, offers[place].copy)
            if offers[place].isReserve, holders > 0 || !read.isScarce && read.remaining - read.length > read.share / 2 {
                continue
            }
            let least =
                read.length * (read.isForList ? holders / 4 : holders)
                + (read.isScarce ? ByteCount(1) : read.length / 4)
            let isAffordable = all[index].holder.mirror?.amount.remaining ?? .zero >= read.length * 2
            all[index].holder.mirror?.read = copy
            guard
                all[index].holder.mirror?.copies.read(copy, as: read, least: isAffordable ? least : .max, at: now)
                    == true
            else { continue }
            hasRequest = true
            if offers[place].state == .unchecked { holders += 1 }
        }
        return (hasRequest ? self.offers(for: read, at: now) : offers, hasRequest)
    }

    /// The mirrors of the file that answer, with what is known of their copies.
    public func offers(for read: Read, at now: Instant) -> [Offer] {
        findings(for: read, at: now).compactMap(\.offer)
    }

    /// All mirrors of the file, whether or not they get readers.
    public func states(for read: Read) -> [(id: NodeID, copy: MirrorCopy, state: MirrorCopies.State)] {
        findings(for: read, at: .zero).map { (all[$0.index].holder.id, $0.copy, $0.state) }
    }

    private func index(of id: NodeID) -> Int? {
        let all = all.span
        return all.indices.first { all[$0].holder.id == id }
    }

    private var hasRankedPlaces: Bool {
        let all = all.span
        return all.count == rankedPlaces.count
            && all.indices.allSatisfy { all[$0].holder.mirror?.place == rankedPlaces[$0] }
    }

    private func ranking(from place: Place?) -> Ranking {
        all.indices.map { index in
            let kilometres = place.flatMap { all[index].holder.mirror?.place?.distance(to: $0) }
            return (index, kilometres.map { Int($0 / Self.zoneKilometres) } ?? Self.unknownZone)
        }.sorted { ($0.zone, $0.index) < ($1.zone, $1.index) }
    }

    private func findings(for read: Read, at now: Instant) -> [Finding] {
        let ranking = (hasRankedPlaces ? rankings[read.place] : nil) ?? ranking(from: read.place)
        let all = all.span
        // Most mirrors have the same folder.
        var (folder, copy, findings, good) = ("", MirrorCopy?.none, [Finding](), 0)
        for (index, zone) in ranking where all[index].publisher == read.publisher {
            if read.takesAny, !read.isScarce, good >= Self.choices, zone != findings.last?.zone { break }
            if all[index].folder != folder {
                folder = all[index].folder
                let rest = String(decoding: read.path.utf8.dropFirst(folder.utf8.count), as: UTF8.self)
                copy = read.path.utf8.starts(with: folder.utf8) ? MirrorCopy(read.file, of: read.length, at: rest) : nil
            }
            guard let copy else { continue }
            let state = all[index].holder.mirror?.copies.state(of: copy) ?? .unchecked
            var finding = Finding(index: index, zone: zone, copy: copy, state: state)
            finding.miss = all[index].isMeant(for: read) ? all[index].miss(of: read, in: state) : nil
            finding.offer = all[index].offer(of: finding, for: read, at: now)
            if finding.miss == nil, let offer = finding.offer?.forRouter, offer.isChecked, !offer.isReserve {
                good += 1
            }
            findings.append(finding)
        }
        return findings
    }

    /// - Parameter offers: those of this moment, if the caller has them.
    public func isWorthWaiting(_ read: Read, among offers: [Offer]? = nil, at now: Instant) -> Bool {
        let known = offers ?? self.offers(for: read, at: now)
        guard known.contains(where: { $0.forRouter?.isChecked == false }) else { return false }
        let offers = known.filter { !$0.isReserve || read.isScarce }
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
