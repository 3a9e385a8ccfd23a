internal import Allowance
public import Membership
public import Overlay
public import Primitives
internal import Synchronization

// Downloads ranges of files from members.
extension PeerClient {
    /// The lowest speed of a download from a holder. A slower one is ended, since other holders have the same pieces.
    static let slowestFetch = HTTPClientRequest.Pace(bytesPerSecond: .kibibytes(4), over: .seconds(15))
    /// The same if a reader waits for the bytes.
    private static let slowestForReaders = HTTPClientRequest.Pace(bytesPerSecond: .kibibytes(16), over: .seconds(3))

    /// Downloads these bytes of a file of the given length, and passes them to `sink` in order. If the download fails,
    /// the sink may have received the beginning of the range, or nothing. The holder must answer 206 with exactly this
    /// range, or 200 if the range is the whole file.
    /// - Parameter object: names an object of a bucket that both nodes have as a source.
    public func fetch(
        _ file: FileID, bytes: Range<Int64>, of length: ByteCount, from card: ContactCard, object: [UInt8]? = nil,
        into sink: @escaping @Sendable (UnsafeRawBufferPointer) -> Bool
    ) async -> Result<Void, FetchFailure> {
        guard !bytes.isEmpty else { return .success(()) }
        return await downloadSigned(
            PeerProtocol.path(of: file) + (object.map { "?object=" + Base32.encode($0) } ?? ""),
            RangeExpectation(bytes: bytes, length: length), from: card.nodeID, at: card.url,
            slowest: object == nil ? Self.slowestFetch : Self.slowestForReaders, into: sink)
    }

    /// The same from a publisher that this node supports.
    public func fetch(_ file: FileID, bytes: Range<Int64>, of length: ByteCount, from publisher: NodeID, at url: String)
        async
        -> Result<[UInt8], FetchFailure>
    {
        let received = Mutex<[UInt8]>([])
        return await downloadSigned(
            PeerProtocol.path(of: file), RangeExpectation(bytes: bytes, length: length), from: publisher, at: url,
            slowest: Self.slowestFetch
        ) { bytes in
            received.withLock { $0 += bytes }
            return true
        }.map { received.withLock(\.self) }
    }

    /// Downloads a sample, and notes when its bytes arrive.
    public func sample(_ request: SampleRequest, at url: String) async -> SampleTiming {
        let timing = Mutex(SampleTiming())
        let began = ContinuousClock.now
        let result = await downloadSigned(
            PeerProtocol.path(of: request.file) + "?sample",
            RangeExpectation(bytes: 0..<request.size.bytes, length: request.length), from: request.holder, at: url,
            within: SampleRequest.stallLimit, slowest: Self.slowestFetch
        ) { bytes in
            timing.withLock { $0.note(ByteCount(bytes.count), after: .now - began) }
            return .now - began < SampleRequest.timeLimit
        }
        var found = timing.withLock { $0 }
        found.outcome =
            switch result {
            case .success, .failure(.declined): .arrived
            case .failure(.failed(let error)):
                [.timedOut, .stalled, .connectionLost, .truncated].contains(error) ? .broken : .refused
            case .failure(.unavailable(let status)): [403, 500, 502, 504].contains(status) ? .broken : .refused
            case .failure(.malformed): .broken
            case .failure(.unaffordable): .refused
            }
        return found
    }

    private func downloadSigned(
        _ path: String, _ expectation: RangeExpectation, from node: NodeID, at url: String,
        within limit: Duration? = nil,
        slowest: HTTPClientRequest.Pace, into sink: @escaping @Sendable (UnsafeRawBufferPointer) -> Bool
    ) async -> Result<Void, FetchFailure> {
        await signingAgain(for: node) { run, time in
            let fields = RequestSigner(identity: identity).fields(
                method: "GET", target: path, body: nil, receiver: node, run: run, at: time)
            let (outcome, answer) = await download(
                path, expectation, at: url, fields: fields, within: limit, slowest: slowest, into: sink)
            return (outcome, answer, [])
        }
    }

    /// Downloads a range. If the holder answers with anything else, the result includes the head of that answer. The
    /// head may show that the holder was restarted.
    func download(
        _ path: String, _ expectation: RangeExpectation, at url: String, fields: [HeaderField],
        within limit: Duration? = nil, slowest: HTTPClientRequest.Pace = slowestFetch,
        into sink: @escaping @Sendable (UnsafeRawBufferPointer) -> Bool
    ) async -> (Result<Void, FetchFailure>, AnswerHead?) {
        guard allowance.admitReceived(0) else { return (.failure(.unaffordable), nil) }
        let metering = await RequestMetering.paying(
            for: Self.headSize + ByteCount(path.utf8.count), answer: ByteCount(expectation.bytes.count),
            from: .replication, of: allowance)
        guard let metering else { return (.failure(.unaffordable), nil) }
        defer { metering.settle() }
        var request = HTTPClientRequest("GET", url + path, fields: fields)
        if let limit { request.timeLimit = limit }
        request.metering = metering
        request.range = expectation.bytes
        request.slowest = slowest
        (request.authority, request.confinement) = (authority, confinement)
        request.refusesPrivate = refusesPrivate
        request.answerLimit = .kibibytes(16)
        let missing = Mutex(Int64(expectation.bytes.count))
        do throws(HTTPClientError) {
            let answer = try await (fileClient ?? httpClient).download(request, accepting: expectation.isMet) {
                buffer in
                let fits = missing.withLock { missing in
                    missing -= Int64(buffer.count)
                    return missing >= 0
                }
                return fits && allowance.admitReceived(buffer.count) && sink(buffer)
            }
            guard expectation.isMet(by: answer.head) else {
                return (.failure(FetchFailure(status: answer.status)), answer.head)
            }
        } catch {
            let tooMany = missing.withLock { $0 < 0 }
            return (.failure(tooMany ? .malformed : FetchFailure(error)), nil)
        }
        return (missing.withLock { $0 } == 0 ? .success(()) : .failure(.malformed), nil)
    }
}

/// Checks whether an answer has exactly the requested range.
struct RangeExpectation: Sendable {
    let bytes: Range<Int64>
    let length: ByteCount

    func isMet(by head: AnswerHead) -> Bool {
        guard head.fields.value(of: "content-length") == String(bytes.count) else { return false }
        switch head.status {
        case 200: return bytes == 0..<length.bytes
        case 206:
            let range = "bytes \(bytes.lowerBound)-\(bytes.upperBound - 1)/\(length.bytes)"
            return head.fields.value(of: "content-range") == range
        default: return false
        }
    }
}

/// Why a download did not receive all requested bytes of a file.
public enum FetchFailure: Error, Hashable, Sendable {
    /// The holder does not have the bytes or cannot afford to send them. The status is usually 404, 410, 416, 429 or
    /// 503, or that of a redirect.
    case unavailable(status: Int)
    /// The holder sent something other than the requested bytes.
    case malformed
    /// The sink ended the download.
    case declined
    /// The part of this node's allowance for copying files is used up.
    case unaffordable
    case failed(HTTPClientError)

    init(status: Int) {
        switch status {
        case 200, 206: self = .malformed
        case 300...599: self = .unavailable(status: status)
        default: self = .malformed
        }
    }

    init(_ error: HTTPClientError) {
        switch error {
        case .declined: self = .declined
        case .unaffordable: self = .unaffordable
        case .badRequest, .unresolved, .unreachable, .confined, .timedOut, .stalled, .connectionLost, .requestUnread,
            .truncated, .answerTooLarge, .tooManyRedirects, .notHTTP, .untrusted, .unreadable, .sourceTooShort,
            .cancelled, .busy, .stopped, .other:
            self = .failed(error)
        }
    }
}
