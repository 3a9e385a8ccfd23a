import Primitives
import Routing
import Synchronization

/// Remembers where each reader gets a file, and from which holders it has come back. A reader is an address with a `User-Agent`.
final class KnownReaders: Sendable {
    struct Reader: Sendable {
        /// See `Edge.Reader.identity`.
        let hash: UInt64

        func key(for file: FileID) -> UInt64 { hash ^ file.bytes.words.0 }
    }

    /// One reader's requests for one file.
    struct Visit: Equatable {
        let node: ShortID
        let isSure: Bool
        /// Whether it has asked that node for the whole file or its beginning, and for another part.
        fileprivate(set) var hasBegun = false
        fileprivate(set) var isInParts = false
        fileprivate let last: Instant
    }

    private struct Lesson {
        var holders: [ShortID] = []
        var needsSureHolder = false
        var at = Instant.zero
    }

    /// As long as somebody may read one page of a document, and a working day.
    private static let memory = (visit: Duration.seconds(3600), lesson: Duration.seconds(8 * 3600))
    private static let holderLimit = 4

    /// The oldest entries make room. The tables take 0.5 MB.
    private let state = Mutex(
        (visits: FixedSizeTable<Visit>(size: 8192), lessons: FixedSizeTable<Lesson>(size: 2048)))

    /// Adds to the query what is known of its reader, and learns from `query.avoided`.
    /// - Returns: the visit from which the reader has come back, if it has.
    func advise(_ query: inout RoutingQuery, of reader: Reader, isRange: Bool, at now: Instant) -> Visit? {
        state.withLock { state in
            let visit = state.visits[reader.key(for: query.file)].flatMap {
                now - $0.last < Self.memory.visit ? $0 : nil
            }
            var lesson = state.lessons[reader.hash].flatMap { now - $0.at < Self.memory.lesson ? $0 : nil } ?? Lesson()
            let isReading = visit.map { $0.hasBegun && $0.isInParts } == true
            // Viewers and players ask for some small parts again and again.
            if isReading, query.bytes?.count ?? .max <= Router.smallResponse.bytes { query.avoided = [] }
            let failed = visit.flatMap { query.avoided.contains($0.node) ? $0 : nil }
            if let failed {
                lesson.holders =
                    lesson.holders.filter { $0 != failed.node }.suffix(Self.holderLimit - 1) + [failed.node]
                (lesson.needsSureHolder, lesson.at) = (lesson.needsSureHolder || !failed.isSure, now)
                state.lessons.set(lesson, for: reader.hash, rank: now.nanoseconds)
            }
            (query.missed, query.needsSureHolder) = (lesson.holders, lesson.needsSureHolder)
            // Another request for the whole file is usually that of another reader behind the same address.
            if isRange || isReading { query.staysAt = query.staysAt ?? visit?.node }
            return failed
        }
    }

    /// Whether the reader has come back from a doubtful holder.
    func needsSureHolder(_ reader: Reader, at now: () -> Instant) -> Bool {
        state.withLock { $0.lessons[reader.hash] }.map { $0.needsSureHolder && now() - $0.at < Self.memory.lesson }
            == true
    }

    /// The sure holder from which the reader has just come back.
    func lastMissed(by reader: Reader, at now: Instant) -> ShortID? {
        state.withLock { $0.lessons[reader.hash] }.flatMap {
            now - $0.at < .seconds(10) && !$0.needsSureHolder ? $0.holders.last : nil
        }
    }

    /// - Parameter isBeginning: whether the node was chosen for the whole file.
    func note(_ node: ShortID, isSure: Bool, for file: FileID, of reader: Reader, isBeginning: Bool, at now: Instant) {
        state.withLock { state in
            let before = state.visits[reader.key(for: file)].flatMap {
                $0.node == node && now - $0.last < Self.memory.visit ? $0 : nil
            }
            let visit = Visit(
                node: node, isSure: isSure, hasBegun: isBeginning || before?.hasBegun == true,
                isInParts: !isBeginning || before?.isInParts == true, last: now)
            state.visits.set(visit, for: reader.key(for: file), rank: now.nanoseconds)
        }
    }
}
