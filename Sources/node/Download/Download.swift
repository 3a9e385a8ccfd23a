import Catalogue
import Operations
import Primitives
import Synchronization
import Transport

/// Downloads one file from several holders at once, and verifies every piece before writing it.
final class Download: Sendable {
    private struct State {
        var queue: PiecesToFetch
        var pool = HolderPool()
        /// The bytes on disk plus the bytes that were received but not yet written.
        var received: ByteCount
        var lastArrival: Instant
        var lastRefresh: Instant
        /// For each holder's URL, the query string of the holder's last redirect to a node that then failed. The next
        /// request to this holder repeats the query, so that the holder redirects to another node.
        var detours: [String: String] = [:]
        /// How often each holder's redirects have led to wrong data.
        var wrongDetours: [String: Int] = [:]
        var lastProblem: String?
        /// By the URLs that have answered in the end.
        var sent: [String: Int64] = [:]
    }

    /// The result of fetching a run of consecutive pieces.
    private enum Outcome {
        case finished
        /// The holder did not send the pieces, for this reason. The duration comes from its Retry-After header.
        case unavailable(String, rest: Duration?)
        case corrupt(piece: Int)
        case overtaken
    }

    private let manifest: Manifest
    private let link: FileLink
    /// Further parameters for the holders.
    private let parameters: String
    private let part: PartFile
    private let httpClient: HTTPClient
    private let state: Mutex<State>
    private let progress: @Sendable (ByteCount) -> Void
    private let remark: @Sendable (String) -> Void

    /// How many runs of pieces are fetched in parallel.
    static let parallelism = 6
    /// The download fails if no byte arrives for this time. The part that was received is kept.
    static let patience = Duration.seconds(60)
    /// If a holder sends more slowly than this, the pieces are requested from another holder.
    static let slowest = HTTPClientRequest.Pace(bytesPerSecond: .kibibytes(16), over: .seconds(10))
    /// The most redirects that are followed for one request. A holder that has spent its allowance redirects to another
    /// holder, but nodes redirect a client at most this many times.
    static let redirects = 2
    /// How often a holder's redirects may lead to wrong data before the holder is excluded. This is a multiple of
    /// `parallelism`, because all parallel requests may fail at once.
    static let wrongDetourLimit = 3 * parallelism
    /// `DownloadCounter.leastBytes`
    static let leastCounted: Int64 = 960_000
    static let refreshInterval = Duration.seconds(10)
    static let idleInterval = Duration.milliseconds(100)

    init(
        _ manifest: Manifest, link: FileLink, pathMark: UInt64? = nil, into part: PartFile, present: Bitfield,
        httpClient: HTTPClient,
        progress: @escaping @Sendable (ByteCount) -> Void, remark: @escaping @Sendable (String) -> Void
    ) {
        self.manifest = manifest
        self.link = link
        parameters =
            "&part" + (link.account.map { "&by=\($0)" } ?? "")
            + (pathMark.map { "&for=" + String($0, radix: 16) } ?? "")
        self.part = part
        self.httpClient = httpClient
        self.progress = progress
        self.remark = remark
        let queue = PiecesToFetch(manifest.geometry, present: present)
        let now = MonotonicClock.now()
        state = Mutex(State(queue: queue, received: queue.done, lastArrival: now, lastRefresh: now))
    }

    /// Fetches the missing pieces.
    func run() async throws {
        await refresh()
        progress(state.withLock { $0.received })
        try await withThrowingTaskGroup(of: Void.self) { workers in
            for _ in 0..<Self.parallelism { workers.addTask { try await self.work() } }
            try await workers.waitForAll()
        }
        // The node that has sent most counts the download.
        guard let best = state.withLock(\.sent).max(by: { $0.value < $1.value }),
            best.value >= Self.leastCounted, best.value < manifest.posting.length.bytes
        else { return }
        var request = HTTPClientRequest("GET", "\(best.key)?direct\(parameters)&finished")
        (request.usesProxy, request.range, request.timeLimit) = (true, 0..<1, .seconds(5))
        _ = try? await httpClient.send(request)
    }

    /// Updates the list of holders. If the node in the link names none, that node itself is used as a holder.
    private func refresh() async {
        let mirrors = await FileMetadataClient(link, httpClient).mirrors()
        state.withLock { state in
            state.lastRefresh = MonotonicClock.now()
            state.pool.add(mirrors.isEmpty ? [String(link.description.prefix { $0 != "?" })] : mirrors.map(\.url))
            state.pool.spare(mirrors.filter { $0.low == true }.map(\.url))
        }
    }

    // MARK: Workers

    private enum Step {
        case fetch(Range<Int>, from: String)
        case idle(refresh: Bool)
        case done
    }

    private func work() async throws {
        while true {
            switch try next() {
            case .done: return
            case .idle(let isRefreshing):
                if isRefreshing { await refresh() }
                try await Task.sleep(for: Self.idleInterval)
            case .fetch(let pieces, let url):
                try settle(await fetch(pieces, from: url), pieces, url)
            }
        }
    }

    /// The next step of a worker.
    private func next() throws -> Step {
        let now = MonotonicClock.now()
        return try state.withLock { state in
            if state.queue.isComplete { return .done }
            if let pieces = state.queue.take() {
                if let url = state.pool.take(at: now) { return .fetch(pieces, from: url) }
                state.queue.putBack(pieces)
            }
            guard now - state.lastArrival < Self.patience, !state.pool.isExhausted else {
                let reason = state.lastProblem.map { " (\($0))" } ?? ""
                throw CommandError(
                    "No node is sending the rest of the file now\(reason); run the same command again later, "
                        + "and it continues where it stopped.")
            }
            let isRefreshing = now - state.lastRefresh >= Self.refreshInterval
            if isRefreshing { state.lastRefresh = now }
            return .idle(refresh: isRefreshing)
        }
    }

    private func settle(_ outcome: Outcome, _ pieces: Range<Int>, _ url: String) throws {
        let now = MonotonicClock.now()
        switch outcome {
        case .finished:
            state.withLock { $0.pool.succeeded(url) }
        case .unavailable(let problem, let rest):
            state.withLock { state in
                state.queue.putBack(pieces)
                state.pool.failed(url, rest: rest, at: now)
                state.lastProblem = problem
            }
        case .overtaken:
            state.withLock { state in
                state.queue.putBack(pieces)
                state.pool.overtaken(url)
            }
        case .corrupt(let piece):
            let node = FileLink(url)?.node ?? url
            remark("\(node) sent wrong data (piece \(piece)), and is not asked again.")
            try state.withLock { state in
                state.queue.putBack(pieces)
                state.pool.exclude(url)
                guard !state.pool.isExhausted else {
                    throw CommandError("No node sent the right data; use a link to another node of the network.")
                }
            }
        }
    }

    // MARK: One run of pieces

    private func fetch(_ pieces: Range<Int>, from url: String) async throws -> Outcome {
        let range = manifest.geometry.bytes(of: pieces)
        let buffer = RunBuffer(capacity: Int(range.upperBound - range.lowerBound)) { self.arrived($0) }
        let began = MonotonicClock.now()
        @Sendable func isOvertaken(with received: ByteCount) -> Bool {
            state.withLock {
                $0.pool.isOvertaken(
                    url, received: received, of: ByteCount(range.count), after: MonotonicClock.now() - began)
            }
        }
        let fetching = Task { try await fetch(pieces, from: url, into: buffer) }
        let watching = Task {
            repeat { try await Task.sleep(for: Self.idleInterval) } while !isOvertaken(with: buffer.count)
            fetching.cancel()
        }
        defer { watching.cancel() }
        let outcome = try await withTaskCancellationHandler {
            try await fetching.value
        } onCancel: {
            fetching.cancel()
        }
        try Task.checkCancellation()
        if case .finished = outcome { _ = isOvertaken(with: ByteCount(range.count)) }
        return if case .unavailable = outcome, fetching.isCancelled { .overtaken } else { outcome }
    }

    private func fetch(_ pieces: Range<Int>, from url: String, into buffer: RunBuffer) async throws -> Outcome {
        let range = manifest.geometry.bytes(of: pieces)
        let whole = 0..<manifest.posting.length.bytes
        // Without `direct`, all holders would send this reader to the one that they expect to be fastest.
        let query = state.withLock { $0.detours[url] } ?? "direct" + parameters
        var asked = FileLink(url) == nil ? url : "\(url)?\(query)"
        var answer: HTTPClientResponse
        var hops = 0
        repeat {
            var request = HTTPClientRequest("GET", asked)
            request.usesProxy = true
            request.range = range
            request.slowest = Self.slowest
            do {
                answer = try await httpClient.download(
                    request, accepting: { Self.carries(range, of: whole, $0) }, into: { buffer.append($0) })
            } catch {
                forget(buffer.count)
                remember(asked, asDetourOf: url)
                return .unavailable("\(FileLink(asked)?.node ?? asked): \(error)", rest: nil)
            }
            guard hops < Self.redirects, let next = Self.redirect(in: answer.head) else { break }
            hops += 1
            asked = next
        } while true
        guard Self.carries(range, of: whole, answer.head), buffer.isFull else {
            forget(buffer.count)
            remember(asked, asDetourOf: url)
            let rest = answer.head.fields.value(of: "retry-after").flatMap { Int($0) }.map { Duration.seconds($0) }
            return .unavailable("\(FileLink(asked)?.node ?? asked) answers \(answer.head.status)", rest: rest)
        }
        if let wrong = try store(buffer.content, pieces) {
            forget(ByteCount(range.upperBound - range.lowerBound))
            // After a redirect, another node sent the wrong data. The holder might redirect to a different node next
            // time, so it is excluded only if this happens again and again.
            let times = state.withLock { state in
                state.wrongDetours[url, default: 0] += 1
                return state.wrongDetours[url, default: 0]
            }
            guard hops == 0 || times > Self.wrongDetourLimit else {
                remember(asked, asDetourOf: url)
                return .unavailable("\(asked) sent wrong data", rest: nil)
            }
            return .corrupt(piece: wrong)
        }
        if FileLink(asked) != nil {
            state.withLock { $0.sent[String(asked.prefix { $0 != "?" }), default: 0] += Int64(range.count) }
        }
        return .finished
    }

    private static func redirect(in head: AnswerHead) -> String? {
        guard [301, 302, 307, 308].contains(head.status), let next = head.fields.value(of: "location"),
            next.hasPrefix("http://") || next.hasPrefix("https://")
        else { return nil }
        return next
    }

    /// Remembers a redirect that failed. Its `via` parameter lists the nodes to avoid. The next request to `url`
    /// repeats this parameter, so that the holder redirects to another node.
    private func remember(_ asked: String, asDetourOf url: String) {
        guard asked != url, let mark = asked.firstIndex(of: "?") else { return }
        let query = String(asked[asked.index(after: mark)...])
        guard query.hasPrefix("via=") else { return }
        state.withLock { $0.detours[url] = query }
    }

    /// Writes the pieces if all match the manifest. Otherwise, writes none and returns the first wrong one.
    private func store(_ bytes: [UInt8], _ pieces: Range<Int>) throws -> Int? {
        let geometry = manifest.geometry
        let start = geometry.bytes(of: pieces).lowerBound
        var hasher = PieceHasher(geometry)
        return try bytes.withUnsafeBytes { bytes in
            for piece in pieces {
                let range = geometry.bytes(of: piece)
                let slice = bytes[Int(range.lowerBound - start)..<Int(range.upperBound - start)]
                hasher.update(UnsafeRawBufferPointer(rebasing: slice))
                guard hasher.finish() == manifest.pieces[piece] else { return piece }
            }
            try part.write(bytes, at: start)
            state.withLock { $0.queue.stored(pieces) }
            return nil
        }
    }

    private static func carries(_ range: Range<Int64>, of whole: Range<Int64>, _ head: AnswerHead) -> Bool {
        switch head.status {
        case 200: range == whole
        case 206:
            head.fields.value(of: "content-range")
                == "bytes \(range.lowerBound)-\(range.upperBound - 1)/\(whole.upperBound)"
        default: false
        }
    }

    private func arrived(_ count: ByteCount) {
        let received = state.withLock { state in
            state.received += count
            state.lastArrival = MonotonicClock.now()
            return state.received
        }
        progress(received)
    }

    /// Subtracts bytes that were received but cannot be used.
    private func forget(_ count: ByteCount) {
        state.withLock { $0.received -= count }
    }
}

/// Collects the bytes of one run of pieces, up to the length that was requested.
private final class RunBuffer: Sendable {
    private let capacity: Int
    private let bytes: Mutex<[UInt8]>
    private let arrived: @Sendable (ByteCount) -> Void

    init(capacity: Int, arrived: @escaping @Sendable (ByteCount) -> Void) {
        self.capacity = capacity
        self.arrived = arrived
        var bytes: [UInt8] = []
        bytes.reserveCapacity(capacity)
        self.bytes = Mutex(bytes)
    }

    /// Returns false, which ends the transfer, if there are more bytes than requested.
    func append(_ chunk: UnsafeRawBufferPointer) -> Bool {
        let fits = bytes.withLock { bytes in
            guard bytes.count + chunk.count <= capacity else { return false }
            bytes.append(contentsOf: chunk)
            return true
        }
        if fits { arrived(ByteCount(chunk.count)) }
        return fits
    }

    var count: ByteCount { bytes.withLock { ByteCount($0.count) } }
    var isFull: Bool { bytes.withLock { $0.count == capacity } }
    var content: [UInt8] { bytes.withLock(\.self) }
}
