internal import DequeModule
internal import Primitives

/// Announcements that wait to be sent to one member, in the order in which they were added. Only one request to the
/// member is under way at a time.
struct Outbox: Sendable {
    /// Which holders of a file are announced to the member.
    enum Part: Equatable, Sendable {
        /// Only these holders, in ascending order.
        case holders([NodeID])
        case everything

        func joined(with other: Part) -> Part {
            guard case .holders(let own) = self, case .holders(let others) = other else { return .everything }
            return .holders(Set(own + others).sorted())
        }
    }

    struct Item: Sendable {
        let file: FileID
        let part: Part
    }

    private var order: Deque<FileID> = []
    private var parts = FileTable<Part>()
    /// Most files have the same part, and share its memory.
    private var lastPart = Part.everything
    var isUnderWay = false
    var failures = 0
    var restsUntil: Instant

    /// How far `next` looks for a file of the wanted kind.
    private static let lookAhead = 1024

    init(restsUntil: Instant) { self.restsUntil = restsUntil }

    var count: Int { order.count }

    var items: [Item] { order.compactMap { file in parts[file].map { Item(file: file, part: $0) } } }

    func contains(_ file: FileID) -> Bool { parts[file] != nil }

    func isReady(at now: Instant) -> Bool { !isUnderWay && restsUntil <= now }

    /// The next file to announce.
    /// - Parameter isPrivate: which files to consider: only private ones, only others, or all if `nil`.
    func next(isPrivate: Bool?) -> (file: FileID, part: Part)? {
        order.prefix(Self.lookAhead).first { isPrivate == nil || $0.isPrivate == isPrivate }.flatMap { file in
            parts[file].map { (file, $0) }
        }
    }

    /// Removes a file that `next` has returned.
    mutating func remove(_ file: FileID) {
        if let index = order.firstIndex(of: file) { order.remove(at: index) }
        parts[file] = nil
    }

    /// Removes the private files, and returns them.
    mutating func takePrivateFiles() -> [FileID] {
        let taken = Array(order.filter(\.isPrivate))
        order.removeAll(where: \.isPrivate)
        for file in taken { parts[file] = nil }
        return taken
    }

    mutating func add(_ file: FileID, _ part: Part) {

        let known = parts[file]
        if known == nil { order.append(file) }
        if part != lastPart { lastPart = part }
        parts[file] = known?.joined(with: part) ?? lastPart

    }

    /// Adds back items that did not arrive.
    mutating func put(back items: [Item]) {
        for item in items { add(item.file, item.part) }
    }
}
