import Claims
import Edge
import Primitives
import Storage
import Synchronization

/// Where the files of a source come from: a folder, a website or a bucket.
protocol Origin: Sendable {
    var habits: OriginHabits { get }
    /// - Throws: `OriginFailure`.
    func lookUp(_ question: OriginQuestion) async throws -> Finding
    /// Passes on bytes of one version, or fails.
    /// - Throws: `OriginFailure`; or `CancellationError` if the sink has ended the transfer.
    func read(_ bytes: Range<Int64>, of reading: OriginReading, into sink: @escaping ByteSink) async throws
    /// Nil if there is no such folder. With more than `limit` names, some may be missing.
    func list(_ folder: [String], limit: Int) async throws -> [FolderEntry]?
    /// What tells whether all bytes of a version have arrived right.
    func inspection(of reading: OriginReading) async throws -> any Inspection
    /// What the owner should know about a new source, in sentences.
    func remarks() async -> [String]
}

protocol Inspection: Sendable {
    mutating func update(_ bytes: [UInt8])
    /// - Throws: an `OriginFailure` if the bytes must not be taken for the file.
    func finish(as content: FileID) async throws
}

struct OriginHabits: Sendable {
    var timing: PathPhase.Timing
    /// Files up to this length are inspected before any of them is sent, so that their readers can get an error in words.
    var inspectedFirst = ByteCount.zero
    /// Whether questions and bytes cost allowance.
    var isRemote = true
    /// Whether bytes go to readers before their piece is complete.
    var isEager = false
}

struct OriginQuestion: Sendable {
    /// Decoded, without the source's name.
    var segments: [String]
    /// The same as it is written in a URL, perhaps with a query.
    var encoded: String
    var known: OriginFile?
    /// The device of the known file, if it is in a folder.
    var device: UInt64?
    /// False if nobody needs more than the head.
    var wantsBytes = true
    /// Whether a reader will rely on the length although no download confirms it.
    var needsSureLength = false
    /// Whether the known file is only partly cached, and would be lost by an answer with another validator.
    var isContinued = false
    var streamPart: StreamPart?
}

enum Finding: Sendable {
    case file(OriginReading, PathPhase.Terms, Presentation)
    /// Its length is known only after fetching it, which was not wanted.
    case unmeasured(mediaType: String?)
    /// There is no file, but there may be a folder.
    case folder
    case missing(HTTPStatus)
}

/// Why an origin does not give a file.
struct OriginFailure: Error, Equatable {
    /// The raw values are shown, and are keys in JSON.
    enum Cause: String, Sendable {
        case unreachable, failing, page, redirect, unreadable, changed, allowance, refused, `private`, cookie
        case tooLarge = "oversized"
        case wrongBytes = "corrupt"
    }

    let cause: Cause
    /// Completes a sentence whose subject is the origin.
    let reason: String
    /// What the owner can do.
    var advice: String?
    var pause: Duration?

    init(_ cause: Cause, _ reason: String, advice: String? = nil, pause: Duration? = nil) {
        (self.cause, self.reason, self.advice, self.pause) = (cause, reason, advice, pause)
    }

    init(_ error: any Error) {
        self = error as? OriginFailure ?? OriginFailure(.unreadable, "\(error)")
    }

    static let changed = OriginFailure(.changed, "it has changed the file meanwhile")
    static let cutShort = OriginFailure(.failing, "it has sent fewer bytes than it announced")
    static let markedPrivate = OriginFailure(.private, "it marks the file as “private” or “no-store”")

    var answer: PathPhase.Answer {
        switch cause {
        case .tooLarge where pause == nil, .private, .cookie: .absent(grace: .zero)
        // Firewalls refuse for a while, too.
        case .refused: .absent(grace: .seconds(600))
        case .unreachable, .failing, .page, .redirect, .tooLarge, .unreadable, .changed, .wrongBytes, .allowance:
            .failed(pause: pause)
        }
    }

    /// What readers are told. The errors of disks and buckets concern only the owner.
    var refusal: HTTPError {
        switch cause {
        case .refused, .private, .cookie: HTTPError(.forbidden, "The source does not share this file: \(reason).")
        case .unreachable, .failing, .page, .redirect, .tooLarge:
            HTTPError(
                pause == nil ? .badGateway : .unavailable, "This file cannot be fetched from its source: \(reason).",
                pause: pause)
        case .unreadable, .wrongBytes:
            HTTPError(.unavailable, "This node cannot read this file's source now.", pause: pause ?? .seconds(10))
        case .changed: HTTPError(.unavailable, "This file has just changed at its source.", pause: .seconds(1))
        case .allowance:
            HTTPError(.unavailable, "This node has no allowance left to fetch this file.", pause: .seconds(60))
        }
    }
}

/// One version of a file, with what has been learnt while reading it.
final class OriginReading: Sendable {
    struct State {
        /// The validator of the first response that had bytes.
        var validator: String??
        var responses = 0
        /// Whether a response to `GET` has shown the length.
        var isLengthSure = false
        var ignoresRanges = false
        /// Whether the server has turned out to make up a validator for each response.
        var isUnsteady = false
        /// The earliest first.
        var witnesses: [Witness] = []
        var lastResponseAt = Instant.zero
        /// All of a prefetched file, until the cache has it.
        var body: [UInt8]?
        /// Whether it is a static file so small that its server has read it at once. It then needs no confirmation.
        var isReadAtOnce = false
        /// Whether a program seems to make it, which may answer each query and cookie differently.
        var isGenerated = false
    }

    let file: OriginFile
    /// Whether hashes verify the bytes, so that validators do not matter.
    let isVerified: Bool
    let foundAt: Instant
    /// Set for a file in a folder, which is sent from there.
    let inPlace: SourceFile?
    /// All of a file whose length the origin has not stated.
    let spool: Spool?
    /// Whether the look-up has brought the whole file.
    let isPrefetched: Bool
    let state = Mutex(State())

    init(
        _ file: OriginFile, isVerified: Bool = false, at now: Instant = .zero, inPlace: SourceFile? = nil,
        spool: Spool? = nil, body: [UInt8]? = nil
    ) {
        (self.file, self.isVerified, foundAt, self.inPlace, self.spool) = (file, isVerified, now, inPlace, spool)
        isPrefetched = body != nil
        state.withLock { $0.body = body }
    }

    var isWhole: Bool { file.isWhole == true || state.withLock(\.ignoresRanges) }

    /// Whether its bytes arrive without a length, so that only their end will confirm the expected one.
    var isOpenEnded: Bool { state.withLock { $0.responses > 0 && !$0.isLengthSure } }

    /// Call this after each response.
    func keep(_ witness: Witness) {
        state.withLock {
            $0.lastResponseAt = max($0.lastResponseAt, witness.fetchedAt)
            guard !witness.bytes.isEmpty else { return }
            // A change shows in all that were fetched before it, so the early ones stay.
            if $0.witnesses.count == Witness.limit { $0.witnesses.removeLast() }
            $0.witnesses.append(witness)
        }
    }

    func salted() -> OriginReading {
        var file = file
        file.salt = Secret.make()
        return OriginReading(file, at: foundAt, inPlace: inPlace, spool: spool, body: state.withLock(\.body))
    }
}

/// The time of sources, which tests replace.
struct SourceClock: Sendable {
    var now: @Sendable () -> Instant
    var wallTime: @Sendable () -> WallTime
    var sleep: @Sendable (_ until: Instant) async throws -> Void

    var second: Int64 { wallTime().milliseconds / 1000 }

    func sleep(for time: Duration) async throws { try await sleep(now() + time) }

    static func real(wallTime: @escaping @Sendable () -> WallTime) -> SourceClock {
        let start = ContinuousClock.now
        return SourceClock(now: { .zero + (.now - start) }, wallTime: wallTime) {
            try await Task.sleep(until: start + ($0 - .zero))
        }
    }
}
