public import Primitives

/// Decides which node serves a client. A decision uses only the data that the driver has published here, so it never
/// waits for other nodes. All event loops share the router, and one lock protects it.
public struct Router: Sendable {
    public let own: NodeID
    private var generator: SeededGenerator
    private(set) var nodes = NodeTable()
    /// The URLs of nodes in `nodes` besides those on their cards.
    private var urls: [NodeID: OtherURLs] = [:]
    /// Whether the URL on this node's card has one.
    private(set) var hasStandardPort = false
    private(set) var files = FileTable<RoutingFile>()
    /// The traits of the files that have changed lately.
    private var traits: Set<RoutingFile.SharedTraits> = []
    private static let traitsLimit = 4_096
    private var absences = FileTable<GoneReason>()
    private(set) var coordinateEstimator = ClientCoordinateEstimator()
    private var redirectRates = RedirectRates()
    private(set) var wayBackOffers = WayBackOffers()
    private var recent = RepeatedRequestFilter()
    private var retryAfter = RetryAfterEstimate()
    private(set) var invitations: InviteTree?
    private var copyQuotas = CopyQuotas()
    private(set) var withheld = WithheldAllowance()
    /// How many of `files` each publisher has posted.
    private(set) var postings: [NodeID: Int] = [:]
    /// The length of all files that are here. A member could claim any length for the others.
    public private(set) var offered = ByteCount.zero
    /// How many of this node's own files each holder has.
    private var ownFilesHeld: [NodeID: Int] = [:]
    /// How many of them vouch for others. A source may have more that nobody has read yet.
    private(set) var ownVouchingFiles = 0
    public var hasSources = false
    /// See `takeBorrowed`.
    var borrowed: [NodeID: BorrowedTraffic] = [:]
    /// See `takeLineDemand`.
    var recentDecisions = RecentDecisions()
    var readerNews: [ReaderNews] = []
    var supporters = Supporters()
    public private(set) var returns = HolderReturns()
    private let layout = PassedByAddress()

    /// If a node has the file, it serves responses below this size itself: a redirect would cost about as much as the
    /// response.
    public static let smallResponse = ByteCount.kibibytes(64)
    /// From this size on, a faster line can be worth a second redirect.
    static let largeResponse = ByteCount.mebibytes(1)
    /// The most redirects for one request of a client.
    public static let mostRedirects = 2
    /// Holders within this distance of each other count as being in one place. A round trip between them takes a third
    /// of a millisecond, and predicted round trips are less precise than that.
    public static let onePlaceKilometres = 20.0

    private struct OtherURLs: Equatable {
        var secure: String?
        var further: [String] = []
        var silentFamily: AddressFamilies = []
    }

    public init(own: NodeID, generator: SeededGenerator) {
        self.own = own
        self.generator = generator
    }

    public mutating func apply(_ change: RoutingChange) {
        switch change {
        case .node(let node):
            let before = nodes[node.id]?.node
            guard node != before else { return }
            if let before { coordinateEstimator.remove(before) }
            coordinateEstimator.add(node)
            returns.note(node, after: before)
            nodes.set(NodeEntry(node, after: nodes[node.id]))
            if node.url != before?.url || node.families != before?.families { changeURLs(of: node.id) { _ in } }
        case .nodeGone(let id):
            urls[id] = nil
            returns.forget(id)
            supporters.set(nil, of: id)
            guard let before = nodes.remove(id) else { return }
            coordinateEstimator.remove(before.node)
        case .secureURL(let id, let url): changeURLs(of: id) { $0.secure = url }
        case .furtherURLs(let id, let further): changeURLs(of: id) { $0.further = further }
        case .silentFamily(let id, let family): changeURLs(of: id) { $0.silentFamily = family }
        case .supporter(let id, let files, let filling): supporters.set(files, filling: filling, of: id)
        case .mirror(let node):
            apply(.node(node))
            if supporters.mirrors.insert(node.id).inserted { supporters.set([], of: node.id) }
        case .file(let file):
            set(file, for: file.id)
            absences[file.id] = nil
        case .fileEnded(let id, let absence):
            set(nil, for: id)
            absences[id] = absence
        case .fileGone(let id):
            set(nil, for: id)
            absences[id] = nil
        case .invitations(let tree): invitations = tree
        case .withheld(let withheld): self.withheld = withheld
        }
    }

    private mutating func changeURLs(of id: NodeID, _ change: (inout OtherURLs) -> Void) {
        guard nodes[id] != nil || id == own else { return }
        var known = urls[id] ?? OtherURLs()
        change(&known)
        let others = [known.secure].compactMap(\.self) + known.further
        urls[id] = known == OtherURLs() ? nil : known
        guard let node = nodes[id]?.node, let position = nodes.position(of: id) else { return }
        let named = node.families.subtracting(known.silentFamily)
        let more = others.map { Entrance($0, named: named) }
        nodes.change(at: position) {
            $0.entrances =
                [Entrance(node.url, named: named)] + more.filter { !$0.isSecure } + more.filter(\.isSecure)
        }
        if id == own { hasStandardPort = nodes[own]?.entrances.first?.hasStandardPort == true }
    }

    private mutating func set(_ file: RoutingFile?, for id: FileID) {
        if let before = files[id] { count(before, -1) }
        guard var file else { return files[id] = nil }
        count(file, 1)
        if files.count > Self.traitsLimit {
            if traits.count >= Self.traitsLimit { traits = [] }
            file.shared = traits.insert(file.shared).memberAfterInsert
        }
        files[id] = file
    }

    private mutating func count(_ file: RoutingFile, _ change: Int) {
        func add(to count: inout Int?) { count = count == -change ? nil : (count ?? 0) + change }
        add(to: &postings[file.publisher])
        if file.publisher == own, file.vouchesForOthers { ownVouchingFiles += change }
        if file.own == .complete { offered += file.length * Int64(change) }
        for holder in file.holders where file.publisher == own && holder.id != own { add(to: &ownFilesHeld[holder.id]) }
    }

    /// The members and supporters that may serve this node's files, and whether each answers at its URL.
    public var holdersOfOwnFiles: [NodeID: Bool] {
        nodes.compactMapValues {
            ownFilesHeld[$0.node.id] != nil
                || supporters.contains($0.node.id) && !supporters.mirrors.contains($0.node.id) ? $0.isReachable : nil
        }
    }

    public var hasReachableSupporter: Bool {
        holdersOfOwnFiles.contains { $1 && supporters.contains($0) && !supporters.mirrors.contains($0) }
    }

    /// Permits this node to send `size` bytes of a file to a member that makes a copy. Returns nil if the member's
    /// branch has already received several copies of the file from this node.
    public mutating func grantCopy(
        of file: RoutingFile, size: ByteCount, to member: NodeID, at now: Instant
    ) -> CopyGrant? {
        let branch = supporters.contains(member) ? member : branch(of: member)
        return copyQuotas.take(size, of: file.id, length: file.length, for: branch, at: now)
    }

    /// Must be called if fewer bytes were sent than the grant permits.
    public mutating func settle(_ grant: CopyGrant, sent: ByteCount) { copyQuotas.settle(grant, sent: sent) }

    /// Whether not all readers who were sent to this holder have arrived.
    public func missesReaders(at node: NodeID) -> Bool { nodes[node]?.node.line.standing ?? .complete > .complete }

    public var ownSpeed: LineSpeed { nodes[own]?.node.line.speed ?? .unknown }

    public subscript(file: FileID) -> RoutingFile? { files[file] }

    /// Where readers reach a member; nil if it is unknown.
    public func url(of node: NodeID, isSecure: Bool) -> String? {
        nodes[node].map { $0.entrances.first { $0.isSecure || !isSecure }?.url ?? $0.node.url }
    }

    /// Why a file is no longer offered; nil if it is offered now, or never was.
    public func absence(of file: FileID) -> GoneReason? { absences[file] }

    /// Chooses the node that serves a client. If this is another node, the router subtracts the requested bytes from
    /// its estimate of that node's remaining allowance. The bytes stay subtracted until that node's next status, or for
    /// at most `NodeEntry.redirectLifetime`. Without this, the router would send too many clients to a holder whose
    /// status is late. If the chosen node has not answered lately, nothing is subtracted yet: the node is checked
    /// first, and a later decision redirects the client.
    public mutating func decide(_ query: RoutingQuery, at now: Instant) -> ClientRoute {
        guard let file = files[query.file] else { return ClientRoute(choice: absentChoice(for: query.file)) }
        var drawing = generator
        let route = route(query, of: file, at: now, drawing: &drawing)
        generator = drawing
        guard let holder = route.holder else { return route }
        if !route.isLastResort { retryAfter.ended(query.file) }
        if holder.id != own {
            if query.hasWaited || !route.needsCheck { countRedirect(query, of: file, to: holder, route, at: now) }
        } else if !query.isOnlyForRedirect, !route.callsWitness {
            // This node never sees the readers whom another one sends to other holders, and assumes that each gets as many.
            for rival in route.rivals { noteBorrowed(Self.size(of: query, in: file), of: file, from: rival) }
            countDownload(query, of: file, from: holder, route, at: now)
        }
        return route
    }

    private mutating func countRedirect(
        _ query: RoutingQuery, of file: RoutingFile, to holder: ClientRoute.Holder, _ route: ClientRoute,
        at now: Instant
    ) {
        let size = Self.size(of: query, in: file)
        redirectRates.count(size, to: holder.id, at: now)
        supporters.noteRedirect(of: size, of: file.id, to: holder.id)
        let request =
            query.network.map { recent.note(query.file, from: $0, at: now, for: NodeEntry.redirectLifetime) } ?? .first
        // If a request is not followed by a download, the holder's next report corrects that.
        if request == .first
            || request == .later && !query.isPlayer && nodes.entries[holder.position].node.line.reportedAt > .zero
        {
            countDownload(query, of: file, from: holder, route, at: now)
        }
        // A mirror reports no readers, is owed nothing, and has its amount counted exactly.
        guard !query.mirrors.contains(where: { $0.id == holder.id }) else { return }
        if route.isCounted { note(.sent, with: holder.id.short) }
        guard request == .first else { return }
        nodes.change(at: holder.position) { $0.debit(size, at: now) }
        if route.wayBack != nil { wayBackOffers.add(size, at: now) }
        // This node will not serve such a reader anyway, so it need keep nothing for it.
        if file.publisher == own, !route.isLastResort, !query.hasHadItsPart {
            noteBorrowed(size, of: file, from: holder.id)
        }
    }

    /// Adds a download to what is running on the holder's line.
    private mutating func countDownload(
        _ query: RoutingQuery, of file: RoutingFile, from holder: ClientRoute.Holder, _ route: ClientRoute,
        at now: Instant
    ) {
        let size = Self.size(of: query, in: file)
        guard size >= Self.smallResponse else { return }
        let (estimate, isRedirected) = (DownloadEstimate(query, size: size, length: file.length), holder.id != own)
        nodes.change(at: holder.position) {
            $0.line.add(estimate, isOwn: holder.id == file.publisher, isRedirected: isRedirected, at: now)
        }
        guard query.tried.isEmpty, !query.isCrawler else { return }
        recentDecisions.note(file.id, sentTo: holder.id, areLinesFull: route.areLinesFull, at: now)
    }

    /// How long until the client should ask again for a file that no holder can afford to send just now. Nil if no
    /// holder is expected to have enough allowance before the period ends.
    public mutating func untilServed(_ query: RoutingQuery, at now: Instant) -> Duration? {
        guard let file = files[query.file] else { return nil }
        return hasHolderWithAllowance(file, for: query) || canBeCopied(file, for: query, at: now)
            ? retryAfter.pause(of: query.file, at: now) : nil
    }

    /// Whether another holder has enough allowance left according to its own status. If so, that holder was excluded
    /// only because of the bytes that this router has subtracted for redirected clients, or because the client was
    /// redirected before.
    private func hasHolderWithAllowance(_ file: RoutingFile, for query: RoutingQuery) -> Bool {
        let cost = Self.size(of: query, in: file).withPackets
        return (file.holders + outsideHolders(of: file, for: query)).contains { holder in
            guard let entry = nodes[holder.id], holder.id != own else { return false }
            let mayKeep = mayHaveMore(entry.node, for: file, query) && !query.hasTried(holder.id)
            return entry.isReachable && (entry.node.remaining >= cost || mayKeep) && file.isPermitted(holder.id)
                && entry.entrances.contains(where: query.accepts)
        }
    }

    /// Whether the file can be copied to other members that can afford to serve it. The file's tracker (a node that
    /// keeps the list of its holders) asks other members to make such copies, which takes seconds.
    private mutating func canBeCopied(_ file: RoutingFile, for query: RoutingQuery, at now: Instant) -> Bool {
        if retryAfter.mostLeft.map({ now - $0.at >= RetryAfterEstimate.memory }) ?? true {
            let most = nodes.entries.reduce(ByteCount.zero) { $1.isReachable ? max($0, $1.node.remaining) : $0 }
            retryAfter.mostLeft = (most, now)
        }
        // A copy that serves fewer than two readers is hardly worth its cost.
        let least = file.length + file.length
        guard let most = retryAfter.mostLeft?.size, most >= least else { return false }
        let holders = Set(file.holders.map(\.id))
        guard file.publisher != own || !holders.isSubset(of: [own]) || file.length <= withheld.longestCopy else {
            return false
        }
        return nodes.entries.contains { entry in
            let id = entry.node.id
            return entry.isReachable && entry.node.remaining >= least && file.isPermitted(id)
                && (!supporters.contains(id) || file.publisher == own && supporters.mayGet(file.id, at: id))
                && (id == own ? file.own == .none : !holders.contains(id))
                && (id == own || entry.entrances.contains(where: query.accepts))
        }
    }

    /// Returns the same choice as `decide`, but subtracts no bytes from any node's allowance and has no other effect.
    public func preview(_ query: RoutingQuery, at now: Instant) -> ClientRoute {
        guard let file = files[query.file] else { return ClientRoute(choice: absentChoice(for: query.file)) }
        var generator = generator
        return route(query, of: file, at: now, drawing: &generator)
    }

    /// The choice of `preview`, with its reasons.
    public func explain(_ query: RoutingQuery, at now: Instant) -> Decision {
        guard let file = files[query.file] else {
            return Decision(choice: absentChoice(for: query.file), candidates: [], exclusions: [])
        }
        var generator = generator
        return select(query, of: file, at: now, drawing: &generator).decision
    }

    /// Returns the holders that many clients were sent to, with the bytes requested there since the last call. The
    /// caller should check whether they still answer.
    public mutating func takeBusy(at now: Instant) -> [RedirectTraffic] { redirectRates.take(at: now) }

    private func absentChoice(for file: FileID) -> Choice { absences[file].map { .gone($0) } ?? .unknown }

    private func route(
        _ query: RoutingQuery, of file: RoutingFile, at now: Instant, drawing generator: inout SeededGenerator
    ) -> ClientRoute {
        var route = select(query, of: file, at: now, drawing: &generator).route
        route.isShortageHidden =
            !query.isCrawler && isShortageHidden(of: file, for: query, isLastResort: route.isLastResort)
        return route
    }
}
