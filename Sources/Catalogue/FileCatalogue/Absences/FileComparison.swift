import Primitives

/// Finds the files on which this node disagrees with one member. It goes through their common files in pages, and divides
/// each range that differs until single files remain. See Sources/Design/Files.md#absences.
struct FileComparison: Sendable {
    private static let partsOfRange = 16

    /// Whether the member has yet to be asked for a comparison of its own.
    var asksBack: Bool
    /// Whether this takes the place of announcing all files to the member again.
    var replacesAnnouncing: Bool
    var call: CallID?
    var restsUntil = Instant.zero
    private(set) var failures = 0
    private(set) var busyAnswers = 0
    private(set) var isFinished = false
    /// The last file of the pages that are done.
    private var last: FileID?
    private var page: [CommonFile] = []
    /// The parts of the page about which the member is asked next.
    private var parts: [Range<Int>] = []

    init(asksBack: Bool, replacesAnnouncing: Bool) {
        (self.asksBack, self.replacesAnnouncing) = (asksBack, replacesAnnouncing)
    }

    /// Nil if nothing is left to ask.
    mutating func question(to member: NodeID, about entries: FileEntries, salt: UInt64) -> FileRanges? {
        if parts.isEmpty {
            entries.visitFiles(inCommonWith: member, after: last) {
                page.append($0)
                return page.count < FileRanges.limit
            }
            parts = Self.divide(page.indices)
        }
        guard !parts.isEmpty || asksBack else { return nil }
        let ranges = parts.map { part in
            FileRanges.Range(
                page[part.lowerBound].prefix...page[part.upperBound - 1].prefix,
                digest: page[part].reduce(0) { $0 &+ $1.term(salt: salt) })
        }
        return FileRanges(ranges, salt: salt, asksBack: asksBack)
    }

    /// Takes the answer to the last question, and returns the files that are now known to differ.
    mutating func narrow(to differing: Bitfield) -> [FileID] {
        (asksBack, failures) = (false, 0)
        let doubted = parts.enumerated().filter { differing.count != parts.count || differing[$0.offset] }.map(
            \.element)
        let found = doubted.filter { $0.count == 1 }.map { page[$0.lowerBound].id }
        parts = doubted.filter { $0.count > 1 }.flatMap(Self.divide)
        if parts.isEmpty { (isFinished, last, page) = (page.count < FileRanges.limit, page.last?.id, []) }
        return found
    }

    /// The page begins again, since its files may change before the next attempt.
    mutating func fail() { (failures, page, parts) = (failures + 1, [], []) }

    mutating func noteBusy() { (busyAnswers, page, parts) = (busyAnswers + 1, [], []) }

    static func answer(_ question: FileRanges, of member: NodeID, about entries: FileEntries) -> Bitfield {
        var differing = Bitfield(count: question.ranges.count)
        for (index, range) in question.ranges.enumerated() {
            var digest: UInt64 = 0
            entries.visitFiles(inCommonWith: member, within: range.prefixes) {
                digest &+= $0.term(salt: question.salt)
                return true
            }
            differing[index] = digest != range.digest
        }
        return differing
    }

    private static func divide(_ range: Range<Int>) -> [Range<Int>] {
        let size = max(1, (range.count + partsOfRange - 1) / partsOfRange)
        return stride(from: range.lowerBound, to: range.upperBound, by: size).map {
            $0..<min($0 + size, range.upperBound)
        }
    }
}
