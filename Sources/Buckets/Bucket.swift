public import Allowance
import Crypto
import Foundation
public import Operations
public import Primitives
public import Storage
import Synchronization
public import Transport
import XMLTree

/// Sends signed requests to a folder of an S3 bucket, and repeats them as Amazon advises.
public final class Bucket: Sendable {
    /// Like `PeerClient.download`.
    public typealias Exchange =
        @Sendable (HTTPClientRequest, TrafficClass?, @escaping @Sendable (AnswerHead) -> Bool, @escaping ByteSink)
        async throws(HTTPClientError) -> HTTPClientResponse

    struct Request {
        var method = "GET"
        /// Below the folder; nil for the bucket itself.
        var key: String?
        var query: [String: String] = [:]
        var fields: [String: String] = [:]
        var body: [UInt8]?
        var traffic = TrafficClass.serving
        /// The body of the answer goes to the sink, and another attempt asks only for the rest.
        var download: (bytes: Range<Int64>, sink: ByteSink)?
        /// Whether a long transfer would have to begin again. It is then tried for about a minute.
        var hasMuchToLose = false
        /// Whether the transfer ends after the head of a successful answer.
        var needsOnlyHead = false

        var isWrite: Bool { ["PUT", "POST"].contains(method) }
        var operation: BucketHealth.Operation {
            key == nil ? .listing : download != nil ? .read : method == "PUT" ? .write : .other
        }
    }

    private static let attemptLimits = (usual: 6, long: 10)
    private static let firstPause = Duration.milliseconds(100)
    /// A server that asks for a longer pause is tried again after this one.
    private static let longestPause = Duration.seconds(30)
    private static let keysLifetime = Duration.seconds(2)
    /// Amazon refuses requests whose time is 15 minutes off.
    private static let skewLimit = 300.0

    public let settings: BucketSettings
    private let environment: [String: String]
    private let exchange: Exchange
    let health = Mutex(BucketHealth())
    private let foundKeys = Mutex<(keys: BucketKeys?, at: ContinuousClock.Instant)?>(nil)
    /// How many seconds the bucket's clock is ahead.
    let skew = Mutex(0.0)
    /// Whether its server is known to say in the words of S3 that an object is missing.
    private let explainsAbsence = Atomic(false)
    private let address: (url: String, region: String)?
    /// The latest trial of the address with the bucket in its host name, and that address if the server has taken it.
    private let hostTrial = Mutex<(task: Task<Void, Never>, at: ContinuousClock.Instant)?>(nil)
    private let namedURL = Mutex<String?>(nil)

    public init(_ settings: BucketSettings, environment all: [String: String], exchange: @escaping Exchange) {
        let environment = all.mapValues { $0.trimmingCharacters(in: .whitespacesAndNewlines) }.filter { !$1.isEmpty }
        (self.settings, self.environment, self.exchange) = (settings, environment, exchange)
        address = Self.address(of: settings, environment)
    }

    /// Amazon wants the bucket in the host name, where its certificate allows no dots. Most other servers take it in the path.
    static func address(of settings: BucketSettings, _ environment: [String: String]) -> (url: String, region: String)?
    {
        let region = settings.region ?? environment["AWS_REGION"] ?? environment["AWS_DEFAULT_REGION"] ?? "us-east-1"
        let (bucket, amazon) = (settings.bucket, "s3.\(region).amazonaws.com")
        guard BucketSettings.isRegion(region) else { return nil }
        guard let endpoint = settings.endpoint ?? environment["AWS_ENDPOINT_URL_S3"] ?? environment["AWS_ENDPOINT_URL"]
        else {
            return (bucket.contains(".") ? "https://\(amazon)/\(bucket)" : "https://\(bucket).\(amazon)", region)
        }
        return BucketSettings.isEndpoint(endpoint)
            ? (endpoint + (endpoint.hasSuffix("/") ? "" : "/") + bucket, region) : nil
    }

    /// A sentence for the operator.
    public var problem: String? { health.withLock(\.problem).map { "\(named($0))" } }
    public var isReadable: Bool { health.withLock(\.isReadable) }
    /// Whether it has just failed to answer.
    public var isDown: Bool { health.withLock(\.isDown) }

    /// Shows one node that another has this folder with the same secret key, and nobody else anything. Nil without keys.
    public func proof(by sender: NodeID, to receiver: NodeID) -> Bytes32? {
        guard let keys = try? keys() else { return nil }
        let message = Array("potluck bucket v1 \(sender) \(receiver) \(settings.url)".utf8)
        return Bytes32(
            Array(HMAC<SHA256>.authenticationCode(for: message, using: SymmetricKey(data: Array(keys.secret.utf8)))))
    }

    /// - Throws: `BucketError`; or `CancellationError`, also if the sink has ended the transfer.
    @discardableResult
    func perform(_ first: Request) async throws -> (head: AnswerHead, document: Element?) {
        var (request, attempts) = (first, 1)
        while true {
            let rest = request.download?.bytes
            do {
                let answer = try await attempt(&request)
                health.withLock { $0.note(nil, of: request.operation) }
                return answer
            } catch let error as BucketError {
                if request.download?.bytes != rest, error.kind == .passing || request.traffic == .replication {
                    (attempts, request.hasMuchToLose) = (1, request.traffic == .replication)
                }
                guard error.kind == .passing || error.kind == .unreachable && request.hasMuchToLose,
                    attempts < (request.hasMuchToLose ? Self.attemptLimits.long : Self.attemptLimits.usual)
                else {
                    throw error.kind == .missing && request.key != nil
                        ? named(error) : failure(error, of: request.isWrite ? .write : request.operation)
                }
                // The pauses are random, so that many requests do not come back together.
                let factor = Double(1 << attempts) * Double.random(in: 0.25...0.5)
                let pause: Duration = Self.firstPause * factor
                try await Task.sleep(for: pause + min(error.pause ?? .zero, Self.longestPause))
                attempts += 1
            }
        }
    }

    /// Notes an error for the operator.
    func failure(_ error: BucketError, of operation: BucketHealth.Operation = .other) -> BucketError {
        health.withLock { $0.note(error, of: operation) }
        return named(error)
    }

    static let notS3 = BucketError("does not answer as S3 does; check “endpoint”")

    private func named(_ error: BucketError) -> BucketError {
        var named = error
        named.bucket = settings.url
        return named
    }

    private func keys() throws(BucketError) -> BucketKeys? {
        if let found = foundKeys.withLock({ $0 }), .now - found.at < Self.keysLifetime { return found.keys }
        let keys = try BucketKeys.find(in: settings.keys, environment)
        foundKeys.withLock { $0 = (keys, .now) }
        return keys
    }

    private func attempt(_ request: inout Request) async throws -> (head: AnswerHead, document: Element?) {
        let (keys, number, download, version) = (
            try keys(), UInt64.random(in: 0 ... .max), request.download, request.fields["If-Match"]
        )
        let usedSkew = skew.withLock(\.self)
        let progress = Mutex((received: 0, isDeclined: false))
        let named = namedURL.withLock(\.self)
        let signed = try signed(request, at: named, with: keys, skew: usedSkew)
        if !request.isWrite { health.withLock { $0.beginRead(number) } }
        defer { health.withLock { $0.endRead(number) } }
        let onlyHead = Mutex<AnswerHead?>(nil)
        let isExpected: @Sendable (AnswerHead) -> Bool = { [needsOnlyHead = request.needsOnlyHead] head in
            if needsOnlyHead, head.status < 300 {
                onlyHead.withLock { $0 = head }
                return true
            }
            return download.map { Self.has($0.bytes, head) && version ?? head.tag == head.tag } ?? false
        }
        let answer: HTTPClientResponse
        do {
            answer = try await exchange(signed, settings.isFree ? nil : request.traffic, isExpected) { bytes in
                self.health.withLock { $0.received(bytes.count, in: number) }
                let isTaken = download?.sink(bytes) == true
                progress.withLock { $0 = ($0.received + bytes.count, !isTaken) }
                return isTaken
            }
        } catch {
            if let head = onlyHead.withLock({ $0 }) { return (head, nil) }
            let (received, isDeclined) = progress.withLock { $0 }
            guard !isDeclined, error != .cancelled, error != .stopped else { throw CancellationError() }
            request.download = download.map { ($0.bytes.dropFirst(received), $0.sink) }
            throw BucketError(error)
        }
        // Amazon sends spaces while it works.
        let document = answer.status == 206 ? nil : try? Element(xml: Array(answer.body.drop { $0 <= 0x20 }))
        if let error = BucketError(answer.head, document: document, keys: keys) {
            if answer.head.status == 404, error.isFromS3 { explainsAbsence.store(true, ordering: .relaxed) }
            if answer.head.status == 404, !error.isFromS3, request.method != "HEAD", request.key != nil,
                explainsAbsence.load(ordering: .relaxed) || keys != nil && !answer.body.isEmpty
            {
                throw BucketError(
                    "is behind a server that answers with its own 404; check that server and “endpoint”", .passing)
            }
            if let error = clockError(answer.head, usedSkew: usedSkew) { throw error }
            if named == nil, [400, 403].contains(answer.status), await takesHostName(with: keys, skew: usedSkew) {
                throw BucketError("wants its name in the host name", .passing)
            }
            throw error
        }
        guard download == nil || isExpected(answer.head) else {
            throw answer.status == 206 ? BucketError("has another version of an object", .missing) : Self.notS3
        }
        return (answer.head, document)
    }

    /// Some providers refuse a bucket in the path, each in its own words. So a listing in the other form decides.
    private func takesHostName(with keys: BucketKeys?, skew: Double) async -> Bool {
        guard var parts = address.flatMap({ URLComponents(string: $0.url) }), parts.path == "/" + settings.bucket,
            let host = parts.host, host.contains("."), IPAddress(host) == nil
        else { return false }
        (parts.host, parts.path) = (settings.bucket + "." + host, "")
        let listing = Request(query: ["list-type": "2", "max-keys": "1", "prefix": settings.folder])
        guard let url = parts.string, let request = try? signed(listing, at: url, with: keys, skew: skew) else {
            return false
        }
        await hostTrial.withLock { trial in
            if let trial, .now - trial.at < Self.longestPause { return trial.task }
            let task = Task { [self] in
                let answer = try? await exchange(
                    request, settings.isFree ? nil : .serving, { _ in false }, { _ in false })
                guard let answer, (try? Element(xml: answer.body))?.name == "ListBucketResult" else { return }
                namedURL.withLock { $0 = url }
            }
            trial = (task, .now)
            return task
        }.value
        return namedURL.withLock { $0 != nil }
    }

    private static func has(_ bytes: Range<Int64>, _ head: AnswerHead) -> Bool {
        head.status == 206
            ? head.fields.value(of: "content-range")?.hasPrefix("bytes \(bytes.lowerBound)-\(bytes.upperBound - 1)/")
                == true
            : head.status == 200 && bytes.lowerBound == 0 && head.fields.value(of: "content-length") == "\(bytes.count)"
    }

    /// Servers word this refusal differently, and not at all for `HEAD`. So their `Date` decides.
    private func clockError(_ head: AnswerHead, usedSkew: Double) -> BucketError? {
        guard [400, 403].contains(head.status), let ahead = head.date("date")?.timeIntervalSinceNow,
            max(abs(ahead), abs(usedSkew)) > Self.skewLimit
        else { return nil }

        let isNews = abs(ahead - usedSkew) > Self.skewLimit
        skew.withLock { $0 = abs(ahead) > Self.skewLimit ? ahead : 0 }
        return BucketError(
            "has a clock that differs from this machine's by \(Int(abs(ahead)) / 60) minutes; correct one of them",
            isNews ? .passing : .refused)
    }

    private func signed(_ request: Request, at named: String?, with keys: BucketKeys?, skew: Double) throws(BucketError)
        -> HTTPClientRequest
    {
        guard let (url, region) = address else {
            throw BucketError("has no valid address; correct AWS_ENDPOINT_URL and AWS_REGION")
        }
        let path = request.key.map { PercentEncoding.encode(settings.folder + $0).replacing("%2F", with: "/") } ?? ""
        let query = request.query.sorted(by: <).map { "\($0)=\(PercentEncoding.encode($1))" }.joined(separator: "&")
        var fields = request.fields
        fields["x-amz-content-sha256"] = Bytes32(Array(SHA256.hash(data: request.body ?? [])))?.hexadecimal
        fields["x-amz-security-token"] = keys?.token
        if request.body != nil { fields["Content-Type"] = "application/octet-stream" }
        // A bucket with Object Lock takes nothing without it.
        if request.method == "PUT" {
            fields["Content-MD5"] = Data(Insecure.MD5.hash(data: request.body ?? [])).base64EncodedString()
        }
        let target = "\(named ?? url)/\(path)" + (query.isEmpty ? "" : "?" + query)
        keys?.sign(request.method, target, &fields, in: region, at: Date(timeIntervalSinceNow: skew))
        var signed = HTTPClientRequest(request.method, target, fields: fields.map(HeaderField.init), body: request.body)
        (signed.range, signed.answerLimit) = (request.download?.bytes, .mebibytes(20))
        // Joining the parts of an upload can take minutes.
        let isJoining = request.method == "POST" && request.query["uploadId"] != nil
        signed.slowest = HTTPClientRequest.Pace(
            bytesPerSecond: ByteCount(1000), over: .seconds(isJoining ? 900 : request.isWrite ? 60 : 20))
        return signed
    }
}

extension AnswerHead {
    var tag: String? { fields.value(of: "etag") }

    func date(_ field: String) -> Date? { fields.value(of: field).flatMap(Self.dateFormat.date) }

    private static let dateFormat = {
        let format = DateFormatter()
        (format.locale, format.timeZone, format.dateFormat) = (
            Locale(identifier: "en_US_POSIX"), .gmt, "EEE, dd MMM yyyy HH:mm:ss 'GMT'"
        )
        return format
    }()
}
