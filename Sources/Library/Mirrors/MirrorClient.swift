public import Catalogue
import Crypto
import Edge
public import Operations
public import Overlay
public import Primitives
import Synchronization
public import Transport

/// Reads files from a plain web server, and says whether they are the right ones.
public struct MirrorClient: Sendable {
    /// Like `HTTPClient.download`.
    public typealias Download =
        @Sendable (
            HTTPClientRequest, @escaping @Sendable (AnswerHead) -> Bool,
            @escaping @Sendable (UnsafeRawBufferPointer) -> Bool
        )
        async throws(HTTPClientError) -> HTTPClientResponse

    private struct Received {
        var count: Int64 = 0
        var tail: [UInt8] = []
        var hasher = FileHasher()
        var timing = SampleTiming()
    }

    /// Archives end with a checksum, so their last bytes tell versions apart that have one date.
    private static let tailLength = 128
    private static let refusals: [Int: MirrorAnswer] = [429: .limited, 503: .busy]
    private static let timeout = OutsideHolder.longestProbe

    private let mirror: MirrorSettings
    private let web: WebClient
    private let browser: WebClient
    /// That of the latest connection.
    private let roundTrip: Watched<Duration?>

    /// - Parameter fields: replace those by which a server knows this node's requests.
    public init(
        of mirror: MirrorSettings, fields: [HeaderField]? = nil, now: @escaping @Sendable () -> WallTime,
        download: @escaping Download
    ) {
        var source = Source()
        (source.url, source.follow) = (mirror.url, mirror.follow)
        let roundTrip = Watched<Duration?>(nil)
        (self.mirror, self.roundTrip) = (mirror, roundTrip)
        func client(sending fields: [HeaderField]) -> WebClient {
            WebClient(source: source, clock: .real(wallTime: now)) { request, accepting, sink throws(HTTPClientError) in
                var request = request
                request.fields = fields
                request.slowest = HTTPClientRequest.Pace(bytesPerSecond: .kibibytes(4), over: .seconds(15))
                request.connected = { time in roundTrip.withLock { $0 = time } }
                return try await download(request, accepting, sink)
            }
        }
        // Walls go by these two fields.
        let asBrowser = PeerClient.browserFields.map { field in
            switch field.name {
            case "User-Agent": HeaderField(name: field.name, value: field.value + " Potluck")
            case "Accept": HeaderField(name: field.name, value: "text/html,application/xhtml+xml,*/*;q=0.8")
            default: field
            }
        }
        // A site that hands its readers to this node must do the same with these requests, so they lack its mark.
        let asProgram = [
            ("User-Agent", "Potluck/\(PotluckVersion.version) (like curl/8 and Wget/1)"), ("Accept", "*/*"),
            ("Accept-Encoding", "identity"),
        ].map(HeaderField.init)
        (web, browser) = (client(sending: fields ?? asProgram), client(sending: fields ?? asBrowser))
    }

    /// Asks as a browser does. If that meets a page or a refusal, other programs may still get the file.
    public func probe(_ copy: MirrorCopy, after seen: MirrorVersion? = nil) async -> MirrorAnswer {
        await judging {
            guard copy != .root else {
                _ = try await web.send("HEAD", mirror.url, within: Self.timeout)
                return .fault(.missing)
            }
            // A wall often redirects to its puzzle.
            let first: (answer: MirrorAnswer, status: Int)?
            do { first = try await probe(copy, after: seen, by: browser) } catch let failure as OriginFailure
                where failure.cause == .redirect
            { first = nil }
            if let first,
                [206, 404, 410, 416].contains(first.status) || first.status == 200 && first.answer != .fault(.page)
            {
                return first.answer
            }
            let (second, status) = try await probe(copy, after: seen, by: web)
            if let refusal = Self.refusals[status] { return refusal }
            guard case .found(var version, _) = second else { return second }
            version.isWalled = true
            return .found(version)
        }
    }

    /// Uses `GET` where it can, since signed URLs and many servers answer `HEAD` differently.
    private func probe(_ copy: MirrorCopy, after seen: MirrorVersion?, by web: WebClient) async throws -> (
        answer: MirrorAnswer, status: Int
    ) {
        if seen?.hasRanges == false {
            let answer = try await web.send("HEAD", mirror.url(of: copy.path), within: Self.timeout)
            if fault(in: answer, for: copy) == nil, answer["accept-ranges"] != "bytes" {
                return (.found(answer.version(tail: nil)), answer.status)
            }
        }
        let range = max(0, copy.length.bytes - Int64(Self.tailLength))..<copy.length.bytes
        let (answer, bytes) = try await read(range, of: copy, by: web)
        return (
            fault(in: answer, for: copy).map(MirrorAnswer.fault) ?? .found(answer.version(tail: bytes)), answer.status
        )
    }

    /// Downloads the whole file.
    public func check(_ copy: MirrorCopy, hasRanges: Bool) async -> MirrorAnswer {
        await judging {
            let received = Mutex(Received())
            let began = ContinuousClock.now
            let answer = try await web.send("GET", mirror.url(of: copy.path)) {
                fault(in: $0, for: copy) == nil
            } into: { bytes in
                received.withLock { received in
                    if received.count < SampleRequest.sizes.upperBound.bytes {
                        received.timing.note(ByteCount(bytes.count), after: .now - began)
                    }
                    received.count += Int64(bytes.count)
                    received.tail = (received.tail + bytes.suffix(Self.tailLength)).suffix(Self.tailLength)
                    received.hasher.update(bytes)
                    return received.count <= copy.length.bytes
                }
            }
            if let refusal = Self.refusals[answer.status] { return refusal }
            if let fault = fault(in: answer, for: copy) { return .fault(fault) }
            return try received.withLock { received in
                if let failure = answer.failure, received.count <= copy.length.bytes { throw failure }
                let version = answer.version(tail: hasRanges ? received.tail : nil)
                guard received.hasher.finish().fileID == copy.file else {
                    return .fault(.different(mark: version.mark))
                }
                return .found(version, speed: received.timing.speed(ofServerAt: roundTrip.value))
            }
        }
    }

    /// Verifies some blocks of the version that a probe has shown.
    public func check(_ proofs: [BlockProof], of copy: MirrorCopy, as version: MirrorVersion) async -> MirrorAnswer {
        await judging {
            for proof in proofs {
                let (answer, bytes) = try await read(
                    PieceGeometry(length: copy.length).bytes(ofBlock: proof.block), of: copy, by: web)
                if let refusal = Self.refusals[answer.status] { return refusal }
                if let fault = fault(in: answer, for: copy) { return .fault(fault) }
                guard let bytes else { return .inconclusive }
                guard proof.matches(bytes) else { return .fault(.different(mark: version.mark)) }
            }
            return proofs.isEmpty ? .inconclusive : .found(version)
        }
    }

    public func sample(_ copy: MirrorCopy) async -> LineSpeed? {
        let received = Mutex(Received())
        let began = ContinuousClock.now
        let size = min(copy.length, SampleRequest.sizes.upperBound).bytes
        _ = try? await web.send("GET", mirror.url(of: copy.path), range: 0..<size, within: SampleRequest.stallLimit) {
            fault(in: $0, for: copy) == nil
        } into: { bytes in
            received.withLock { received in
                received.timing.note(ByteCount(bytes.count), after: .now - began)
                received.count += Int64(bytes.count)
                return received.count <= size && .now - began < SampleRequest.timeLimit
            }
        }
        let time = ContinuousClock.now - began
        return received.withLock { received in
            let isCrawling = received.count > 0 && time >= SampleRequest.timeLimit
            return isCrawling
                ? .measured(BitRate(bytesPerSecond: Double(received.count) / time.inSeconds))
                : received.timing.speed(ofServerAt: roundTrip.value)
        }
    }

    // MARK: -

    /// The bytes are nil unless the server has sent just this range.
    private func read(_ range: Range<Int64>, of copy: MirrorCopy, by web: WebClient) async throws -> (
        WebClient.Answer, [UInt8]?
    ) {
        let received = Mutex<[UInt8]>([])
        let expected = "bytes \(range.lowerBound)-\(range.upperBound - 1)/\(copy.length.bytes)"
        let isRange = { @Sendable (answer: WebClient.Answer) in
            answer.status == 206 && answer["content-range"] == expected
        }
        let answer = try await web.send(
            "GET", mirror.url(of: copy.path), range: range, within: Self.timeout, accepting: isRange
        ) { bytes in
            received.withLock { received in
                received += bytes
                return received.count <= range.count
            }
        }
        guard isRange(answer) else { return (answer, nil) }
        let bytes = received.withLock(\.self)
        if let failure = answer.failure, bytes.count < range.count { throw failure }
        return (answer, bytes)
    }

    /// What the head alone shows.
    private func fault(in answer: WebClient.Answer, for copy: MirrorCopy) -> MirrorFault? {
        switch answer.status {
        case 200, 206: break
        // A bucket that may not be listed answers 403 for what it lacks.
        case 403, 404, 410: return .missing
        case 416: return .different(mark: nil)
        default: return .refused("answers with the status \(answer.status)")
        }
        if answer["etag"].flatMap({ FileID($0.filter { $0 != "\"" }) }) != nil {
            return .refused("hands its requests to a Potluck node")
        }
        let length = answer.fields.extent?.length
        if length != copy.length.bytes, answer.fields.isPage { return .page }
        if let coding = answer["content-encoding"], coding != "identity" {
            return .refused("sends “Content-Encoding: \(coding.excerpt)”, so that browsers would save other bytes")
        }
        return length ?? copy.length.bytes == copy.length.bytes ? nil : .different(mark: nil)
    }

    private func judging(_ body: () async throws -> MirrorAnswer) async -> MirrorAnswer {
        do { return try await body() } catch {
            let failure = OriginFailure(error)
            if Task.isCancelled { return .inconclusive }
            if failure.cause == .allowance { return .fault(.unaffordable) }
            guard failure.cause == .redirect else { return .silent(failure.reason) }
            return .fault(.refused(failure.reason.trimmingPrefix("it ") + (failure.advice.map { " (\($0))" } ?? "")))
        }
    }
}

extension WebClient.Answer {
    fileprivate subscript(name: String) -> String? { fields.head.fields.value(of: name) }

    /// - Parameter tail: the file's last bytes; nil if the server sends no ranges.
    fileprivate func version(tail: [UInt8]?) -> MirrorVersion {
        // Some programs give each response its own date.
        let validator = self["etag"] ?? self["last-modified"].flatMap { $0 == self["date"] ? nil : $0 }
        let hash = SHA256.hash(data: Array((validator ?? "").trimmingPrefix("W/").utf8) + (tail ?? []))
        var version = MirrorVersion(mark: hash.prefix(8).reduce(0) { $0 << 8 | UInt64($1) })
        (version.hasRanges, version.hasValidator) = (tail != nil, self["etag"] ?? self["last-modified"] != nil)
        version.isShared = self["access-control-allow-origin"] == "*" && !wasRedirected
        version.tag = self["etag"].flatMap { $0.utf8.count <= 80 ? $0 : nil }
        version.modified = self["last-modified"].flatMap(HTTPDate.second)
        if let type = self["content-type"], type.lowercased().hasPrefix("text/"), !type.lowercased().contains("utf-16"),
            tail?.contains(where: { $0 < 0x20 && !"\t\n\u{C}\r\u{1B}".utf8.contains($0) }) == true
        {
            version.wrongType = String(type.prefix { $0 != ";" }).excerpt
        }
        return version
    }
}
