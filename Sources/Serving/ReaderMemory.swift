import Primitives
import Routing

/// Remembers where readers were sent. A reader who asks for the same bytes again has perhaps not reached that holder, although
/// others do, and gets another one. Once the holder has been away and is back, that is forgotten.
///
/// A reader is an address with a `User-Agent`. The oldest entries make room; for 8,192 readers, the tables take 1 MB.
struct ReaderMemory: Sendable {
    /// A holder to which a reader was sent.
    struct Stop: Equatable {
        let node: ShortID
        /// `HolderReturns.count` at that time.
        let returns: UInt32

        /// Nil if the holder has been away since, which explains why the reader has missed it.
        func unexplained(_ known: HolderReturns) -> Stop? { known.has(node, since: returns) ? nil : self }
    }

    /// One reader's requests for the same bytes. A player or download manager that opens several ranges repeats nothing.
    private struct Attempts {
        /// The latest last.
        var stops: [3 of Stop?] = [nil, nil, nil]
        var count = 0
        var last = Instant.zero
    }

    /// One reader's requests for one file.
    struct Visit: Equatable {
        let stop: Stop
        let isSure: Bool
        /// Whether it has asked that holder for the whole file or its beginning, and for another part.
        let (hasBegun, isInParts): (Bool, Bool)
        let last: Instant
    }

    /// The holders from which a reader has come back, for any file.
    private struct Lesson {
        var missed: [Stop] = []
        /// The last doubtful one.
        var doubtful: Stop?
        /// The last one from which it has come back for a second file.
        var barred: Stop?
        var file: UInt64 = 0
        var at = Instant.zero
    }

    /// As long as a browser waits for a connection, as somebody reads one page of a document, and a working day.
    private static let lifetime = (
        attempts: Duration.seconds(150), visit: Duration.seconds(3600), lesson: Duration.seconds(8 * 3600)
    )
    /// Browsers and web servers keep an idle connection for longer.
    private static let connectionTime = Duration.seconds(15)
    /// Requests within this time are parallel connections, since no client gives up on a holder so soon.
    private static let together = Duration.milliseconds(500)
    /// After so many attempts, no holder is avoided: these are many readers behind one address, or all holders were tried.
    static let crowd = 6
    private static let missedLimit = 4

    private var attempts: FixedSizeTable<Attempts>
    private var visits: FixedSizeTable<Visit>
    private var lessons: FixedSizeTable<Lesson>
    /// Where each player has got its last part of any film or stream.
    private var connections: FixedSizeTable<(node: ShortID, at: Instant)>

    init(size: Int) {
        (attempts, visits, lessons) = (.init(size: size / 2), .init(size: size), .init(size: size / 4))
        connections = .init(size: size / 2)
    }

    mutating func recall(_ request: inout ReaderRequest, _ returns: HolderReturns, at now: Instant) {
        var lesson = lesson(of: request.reader, returns, at: now)
        defer { request.query.needsSureHolder = lesson.doubtful != nil }
        guard request.query.tried.isEmpty else {
            if request.isDownload, request.query.sender != nil, now - lesson.at < .seconds(10), lesson.doubtful == nil {
                request.witnessAgainst = lesson.missed.last?.node
            }
            return
        }
        let visit = visit(of: request, at: now)
        let isReading = visit.map { $0.hasBegun && $0.isInParts } == true
        // Viewers and players ask for some small parts again and again.
        if request.isDownload, !isReading || request.bytes.count > Router.smallResponse.bytes {
            request.query.avoided = avoided(by: request, returns, at: now)
        }
        if let visit, request.query.avoided.contains(visit.stop.node) {
            if exchange(&lesson.file, with: request.fileKey) != request.fileKey,
                lesson.missed.contains(where: { $0.node == visit.stop.node })
            {
                lesson.barred = visit.stop
            }
            lesson.missed =
                lesson.missed.filter { $0.node != visit.stop.node }.suffix(Self.missedLimit - 1) + [visit.stop]
            (lesson.doubtful, lesson.at) = (visit.isSure ? lesson.doubtful : visit.stop, now)
            lessons.set(lesson, for: request.reader, rank: now.nanoseconds)
            request.failedVisit = visit
            if visit.isSure, !request.isAtPath { request.query.comesBackFrom = visit.stop.node }
        }
        request.query.missed = lesson.missed.map(\.node)
        // A mirror reports no arrivals, so only this shows that it refuses the reader.
        if let index = request.query.mirrors.firstIndex(where: { $0.id.short == lesson.barred?.node }) {
            let mirror = request.query.mirrors[index]
            request.query.mirrors[index] = RoutingMirror(mirror.id, isChecked: mirror.isChecked, isReserve: true)
        }
        // A script that plays a film asks only for parts, and takes each from any node. Media elements and pdf.js begin otherwise.
        if request.file.isMedia, !request.query.isPlayer, visit?.hasBegun != true {
            guard !request.query.losesConnection, let last = connections[request.reader],
                now - last.at < Self.connectionTime
            else { return }
            return request.query.connectedTo = last.node
        }
        // Another request for the whole file is usually that of another reader behind the same address.
        if request.isRange || isReading { request.query.staysAt = request.query.staysAt ?? visit?.stop.node }
    }

    private func lesson(of reader: UInt64, _ returns: HolderReturns, at now: Instant) -> Lesson {
        guard let known = lessons[reader], now - known.at < Self.lifetime.lesson else { return Lesson() }
        return Lesson(
            missed: known.missed.compactMap { $0.unexplained(returns) }, doubtful: known.doubtful?.unexplained(returns),
            barred: known.barred?.unexplained(returns), file: known.file, at: known.at)
    }

    /// Notes the holder that was chosen for a download.
    mutating func note(
        _ holder: ClientRoute.Holder, isOwn: Bool, for request: ReaderRequest, _ returns: HolderReturns, at now: Instant
    ) {
        let (stop, query) = (Stop(node: holder.id.short, returns: returns.count), request.query)
        if !isOwn, query.tried.isEmpty {
            noteAttempt(at: stop, of: request, at: now)
        } else if let last = query.avoided.last, query.mirrors.contains(where: { $0.id.short == last }) {
            // Otherwise a crowd behind one address would never be seen as one, and would stay with this node.
            noteAttempt(at: Stop(node: last, returns: returns.count), of: request, at: now)
        }
        guard request.file.length >= Router.smallResponse else { return }
        if request.file.isMedia { connections.set((stop.node, now), for: request.reader, rank: now.nanoseconds) }
        let before = visit(of: request, at: now).flatMap { $0.stop.node == stop.node ? $0 : nil }
        let isBeginning = query.wantsAllParts || request.bytes.count == request.file.length.bytes
        let visit = Visit(
            stop: stop, isSure: holder.reach == .sure, hasBegun: isBeginning || before?.hasBegun == true,
            isInParts: !isBeginning || before?.isInParts == true, last: now)
        visits.set(visit, for: request.fileKey, rank: now.nanoseconds)
    }

    private func visit(of request: ReaderRequest, at now: Instant) -> Visit? {
        visits[request.fileKey].flatMap { now - $0.last < Self.lifetime.visit ? $0 : nil }
    }

    private func avoided(by request: ReaderRequest, _ returns: HolderReturns, at now: Instant) -> [ShortID] {
        guard let known = attempts[request.bytesKey], now - known.last <= Self.lifetime.attempts,
            known.count < Self.crowd
        else { return [] }
        return known.stops.indices.dropLast(now - known.last < Self.together ? 1 : 0).compactMap {
            known.stops[$0]?.unexplained(returns)?.node
        }
    }

    private mutating func noteAttempt(at stop: Stop, of request: ReaderRequest, at now: Instant) {
        var known =
            attempts[request.bytesKey].flatMap { now - $0.last <= Self.lifetime.attempts ? $0 : nil } ?? Attempts()
        (known.last, known.count) = (now, min(known.count + 1, Self.crowd))
        let last = known.stops.count - 1
        for index in (known.stops.indices.first { known.stops[$0]?.node == stop.node } ?? 0)..<last {
            known.stops[index] = known.stops[index + 1]
        }
        known.stops[last] = stop
        attempts.set(known, for: request.bytesKey, rank: now.nanoseconds)
    }
}

extension ReaderRequest {
    fileprivate var fileKey: UInt64 { reader ^ file.id.bytes.words.0 }

    fileprivate var bytesKey: UInt64 {
        let first = SeededGenerator.mix(fileKey ^ UInt64(bitPattern: bytes.lowerBound))
        return SeededGenerator.mix(first ^ UInt64(bitPattern: bytes.upperBound))
    }
}
