internal import OrderedCollections
public import Primitives

/// The kinds of misbehaviour that a member can be caught at. Each is proven by the file's own hashes.
public enum Misbehaviour: Hashable, Sendable, CaseIterable {
    /// It sent a piece that does not belong to the file.
    case wrongPiece
    /// It posted a file with a false SHA-256.
    case falseDigest
    /// It posted a file with a false length.
    case falseLength
}

/// How often a member was caught at each kind of misbehaviour.
public struct MisbehaviourCounts: Equatable, Sendable {
    public var wrongPieces = 0
    public var falseDigests = 0
    public var falseLengths = 0
    /// When the member was last caught.
    public var last: WallTime

    public init(
        wrongPieces: Int = 0, falseDigests: Int = 0, falseLengths: Int = 0, last: WallTime = WallTime(milliseconds: 0)
    ) {
        self.wrongPieces = wrongPieces
        self.falseDigests = falseDigests
        self.falseLengths = falseLengths
        self.last = last
    }

    /// The sum over all kinds.
    public var total: Int { Misbehaviour.allCases.reduce(0) { $0 &+ self[$1] } }

    /// The time until which no readers are sent to the member; nil if it sent no wrong piece. The exclusion lasts a
    /// week for each wrong piece, and at most a year. It is not permanent, because the cause can be a failing disk or
    /// network link.
    public var excludedUntil: WallTime? {
        wrongPieces > 0 ? last + .seconds(7 * 86_400) * min(wrongPieces, 52) : nil
    }

    public subscript(misbehaviour: Misbehaviour) -> Int {
        get {
            switch misbehaviour {
            case .wrongPiece: wrongPieces
            case .falseDigest: falseDigests
            case .falseLength: falseLengths
            }
        }
        set {
            switch misbehaviour {
            case .wrongPiece: wrongPieces = newValue
            case .falseDigest: falseDigests = newValue
            case .falseLength: falseLengths = newValue
            }
        }
    }
}

/// Identifies a publisher's posting of a file. Each publisher's posting is judged separately.
struct PostingKey: Hashable, Sendable {
    let file: FileID
    let publisher: NodeID
}

extension PostingKey {
    init(_ posting: Posting) { self.init(file: posting.file, publisher: posting.publisher) }
}

/// The members that were caught misbehaving, and the postings that proved false. Only the members that sent wrong
/// pieces are remembered after a restart.
struct MisbehaviourLog: Sendable {
    private let limits: FileCatalogue.Limits
    /// The member caught last is at the end.
    private(set) var caught: OrderedDictionary<NodeID, MisbehaviourCounts> = [:]
    /// For each file and publisher, the highest sequence number of a posting that stated a false SHA-256. The oldest
    /// entry comes first.
    private var refused: OrderedDictionary<PostingKey, UInt64> = [:]

    init(_ stored: [NodeID: MisbehaviourCounts], limits: FileCatalogue.Limits) {
        self.limits = limits
        let byTime = stored.sorted { ($0.value.last, $0.key) < ($1.value.last, $1.key) }
        for (member, counts) in byTime.suffix(limits.caught) { caught[member] = counts }
    }

    /// Records that a member was caught. Returns how often that has happened.
    mutating func note(_ misbehaviour: Misbehaviour, by member: NodeID, at wall: WallTime?) -> MisbehaviourCounts {
        var counts = caught.removeValue(forKey: member) ?? MisbehaviourCounts()
        counts[misbehaviour] &+= 1
        counts.last = wall ?? counts.last
        caught[member] = counts
        return counts
    }

    /// The member to forget if too many were caught. Members that sent wrong pieces are forgotten last. Otherwise, an
    /// attacker could push them out of the log by making false postings under many identities.
    var excess: NodeID? {
        guard caught.count > limits.caught else { return nil }
        return caught.first { $0.value.wrongPieces == 0 }?.key ?? caught.keys.first
    }

    mutating func forget(_ member: NodeID) { caught[member] = nil }

    /// Whether the member has sent a wrong piece of any file.
    func hasSentWrongBytes(_ id: NodeID) -> Bool { caught[id].map { $0.wrongPieces > 0 } ?? false }

    /// Whether the member was caught so often that it is offered no files any more.
    func isDistrusted(_ id: NodeID) -> Bool { caught[id].map { $0.total >= limits.misdeeds } ?? false }

    mutating func refuse(_ posting: Posting) {
        let known = refused.removeValue(forKey: PostingKey(posting))
        refused[PostingKey(posting)] = max(known ?? 0, posting.sequence)
        if refused.count > limits.refused { refused.removeFirst() }
    }

    func isRefused(_ posting: Posting) -> Bool {
        refused[PostingKey(posting)].map { posting.sequence <= $0 } ?? false
    }
}

extension FileCatalogue {
    /// Records that a member was caught. The operator is told the first time, and again each time the number has
    /// doubled.
    mutating func note(_ misbehaviour: Misbehaviour, by member: NodeID, of file: FileID) {
        guard member != own else { return }
        let counts = misbehaviourLog.note(misbehaviour, by: member, at: wall)
        let times = counts[misbehaviour]
        if times > 0, times & (times - 1) == 0 {
            turn.actions.append(.caught(member, misbehaviour, file, times: times))
        }
        if counts.total == limits.misdeeds { recount(member) }
        if misbehaviour == .wrongPiece {
            turn.actions.append(.persist([.misbehaviour(member, counts)], then: []))
            if times == 1 { exclusionChanged(of: member) }
        }
        if let excess = misbehaviourLog.excess { forgive(excess) }
    }

    /// Lifts the exclusions that have expired, so that readers are sent to these members again.
    mutating func endExclusions(at wall: WallTime) {
        for (member, counts) in misbehaviourLog.caught where counts.excludedUntil.map({ $0 <= wall }) ?? false {
            forgive(member)
        }
    }

    private mutating func forgive(_ member: NodeID) {
        let wasExcluded = misbehaviourLog.hasSentWrongBytes(member)
        misbehaviourLog.forget(member)
        guard wasExcluded else { return }
        turn.actions.append(.persist([.misbehaviour(member, nil)], then: []))
        exclusionChanged(of: member)
    }

    /// Whether a copy that this member claims to have counts as a copy. The copy does not count if the member sent a
    /// wrong piece of the file, or was caught more often than a disk error would explain. Nor does it count if the
    /// member never proved its URL or is outdated, since no clients can be sent there.
    func isBelieved(_ id: NodeID, of entry: FileEntry) -> Bool {
        !entry.liars.contains(id) && !misbehaviourLog.isDistrusted(id) && members[id]?.getsNoReaders != true
    }

    /// Schedules a new count of the copies of each tracked file that the member claims to hold. Called when the
    /// member's copies stop counting, or count again.
    mutating func recount(_ member: NodeID) {
        sweep(.recount(member))
        if hasManyFiles { lookForRoom() }
    }

    /// The members that were caught misbehaving. The one caught last is at the end. If there are very many, only the
    /// latest are kept.
    public var liars: [(member: NodeID, misdeeds: MisbehaviourCounts)] {
        misbehaviourLog.caught.elements.map { ($0.key, $0.value) }
    }
}
