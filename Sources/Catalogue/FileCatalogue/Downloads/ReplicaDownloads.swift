internal import OrderedCollections
internal import Primitives

/// The files that this node agreed to hold and does not have completely yet.
struct ReplicaDownloads: Sendable {
    /// Records that no holder sent a valid manifest of an offered file.
    private struct MissingManifest: Sendable {
        /// How many times in a row no holder sent the manifest.
        var times: Int
        /// Until when the posting is declined.
        var until: Instant
    }

    private let limits: FileCatalogue.Limits
    private var table: [FileID: ReplicaDownload] = [:]
    /// The bytes still to be fetched for all of them.
    private var missing = ByteCount.zero
    /// The files in the order they were accepted.
    private(set) var order: [FileID] = []
    private var fetches: [PieceFetchID: FileID] = [:]
    /// Postings for which no holder sent a valid manifest. The one that failed longest ago comes first.
    private var missingManifests: OrderedDictionary<PostingKey, MissingManifest> = [:]
    /// Files that were given up, and whose bytes have yet to be deleted. A new download of such a file waits for the
    /// deletion.
    var discarding: Set<FileID> = []
    /// The members that were to share the work on an earlier file, and have not begun any copy since. A stream's next segment does
    /// not wait for them. It has at most one entry for each member.
    var absentPeers: Set<NodeID> = []

    init(limits: FileCatalogue.Limits) {
        self.limits = limits
    }

    var isFull: Bool { table.count >= limits.downloads }

    /// The download of a file, to be read or changed in place.
    subscript(file: FileID) -> ReplicaDownload? {
        get { table[file] }
        _modify {
            var download = table.removeValue(forKey: file)
            missing -= download?.missing ?? .zero
            yield &download
            missing += download?.missing ?? .zero
            if let download { table[file] = download }
        }
    }

    mutating func begin(_ download: ReplicaDownload, of file: FileID) {
        self[file] = download
        order.append(file)
    }

    mutating func end(_ file: FileID) {
        guard self[file].take() != nil else { return }
        order.removeAll { $0 == file }
    }

    /// The bytes still to be fetched for all accepted files other than `file`.
    func promised(beside file: FileID? = nil) -> ByteCount {
        missing - (file.flatMap { table[$0]?.missing } ?? .zero)
    }

    // MARK: Fetches

    var areFetchesFull: Bool { fetches.count >= limits.fetches }

    func file(of fetch: PieceFetchID) -> FileID? { fetches[fetch] }

    mutating func begin(_ fetch: PieceFetchID, of file: FileID) { fetches[fetch] = file }

    mutating func end(_ fetch: PieceFetchID) -> FileID? { fetches.removeValue(forKey: fetch) }

    // MARK: Missing manifests

    /// Whether this posting is declined for now, because no holder sent its manifest.
    func isManifestMissing(_ posting: PostingKey, at now: Instant) -> Bool {
        missingManifests[posting].map { now < $0.until } ?? false
    }

    /// How often in a row no holder sent the manifest of this posting.
    func manifestFailures(of posting: PostingKey) -> Int { missingManifests[posting]?.times ?? 0 }

    /// Notes that no holder sent the manifest of this posting. The posting is declined until `end`.
    mutating func noteMissingManifest(_ posting: PostingKey, until end: Instant) {
        let times = missingManifests.removeValue(forKey: posting)?.times ?? 0
        missingManifests[posting] = MissingManifest(times: times + 1, until: end)
        if missingManifests.count > limits.missingManifests { missingManifests.removeFirst() }
    }

    mutating func manifestFound(_ posting: PostingKey) { missingManifests[posting] = nil }
}

/// A file that this node agreed to hold and does not have completely yet.
struct ReplicaDownload: Sendable {
    enum Stage: Sendable {
        /// Asking the holders in turn for the manifest.
        case awaitingManifest
        /// Disk space is being reserved.
        case preparing
        case fetching
        /// The whole file is being checked.
        case completing
    }

    var stage: Stage
    var manifestSearch: ManifestSearch
    var swarm: SwarmDownload
    let began: Instant
    /// The publishers under whose postings this node was offered the file.
    var publishers: [NodeID]
    /// When `continueDownload` is called next. `nil` if no call is scheduled.
    var nextCheckAt: Instant?
    /// When newly verified pieces are made durable.
    var saveAt: Instant?
    /// The number of pieces that are durable.
    var saved = 0
    /// After this node failed to write a piece, it fetches no more pieces before this time.
    var restsUntil: Instant
    /// Whether the missing pieces could be fetched at the last check.
    var isGrowing = false
    var searches = 0
    var searchAt: Instant

    /// - Parameter holders: the members that the offer named as holders of the complete file.
    init(stage: Stage, publishers: [NodeID] = [], holders: [NodeID] = [], swarm: SwarmDownload, at now: Instant) {
        self.stage = stage
        self.publishers = publishers
        manifestSearch = ManifestSearch(holders, at: now)
        self.swarm = swarm
        began = now
        restsUntil = now
        searchAt = now
    }

    fileprivate var missing: ByteCount {
        min(swarm.geometry.pieceSize * Int64(swarm.have.count - swarm.have.setCount), swarm.geometry.length)
    }

    /// Whether the manifest has been missing for some time. Nothing can be fetched without it, so there is no use in
    /// asking peers which pieces they have.
    func isManifestLate(at now: Instant) -> Bool {
        if case .awaitingManifest = stage { now >= began + FileCatalogue.Constants.manifestHedge } else { false }
    }
}

/// Asks the holders of a file in turn for its manifest, which contains the hashes of its pieces.
struct ManifestSearch: Sendable {
    enum Step: Sendable {
        case ask(NodeID)
        /// Nothing to do until this time, or until an answer arrives.
        case wait(until: Instant?)
        case giveUp
    }

    var holders: [NodeID]
    private var asked = 0
    private var underWay = 0
    private let began: Instant
    /// The earliest time for the next question.
    private var askAt: Instant
    /// The earliest time for asking another holder while one has not answered yet.
    private var hedgeAt: Instant

    init(_ holders: [NodeID], at now: Instant) {
        self.holders = holders
        began = now
        askAt = now
        hedgeAt = now
    }

    /// - Parameter limit: the maximum number of questions that may await an answer at once.
    mutating func next(at now: Instant, limit: Int, isAlive: (NodeID) -> Bool) -> Step {
        guard askAt <= now else { return .wait(until: askAt) }
        if underWay > 0 {
            guard underWay < limit else { return .wait(until: nil) }
            guard hedgeAt <= now else { return .wait(until: hedgeAt) }
        }
        let (alive, end) = (holders.filter(isAlive), began + FileCatalogue.Constants.manifestPatience)
        guard !holders.isEmpty, now < end else { return .giveUp }
        // A holder that was named a moment ago may count as dead only until its next datagram arrives.
        guard !alive.isEmpty else { return .wait(until: end) }
        defer { asked += 1 }
        return .ask(alive[asked % alive.count])
    }

    /// Notes that a holder is being asked. Returns when the next holder may be asked too.
    mutating func begin(at now: Instant) -> Instant {
        underWay += 1
        hedgeAt = now + FileCatalogue.Constants.manifestHedge
        return hedgeAt
    }

    /// Notes that a holder answered or failed to answer. Returns whether answers from other holders are still expected.
    mutating func answered() -> Bool {
        underWay = max(0, underWay - 1)
        return underWay > 0
    }

    /// The number of questions since every holder was asked once; `nil` until then. The first question to each holder
    /// is sent without a pause.
    var repetitions: Int? { asked < holders.count ? nil : asked - holders.count }

    mutating func rest(until moment: Instant) { askAt = moment }
}
