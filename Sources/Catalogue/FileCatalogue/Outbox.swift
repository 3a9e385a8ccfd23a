internal import OrderedCollections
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

    var files: OrderedDictionary<FileID, Part> = [:]
    var isUnderWay = false
    var failures = 0
    var restsUntil: Instant

    /// The next file to announce.
    /// - Parameter isPrivate: which files to consider: only private ones, only others, or all if `nil`.
    func next(isPrivate: Bool?) -> (file: FileID, part: Part)? {
        files.elements.first { isPrivate == nil || $0.key.isPrivate == isPrivate }.map {
            (file: $0.key, part: $0.value)
        }
    }

    /// Removes the private files, and returns them.
    mutating func takePrivateFiles() -> [FileID] {
        let taken = files.elements.map(\.key).filter(\.isPrivate)
        for file in taken { files[file] = nil }
        return taken
    }

    mutating func add(_ file: FileID, _ part: Part) {
        files[file] = files[file]?.joined(with: part) ?? part
    }

    /// Adds back items that did not arrive.
    mutating func put(back items: [Item]) {
        for item in items { add(item.file, item.part) }
    }
}
