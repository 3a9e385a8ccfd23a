import Catalogue
import Claims
import Edge
import Foundation
import Operations
import Primitives
import Storage
import Synchronization

/// A folder of a website. A look-up is a `HEAD`, or fetches a small file at once; bytes come in ranges if the server has a strong validator.
final class WebOrigin: Origin {
    /// How often a request is repeated for another validator. Servers behind one name may each have their own.
    private static let validatorAttempts = 12
    /// For this long after a look-up, the first bytes may come with another validator.
    static let bindingTime = Duration.seconds(5)
    /// Responses within this time are taken to be of one version if their validators are the same.
    static let trustedTime = Duration.seconds(1)
    /// Beyond this many URLs with one kind of fault, all are forgotten.
    private static let urlLimit = 2000

    private struct State {
        /// URLs whose validators differ in each response.
        var unsteady: Set<String> = []
        /// URLs whose download has contradicted a look-up. They are looked up with `GET`. Each has the length that is in
        /// doubt, or zero once the file has been measured.
        var contradicted: [String: ByteCount] = [:]
        /// Until then, the server is taken to date all responses with the current second.
        var stampsUntil = Instant.zero
        /// Whether hoping for a small file has made the server begin to send all of a large one.
        var ignoresRanges = false
    }

    private let source: Source
    private let client: WebClient
    private let clock: SourceClock
    private let spools: Spool.Room
    private let state = Mutex(State())

    let habits = OriginHabits(
        timing: PathPhase.Timing(patienceWithFile: .seconds(2), pause: .seconds(5)),
        inspectedFirst: PathFile.smallLimit,
        isEager: true)

    init(_ source: Source, spoolingIn folder: PieceFolder, clock: SourceClock, download: @escaping WebClient.Download) {
        (self.source, self.clock) = (source, clock)
        client = WebClient(source: source, clock: clock, download: download)
        spools = Spool.Room(in: folder, limit: source.cache ?? Source.usualCache)
    }

    // MARK: Looking up

    func lookUp(_ question: OriginQuestion) async throws -> Finding {
        let url = source.place + question.encoded
        var answer = try await settledHead { try await ask(question, at: url) }
        if answer.status == 200,
            answer.fields.extent?.length ?? 0 > lengthLimit(inRanges: answer.fields.hasSafeRanges).bytes
        {
            // Readers would be refused for this length, and then no download would correct it.
            answer = try await client.headOfDownload(of: url)
        }
        if let status = try absence(in: answer, to: question) { return .missing(status) }
        if question.isContinued, let known = question.known, answer.fields.validator != known.tag,
            answer.fields.extent?.length == known.length.bytes
        {
            answer = try await head(of: url, with: known.tag) ?? answer
        }
        var (length, spool) = (answer.fields.extent?.length, Spool?.none)
        if length == nil, !question.needsSureLength, let known = question.known, known.length > .zero,
            known.tag == answer.fields.validator,
            known.length != state.withLock({ $0.contradicted[url] })
        {
            length = known.length.bytes
        }
        if length == nil {
            guard question.wantsBytes else { return .unmeasured(mediaType: answer.fields.mediaType) }
            (answer, spool) = try await measure(url)
            state.withLock { $0.contradicted[url]? = .zero }
            if let status = try absence(in: answer, to: question) { return .missing(status) }
            length = spool?.length ?? answer.fields.extent?.length
        }
        let (fields, isUnsteady) = (answer.fields, state.withLock { $0.unsteady.contains(url) })
        let validator = isUnsteady ? nil : fields.validator
        let digest = fields.streamPart == .playlist ? answer.body.map(Self.digest) : nil
        var file = OriginFile(
            key: url, tag: validator ?? digest ?? Secret.make(), length: ByteCount(length ?? 0),
            modified: min(fields.modified ?? .max, clock.second))
        (file.mediaType, file.coding) = (fields.mediaType, fields.coding)
        file.isWhole = validator == nil || !fields.hasSafeRanges || spool != nil ? true : nil
        guard file.length <= lengthLimit(inRanges: file.isWhole != true) else { throw spools.tooLarge }
        var (terms, presentation) = (fields.terms, fields.presentation)
        terms.hasValidator = validator != nil
        if let redirects = answer.lifetimeOfRedirects {
            terms.lifetime = min(terms.lifetime ?? .seconds(60), redirects)
            presentation.lifetime = presentation.lifetime.map { min($0, redirects.components.seconds) }
        }
        let reading = OriginReading(file, at: clock.now(), spool: spool, body: answer.body)
        let isHere = spool != nil || reading.isPrefetched
        reading.state.withLock { $0.isLengthSure = question.needsSureLength || isHere }
        reading.state.withLock {
            $0.isReadAtOnce = reading.isPrefetched && (fields.hasRanges || fields.modified != nil)
        }
        reading.state.withLock {
            $0.isGenerated = !fields.hasRanges || fields.entityTag == nil && fields.modified == nil
        }
        if isHere { reading.state.withLock { ($0.validator, $0.responses) = (.some(validator), 1) } }
        return .file(reading, terms, presentation)
    }

    private func ask(_ question: OriginQuestion, at url: String) async throws -> WebClient.Answer {
        if question.streamPart == .playlist { return try await client.smallFile(at: url) }
        if question.needsSureLength { return try await client.headOfDownload(of: url) }
        let isMedia = ["audio/", "video/"].contains(where: MediaType.of(name: question.segments.last ?? "").hasPrefix)
        guard question.wantsBytes, question.known == nil, !isMedia, !state.withLock(\.ignoresRanges) else {
            return try await head(of: url, knownLength: question.known?.length)
        }
        let answer = try await client.smallFile(at: url)
        if answer.status == 200, answer.fields.extent?.length ?? 0 > PathFile.smallLimit.bytes {
            state.withLock { $0.ignoresRanges = true }
        }
        return answer
    }

    private static func digest(of body: [UInt8]) -> String {
        var hasher = FileHasher()
        body.withUnsafeBytes { hasher.update($0) }
        return "\(hasher.finish().fileID)"
    }

    private func lengthLimit(inRanges: Bool) -> ByteCount {
        inRanges ? PieceGeometry.lengthLimit : source.cache ?? Source.usualCache
    }

    /// Waits for the end of the second in which the file has changed.
    private func settledHead(_ ask: () async throws -> WebClient.Answer) async throws -> WebClient.Answer {
        let first = try await ask()
        guard first.fields.isFromThisSecond, state.withLock({ $0.stampsUntil <= clock.now() }) else { return first }
        try await clock.sleep(for: .seconds(1))
        let second = try await ask()
        if second.fields.isFromThisSecond { state.withLock { $0.stampsUntil = clock.now() + .seconds(600) } }
        return second
    }

    private func head(of url: String, knownLength: ByteCount?) async throws -> WebClient.Answer {
        try await state.withLock { $0.contradicted[url] != nil }
            ? client.headOfDownload(of: url) : client.head(of: url, knownLength: knownLength)
    }

    /// Nil if the answer is the file; throws if it is neither that nor its absence.
    private func absence(in answer: WebClient.Answer, to question: OriginQuestion) throws -> HTTPStatus? {
        if let status = HTTPStatus(rawValue: answer.status),
            [.notFound, .gone, .unavailableForLegalReasons].contains(status)
        {
            return status
        }
        if let failure = client.failure(in: answer) { throw failure }
        let expected = question.known?.mediaType ?? MediaType.of(name: question.segments.last ?? "")
        let isUnexpected =
            question.known != nil || answer.wasRedirected && expected != MediaType.unknown
        guard answer.fields.isPage, isUnexpected, !expected.lowercased().hasPrefix("text/html") else { return nil }
        throw OriginFailure(.page, "it answers with a web page in place of the file")
    }

    /// Fetches a file, unless the response to `GET` does state its length.
    private func measure(_ url: String) async throws -> (WebClient.Answer, Spool?) {
        let spool = try Spool(in: spools)
        let isWanted: @Sendable (WebClient.Answer) -> Bool = { [client] in
            $0.status == 200 && $0.fields.extent?.length == nil && client.failure(in: $0) == nil
        }
        let answer = try await client.send("GET", url, accepting: isWanted, into: spool.append)
        guard isWanted(answer) else { return (answer, nil) }
        if let failure = spool.failure ?? answer.failure { throw failure }
        guard !answer.fields.isChunked else { return (answer, spool) }
        // A body that ends with its connection may have been cut off.
        if let stated = try? await client.head(of: url, knownLength: nil), stated.status == 200,
            stated.fields.extent?.length ?? 0 > spool.length
        {
            throw OriginFailure.cutShort
        }
        let count = Atomic<Int64>(0)
        _ = try await client.send("GET", url, accepting: isWanted) {
            count.add(Int64($0.count), ordering: .relaxed).newValue <= spool.length
        }
        guard count.load(ordering: .relaxed) == spool.length else { throw OriginFailure.changed }
        return (answer, spool)
    }

    // MARK: Reading

    func read(_ bytes: Range<Int64>, of reading: OriginReading, into sink: @escaping ByteSink) async throws {
        if let spool = reading.spool { return try await spool.read(bytes, into: sink) }
        if let body = reading.state.withLock({ $0.body.take() }) {
            guard body[Int(bytes.lowerBound)..<Int(bytes.upperBound)].withUnsafeBytes(sink) else {
                throw CancellationError()
            }
            return
        }
        do {
            try await fetch(bytes, of: reading, into: sink, reading.keep)
        } catch let failure as OriginFailure where ![.unreachable, .allowance].contains(failure.cause) {
            state.withLock {
                if $0.contradicted.count >= Self.urlLimit { $0.contradicted = [:] }
                $0.contradicted[reading.file.key] = reading.file.length
            }
            throw failure
        }
    }

    private func fetch(
        _ bytes: Range<Int64>, of reading: OriginReading, into sink: @escaping ByteSink,
        _ keep: (Witness) -> Void = { _ in }
    ) async throws {
        var (rest, attempts, validators) = (bytes, 0, Set<String?>())
        while !rest.isEmpty {
            let (transfer, began) = (RangeTransfer(rest, of: reading, into: sink), clock.now())
            let answer = try await client.send("GET", reading.file.key, range: reading.isWhole ? nil : rest) { [self] in
                mismatch(of: $0, in: reading, from: transfer.wanted.lowerBound) == nil
                    && transfer.begin($0, of: reading)
            } into: {
                transfer.take($0)
            }
            keep(transfer.witness(at: began))
            try transfer.end(with: answer.failure)
            guard !transfer.isDeclined else { throw CancellationError() }
            attempts = transfer.rest == rest ? attempts + 1 : 0
            rest = transfer.rest
            if transfer.hasBegun {
                // Without a strong validator, the rest could be of another version.
                guard rest.isEmpty || !reading.isWhole && attempts < 3 else {
                    throw answer.failure ?? OriginFailure.cutShort
                }
            } else if let failure = mismatch(of: answer, in: reading, from: rest.lowerBound) {
                let hasOtherValidator = failure == .changed && answer.fields.extent?.length == reading.file.length.bytes
                guard hasOtherValidator, !reading.isWhole else { throw failure }
                validators.insert(answer.fields.validator)
                guard attempts >= Self.validatorAttempts else { continue }
                guard noteIfUnsteady(reading.file.key, with: validators) else { throw failure }
                reading.state.withLock { $0.isUnsteady = true }
                (attempts, validators) = (0, [])
            } else {
                throw answer.failure ?? OriginFailure.cutShort
            }
        }
    }

    /// Nil if the response has bytes of this version, from the given offset or before.
    private func mismatch(of answer: WebClient.Answer, in reading: OriginReading, from offset: Int64) -> OriginFailure?
    {
        if [404, 410, 416].contains(answer.status) { return .changed }
        if let failure = client.failure(in: answer) { return failure }
        let (fields, file) = (answer.fields, reading.file)
        if fields.isPage, file.mediaType != fields.mediaType {
            return OriginFailure(.page, "it answers with a web page in place of the file")
        }
        guard let (start, length) = fields.extent, start <= offset else {
            return OriginFailure(.failing, "it sends another part of the file than it was asked for")
        }
        guard length ?? file.length.bytes == file.length.bytes, fields.coding == file.coding else { return .changed }
        guard !reading.isVerified, !reading.state.withLock(\.isUnsteady) else { return nil }
        guard let bound = reading.state.withLock(\.validator) else {
            let isSoon = clock.now() - reading.foundAt < Self.bindingTime * 2
            return isSoon || fields.validator == nil || fields.validator == file.tag ? nil : .changed
        }
        return bound != nil && bound == fields.validator ? nil : .changed
    }

    /// Tells a server that makes up a validator for each response from one that has a new version.
    private func noteIfUnsteady(_ url: String, with validators: Set<String?>) -> Bool {
        guard validators.count >= Self.validatorAttempts else { return false }
        state.withLock { $0.unsteady = ($0.unsteady.count < Self.urlLimit ? $0.unsteady : []).union([url]) }
        return true
    }

    /// Nil if no server behind this name has the file with this validator.
    private func head(of url: String, with validator: String) async throws -> WebClient.Answer? {
        var seen: Set<String?> = []
        for attempt in 1...Self.validatorAttempts where !state.withLock({ $0.unsteady.contains(url) }) {
            // A server may have another validator for `HEAD`.
            let isLast = attempt == Self.validatorAttempts
            let answer = try await isLast ? client.headOfDownload(of: url) : head(of: url, knownLength: nil)
            if [404, 410].contains(answer.status) { return nil }
            if let failure = client.failure(in: answer) { throw failure }
            if answer.fields.validator == validator { return answer }
            seen.insert(answer.fields.validator)
        }
        _ = noteIfUnsteady(url, with: seen)
        return nil
    }

    func list(_ folder: [String], limit: Int) -> [FolderEntry]? { nil }

    // MARK: Confirming

    func inspection(of reading: OriginReading) -> any Inspection { Confirmation(origin: self, reading: reading) }

    /// A file may be overwritten while the server sends it, which only a later response shows.
    fileprivate func confirm(_ reading: OriginReading, as content: FileID) async throws {
        let (url, known) = (reading.file.key, reading.state.withLock(\.self))
        guard case let validator?? = known.validator, !known.isReadAtOnce || known.responses > 1 else { return }
        if try await head(of: url, with: validator) != nil {
            for witness in known.witnesses where known.lastResponseAt - witness.fetchedAt > Self.trustedTime {
                let hasher = Mutex(Hasher())
                try await fetch(witness.bytes, of: reading) { bytes in
                    hasher.withLock { $0.combine(bytes: bytes) }
                    return true
                }
                guard hasher.withLock({ $0.finalize() }) == witness.digest else { throw OriginFailure.changed }
            }
            return
        }
        guard state.withLock({ $0.unsteady.contains(url) }) else { throw OriginFailure.changed }
        guard known.responses > 1 else { return }
        // No validator ties the ranges together, so one response has to show the same bytes.
        let hasher = Mutex(FileHasher())
        try await fetch(0..<reading.file.length.bytes, of: OriginReading(reading.file, isVerified: true)) { bytes in
            hasher.withLock { $0.update(bytes) }
            return true
        }
        guard hasher.withLock({ $0.finish().fileID }) == content else { throw OriginFailure.changed }
    }

    func remarks() async -> [String] {
        do {
            let answer = try await client.send("HEAD", source.place, within: .seconds(5))
            if answer.status == 404, URL(string: source.place)?.pathExtension.isEmpty == false,
                let file = try? await client.send("HEAD", String(source.place.dropLast()), within: .seconds(5)),
                file.status == 200, !file.fields.isPage
            {
                return ["\(source.place.dropLast()) is a file; give the address of its folder instead."]
                    + (LivePlaylist.isPlaylist(source.place.dropLast()) && source.live != true
                        ? [StreamPart.advice] : [])
            }
            // Most sites have no page for a folder.
            guard let failure = client.failure(in: answer), answer.status >= 500 || failure.cause == .cookie else {
                return []
            }
            throw failure
        } catch {
            let failure = OriginFailure(error)
            return [
                "Files of \(source.place) may not be served, since \(failure.reason)\(failure.advice.map { "; \($0)" } ?? "")."
            ]
        }
    }
}

private struct Confirmation: Inspection {
    let origin: WebOrigin
    let reading: OriginReading

    func update(_ bytes: [UInt8]) {}
    func finish(as content: FileID) async throws { try await origin.confirm(reading, as: content) }
}
