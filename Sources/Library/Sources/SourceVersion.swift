import Catalogue
import Dispatch
import Edge
import Glibc
import Operations
import Overlay
import Primitives
import Routing
import Storage
import Synchronization

/// A version of a source's file from its first reader until it is posted. It is hashed as far as readers fetch it, and to
/// its end once that is worth it. A reader of the whole file gets the last byte only when all have been inspected.
final class SourceVersion: FileBody {
    typealias Outcome = Result<IngestedFile, OriginFailure>

    /// The most downloads that wait to be counted. Further ones are not counted.
    private static let uncountedLimit = 5000
    /// Two changes within a step of the kernel's clock look like one.
    static let settlingTime = Duration.milliseconds(25)
    /// For short and for long files in folders, so that a long one does not hold up all others.
    private static let hashing = ["short", "long"].map { DispatchQueue(label: "potluck.hashing.\($0)", qos: .utility) }

    private struct State {
        /// Nil while a task works with it, and at the end.
        var progress: (hasher: RemoteHasher, inspection: (any Inspection)?)? = (RemoteHasher(), nil)
        var isWanted = false
        var outcome: Outcome?
        var waiting: [CheckedContinuation<Outcome, Never>] = []
        var posted: RoutingFile?
        var uncounted: [@Sendable (RoutingFile) -> Void] = []
    }

    let reading: OriginReading
    let routing: RoutingFile
    /// In seconds since 1970.
    let modified: Int64
    let demand = Demand()
    private let origin: any Origin
    /// Nil for a file in a folder.
    private let cached: CachedFile?
    private let hashed: @Sendable (SourceVersion, Outcome) -> Void
    private let state = Mutex(State())

    /// - Parameter hashed: called once, when the file has its ID, or has turned out to be of no use.
    init(
        _ reading: OriginReading, called name: String, modified: Int64, from origin: any Origin,
        through cached: CachedFile?,
        publisher: NodeID, hashed: @escaping @Sendable (SourceVersion, Outcome) -> Void
    ) {
        (self.reading, self.modified, self.origin, self.cached, self.hashed) = (
            reading, modified, origin, cached, hashed
        )
        routing = RoutingFile(unposted: reading.file, called: name, publisher: publisher)
    }

    private var length: Int64 { reading.file.length.bytes }
    var outcome: Outcome? { state.withLock(\.outcome) }
    var isBusy: Bool { state.withLock { $0.progress == nil && $0.outcome == nil } }

    // MARK: Sending

    var mayChange: Bool { cached == nil }
    func isUnchanged(on descriptor: Int32) -> Bool { reading.inPlace?.isUnchanged(on: descriptor) ?? true }
    func isAvailable(_ bytes: Range<Int64>) -> Bool { true }
    func firstFetch(for bytes: Range<Int64>) -> Int64 { cached?.firstFetch(for: bytes) ?? 0 }

    func readyPart(at offset: Int64, of wanted: Range<Int64>) -> OpenPart? {
        guard let cached else { return (try? reading.inPlace?.open()).map { ($0, 0, wanted.upperBound) } }
        let end = sendableEnd(of: wanted)
        return offset < end ? cached.readyPart(at: offset, of: wanted).map { taken($0, until: end) } : nil
    }

    func part(at offset: Int64, of wanted: Range<Int64>) async throws -> OpenPart {
        guard let cached else { throw OriginFailure.changed }
        if offset >= sendableEnd(of: wanted) { _ = try await content() }
        let end = sendableEnd(of: wanted)
        let part = try await cached.part(at: offset, of: wanted)
        guard outcome?.isFailure ?? true, needsInspection(before: wanted) else { return taken(part, until: end) }
        close(part.descriptor)
        return try await self.part(at: offset, of: wanted)
    }

    /// Reads bytes that are on this machine already, and waits for the disk.
    @Sendable func readArrived(at start: Int64, count: Int) throws -> [UInt8] {
        try [UInt8](unsafeUninitializedCapacity: count) { buffer, done in
            while done < count, let base = buffer.baseAddress, case let offset = start + Int64(done) {
                guard let part = readyPart(at: offset, of: start..<start + Int64(count)) else {
                    throw OriginFailure.changed
                }
                defer { close(part.descriptor) }
                let read = pread(
                    part.descriptor, base + done, min(count - done, Int(part.end - offset)), Int(offset - part.start))
                guard read > 0 else { throw OriginFailure.changed }
                done += read
            }
        }
    }

    private func sendableEnd(of wanted: Range<Int64>) -> Int64 {
        switch outcome {
        case .success: length
        case .failure: 0
        case nil: needsInspection(before: wanted) ? 0 : wanted == 0..<length ? length - 1 : length
        }
    }

    /// The response to a range names the length of the whole file, and ends before a wrong one would show.
    private func needsInspection(before wanted: Range<Int64>) -> Bool {
        length <= origin.habits.inspectedFirst.bytes || wanted != 0..<length && reading.isOpenEnded
    }

    private func taken(_ part: OpenPart, until end: Int64) -> OpenPart {
        hash(isWanted: false)
        return (part.descriptor, part.start, min(part.end, end))
    }

    // MARK: Hashing

    /// Hashes all of it, and waits for that.
    func content() async throws(OriginFailure) -> IngestedFile {
        try await withCheckedContinuation { waiter in
            let outcome = state.withLock { state in
                if state.outcome == nil { state.waiting.append(waiter) }
                return state.outcome
            }
            if let outcome { waiter.resume(returning: outcome) } else { hash(isWanted: true) }
        }.get()
    }

    /// - Parameter isWanted: whether what is missing is fetched for this.
    func hash(isWanted: Bool) {
        let progress = state.withLock { state in
            state.isWanted = state.isWanted || isWanted
            return state.progress.take()
        }
        guard let progress else { return }
        Task {
            var (hasher, inspection) = progress
            do {
                guard let file = try await advance(&hasher, &inspection) else { return }
                end(with: .success(file))
            } catch {
                let failure = error is DamagedPiece || error is SourceFile.Changed ? .changed : OriginFailure(error)
                // Ranges of one version can be fetched later.
                guard !reading.isWhole, cached != nil, ![.changed, .wrongBytes].contains(failure.cause) else {
                    return end(with: .failure(failure))
                }
                let waiting = state.withLock { [progress = (hasher, inspection)] state in
                    (state.progress, state.isWanted) = (progress, false)
                    return exchange(&state.waiting, with: [])
                }
                for waiter in waiting { waiter.resume(returning: .failure(failure)) }
            }
        }
    }

    /// Nil if it has come to bytes that nobody wants yet.
    private func advance(_ hasher: inout RemoteHasher, _ inspection: inout (any Inspection)?) async throws
        -> IngestedFile?
    {
        guard let cached else {
            try await Task.sleep(for: Self.settlingTime)
            let file = reading.inPlace
            return try await Self.hashing[length > 100_000_000 ? 1 : 0].perform { try file?.hash() }
        }
        while let next = hasher.next(in: cached) {
            let isWanted = state.withLock { [hasher, inspection] state -> Bool? in
                if state.isWanted || cached.isHereOrArriving(next) { return state.isWanted }
                state.progress = (hasher, inspection)
                return nil
            }
            guard let isWanted else { return nil }
            if inspection == nil { inspection = try await origin.inspection(of: reading) }
            let bytes = try await cached.read(next, of: isWanted ? 0..<length : next)
            hasher.update(bytes)
            inspection?.update(bytes)
        }
        var copy = hasher
        let file = copy.finish()
        try await inspection?.finish(as: file.digests.fileID)
        return file
    }

    /// Readers who are under way get no further bytes after a failure.
    func end(with outcome: Outcome) {
        let waiting = state.withLock { state -> [CheckedContinuation<Outcome, Never>]? in
            guard state.outcome == nil else { return nil }
            (state.outcome, state.progress) = (outcome, nil)
            return exchange(&state.waiting, with: [])
        }
        guard let waiting else { return }
        hashed(self, outcome)
        for waiter in waiting { waiter.resume(returning: outcome) }
    }

    // MARK: Counting

    func whenPosted(_ body: @escaping @Sendable (RoutingFile) -> Void) {
        let posted = state.withLock { state in
            if state.posted == nil, state.uncounted.count < Self.uncountedLimit { state.uncounted.append(body) }
            return state.posted
        }
        if let posted { body(posted) }
    }

    func posted(as id: FileID, at time: WallTime, until expires: WallTime?) {
        let posted = RoutingFile(
            id: id, length: routing.length, name: routing.name, mediaType: routing.mediaType,
            publisher: routing.publisher,
            permittedServers: .network, holders: [], own: .complete, sha256: nil, postedAt: time, expires: expires,
            isSegment: Posting.isSegment(postedAt: time, expires: expires))
        let waiting = state.withLock { state in
            state.posted = posted
            return exchange(&state.uncounted, with: [])
        }
        for count in waiting { count(posted) }
    }
}

extension RoutingFile {
    /// Its ID stands for the version, and not for the content.
    init(unposted file: OriginFile, called name: String, publisher: NodeID) {
        self.init(
            id: file.version, length: file.length, name: name, mediaType: file.mediaType ?? MediaType.of(name: name),
            publisher: publisher, permittedServers: .network, holders: [], own: .complete, sha256: nil)
    }
}

/// What readers have wanted of a file from this node.
final class Demand: Sendable {
    private let state = Mutex((underWay: Int64(0), sent: Int64(0), unserved: 0))

    func note(_ event: PathFile.Event) {
        state.withLock { state in
            switch event {
            case .began(let size): state.underWay += size
            case .ended(let sent, let size): (state.underWay, state.sent) = (state.underWay - size, state.sent + sent)
            case .refused: state.unserved += 1
            }
        }
    }

    /// Whether the rest of a file is worth fetching in order to post it. Crawlers and players take only a little.
    func paysForHashing(of length: ByteCount) -> Bool { state.withLock { $0.unserved > 1 || $0.sent >= length.bytes } }

    /// Whether readers have wanted more than a look at a file.
    func isEarnest(about length: ByteCount) -> Bool { state.withLock { $0.underWay + $0.sent >= length.bytes / 100 } }

    /// Copies cost this node one more download, so a file gets them with its third reader, or with the second whom only they could serve.
    func paysForCopies(of length: ByteCount) -> Bool {
        state.withLock { $0.unserved > 1 || length > PathFile.smallLimit && $0.underWay + $0.sent > 2 * length.bytes }
    }
}
