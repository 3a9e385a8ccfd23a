public import Primitives

/// What can be read of a file without unpacking its entry, so that all files can be counted, sorted and searched.
public struct FileSummary: Sendable {
    public enum State: UInt8, Sendable {
        /// The trackers have yet to be asked.
        case hidden
        /// A complete copy that is not served until a tracker has confirmed it.
        case unconfirmed
        case ended
        /// Offered, but not stored here.
        case known
        case filling
        /// Complete here, and posted elsewhere.
        case held
        /// Complete and posted here.
        case own

        public var isOffered: Bool { rawValue >= State.known.rawValue }
        public var isComplete: Bool { self == .held || self == .own }
    }

    // These three are zero unless the file is offered.
    public private(set) var length = ByteCount.zero
    public private(set) var postedAt = WallTime(milliseconds: 0)
    public private(set) var nameDigest: UInt32 = 0
    /// Whether another node is known to have all of it.
    public private(set) var hasCopy = false
    public let state: State

    init(_ entry: FileEntry, _ availability: FileAvailability?, own: NodeID) {
        switch availability {
        case nil: state = entry.revalidation != nil && entry.holding?.isComplete == true ? .unconfirmed : .hidden
        case .ended: state = .ended
        case .offered(let route):
            (length, postedAt, nameDigest) = (
                route.posting.length, route.posting.postedAt, Self.digest(of: route.posting.name)
            )
            hasCopy = route.holders.contains { $0.isComplete && $0.id != own }
            state =
                switch route.own {
                case .none: .known
                case .filling: .filling
                case .complete: route.posting.publisher == own ? .own : .held
                }
        }
    }

    /// Equal for equal names, but only within one process.
    public static func digest(of name: String) -> UInt32 { UInt32(truncatingIfNeeded: name.hashValue) }
}

/// The properties by which the catalogue picks the files that an event concerns.
struct FileMarks: OptionSet, Sendable {
    let rawValue: UInt8

    static let tracked = FileMarks(rawValue: 1)
    /// Tracked, and lacking copies or being offered to members.
    static let unsettled = FileMarks(rawValue: 2)
    /// On this disk, at least in part.
    static let stored = FileMarks(rawValue: 4)
    static let postedHere = FileMarks(rawValue: 8)
    static let copy = FileMarks(rawValue: 16)
    static let lookedUp = FileMarks(rawValue: 32)
    static let expiring = FileMarks(rawValue: 64)
    /// Its announcement will be repeated.
    static let repeating = FileMarks(rawValue: 128)
}

extension FileMarks {
    init(_ entry: FileEntry) {
        self = []
        if let isShort = entry.fields.placement?.isShort {
            let isUnsettled =
                isShort || entry.fields.placement?.shortSince != nil || entry.fields.placement?.offers.isBlank == false
            formUnion(isUnsettled ? .tracked.union(.unsettled) : .tracked)
        }
        if let isOwn = entry.fields.holding?.isOwn { formUnion(.stored.union(isOwn ? .postedHere : .copy)) }
        if entry.freshUntil != nil { formUnion(.lookedUp) }
        if entry.postings.contains(where: { $0.value.expires != nil }) { formUnion(.expiring) }
        if entry.repetitionsLeft > 0 { formUnion(.repeating) }
    }
}
