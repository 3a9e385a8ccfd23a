internal import CCurl
internal import Glibc
internal import Primitives

/// A transfer in progress: its libcurl handle, and the part of the answer received so far. Used only on the client's
/// thread.
final class HTTPClientTransfer {
    /// The maximum size of an answer's head, in bytes. The heads that nodes send are shorter.
    private static let headLimit = 64 << 10
    /// The time limit for establishing a connection.
    private static let connectLimit = Duration.seconds(5)
    /// So much of the wait for a name server counts towards no time limit. glibc asks up to three, and waits 5 s for each.
    static let lookupGrace = Duration.seconds(10)
    /// While an answer arrives, its cost is checked each time this many bytes or this many chunks have been received.
    /// Receiving an answer costs allowance, since this node sends acknowledgements. A fast answer arrives in chunks of
    /// 16 KiB. Chunks are counted too, because the acknowledgements of tiny packets take more bytes than the answer
    /// itself.
    private static let bytesBetweenChecks = 64 << 10
    private static let piecesBetweenChecks = 4

    let handle: UnsafeMutableRawPointer
    let order: HTTPClientJob
    private let connections: HTTPConnectionMeter
    /// The descriptor of the connection that the request uses. Nil if the allowance is not charged for the request.
    private var connection: Int32?
    private var sinceCheck = (bytes: 0, pieces: 0)
    private var fieldList: UnsafeMutablePointer<curl_slist>?
    private var addressList: UnsafeMutablePointer<curl_slist>?
    private let errorText: UnsafeMutablePointer<CChar>

    private var head = AnswerHead(status: 0, fields: [])
    private var headLength = 0
    private var body: [UInt8] = []
    private var destination = Destination.undecided
    /// How many bytes of the upload's source were read.
    private var readSoFar = ByteCount.zero
    /// Nil unless the host's name is being looked up.
    private var lookupBegan: ContinuousClock.Instant?
    /// What was added to the time limits.
    private var grace = Duration.zero
    /// The descriptor that a paused upload waits for.
    private(set) var pausedSource: Int32?
    /// The error with which a callback ended the transfer. libcurl's result code does not identify this error.
    private var verdict: HTTPClientError?
    /// Whether the request's confinement has refused the address that was tried last.
    private var isConfined = false
    /// Why libcurl has not taken one of the options.
    private var refusal: CURLcode?

    private enum Destination {
        case undecided
        case memory
        case sink(@Sendable (UnsafeRawBufferPointer) -> Bool)
    }

    /// - Parameter connections: must outlive libcurl's connections.
    init(_ order: HTTPClientJob, on connections: HTTPConnectionMeter) throws(HTTPClientError) {
        guard let handle = curl_easy_init() else { throw .other("libcurl has no memory") }
        self.handle = handle
        self.order = order
        self.connections = connections
        errorText = .allocate(capacity: Int(CURL_ERROR_SIZE))
        errorText.initialize(repeating: 0, count: Int(CURL_ERROR_SIZE))
        try prepare(order.request)
        if let refusal {
            throw .other("this system's libcurl refuses an option (\(String(cString: curl_easy_strerror(refusal))))")
        }
    }

    deinit {
        curl_easy_cleanup(handle)
        curl_slist_free_all(fieldList)
        curl_slist_free_all(addressList)
        errorText.deallocate()
    }

    /// The transfer that a handle belongs to.
    static func of(_ handle: UnsafeMutableRawPointer) -> HTTPClientTransfer? {
        var pointer: UnsafeMutableRawPointer?
        guard curl_get_pointer(handle, CURLINFO_PRIVATE, &pointer) == CURLE_OK else { return nil }
        return pointer.map { Unmanaged<HTTPClientTransfer>.fromOpaque($0).takeUnretainedValue() }
    }

    /// The transfer's outcome. An error from a callback takes precedence over libcurl's result.
    func outcome(of code: CURLcode) -> Result<HTTPClientResponse, HTTPClientError> {
        if let verdict { return .failure(verdict) }
        if code == CURLE_COULDNT_CONNECT, isConfined { return .failure(.confined) }
        if code == CURLE_OPERATION_TIMEDOUT, lookupBegan != nil { return .failure(.unresolved) }
        // If a server refuses an upload, it sends an answer and closes the connection. The outcome is then this answer,
        // and not the failed write.
        let refusedUpload = code == CURLE_SEND_ERROR && head.status >= 400
        // A Unix socket that is closed with nothing left to read gives no error, but the end of the stream.
        if order.request.unixSocket != nil, head.status == 0, [CURLE_SEND_ERROR, CURLE_RECV_ERROR].contains(code) {
            return .failure(.requestUnread)
        }
        guard code == CURLE_OK || refusedUpload else {
            return .failure(HTTPClientError(code, detail: String(cString: errorText)))
        }
        guard head.status >= 200 else { return .failure(.notHTTP) }
        var url: UnsafePointer<CChar>?
        curl_get_string(handle, CURLINFO_EFFECTIVE_URL, &url)
        return .success(
            HTTPClientResponse(head: head, body: body, url: url.map { String(cString: $0) } ?? order.request.url))
    }

    /// Continues a paused upload. Call this when the upload's source has data or has ended.
    func resume() {
        pausedSource = nil
        curl_easy_pause(handle, CURLPAUSE_CONT)
    }

    /// Call this before libcurl goes on. It counts a look-up towards its time limits, and would blame a host for a silent name server.
    /// Longer limits for all requests would instead delay the change from a dead host or address to the next.
    func allowForLookup() {
        guard let lookupBegan else { return }
        grace = max(grace, min(.seconds((.now - lookupBegan).components.seconds), Self.lookupGrace))
        setTimeLimits()
    }

    // MARK: Request

    private func setTimeLimits() {
        set(CURLOPT_CONNECTTIMEOUT_MS, Int((Self.connectLimit + grace).wholeMilliseconds))
        if let limit = order.request.timeLimit {
            set(CURLOPT_TIMEOUT_MS, max(1, Int((limit + grace).wholeMilliseconds)))
        }
    }

    private func prepare(_ request: HTTPClientRequest) throws(HTTPClientError) {
        let context = Unmanaged.passUnretained(self).toOpaque()
        set(CURLOPT_PRIVATE, context)
        set(CURLOPT_ERRORBUFFER, errorText)
        set(CURLOPT_NOSIGNAL, 1)
        check(curl_set_quick_exit(handle))
        set(CURLOPT_URL, request.url)
        check(curl_allow_only_http(handle))
        set(CURLOPT_HTTP_VERSION, Int(CURL_HTTP_VERSION_1_1))
        // The path is signed, so libcurl must not change it.
        set(CURLOPT_PATH_AS_IS, 1)
        // An empty text makes libcurl ignore the proxy settings of the environment.
        if !request.usesProxy { set(CURLOPT_PROXY, "") }
        set(CURLOPT_SUPPRESS_CONNECT_HEADERS, 1)
        set(CURLOPT_TCP_KEEPALIVE, 1)
        set(CURLOPT_BUFFERSIZE, 128 << 10)
        if let path = request.unixSocket { set(CURLOPT_UNIX_SOCKET_PATH, path) }
        if let address = request.address {
            let host = if case .v4 = address { "\(address)" } else { "[\(address)]" }
            // Connects to this address instead of the URL's host, and keeps the port.
            addressList = curl_slist_append(nil, "::\(host):")
            check(curl_set_list(handle, CURLOPT_CONNECT_TO, addressList))
        }
        set(CURLOPT_FOLLOWLOCATION, request.redirects > 0 ? 1 : 0)
        set(CURLOPT_MAXREDIRS, request.redirects)
        // This option replaces the system's file of certificate authorities. libcurl still trusts the system's
        // authorities, since it also finds them in the system's certificate folder.
        if let authority = request.authority { set(CURLOPT_CAINFO, authority) }
        if !request.checksCertificate {
            for option in [CURLOPT_SSL_VERIFYPEER, CURLOPT_SSL_VERIFYHOST] { set(option, 0) }
        }
        if let address = request.localAddress { set(CURLOPT_INTERFACE, "host!\(address)") }
        if request.opensConnection {
            set(CURLOPT_FRESH_CONNECT, 1)
            set(CURLOPT_FORBID_REUSE, 1)
        }
        if let most = request.mostBytesPerSecond { set(CURLOPT_MAX_RECV_SPEED_LARGE, most) }
        setTimeLimits()
        if let slowest = request.slowest {
            set(CURLOPT_LOW_SPEED_LIMIT, Int(slowest.bytesPerSecond.bytes))
            set(CURLOPT_LOW_SPEED_TIME, max(1, Int(slowest.over.components.seconds)))
        }
        set(CURLOPT_HEADERDATA, context)
        setCallback(CURLOPT_HEADERFUNCTION) { bytes, size, count, context in
            HTTPClientTransfer.from(context).received(
                headLine: UnsafeRawBufferPointer(start: bytes, count: size * count))
        }
        set(CURLOPT_WRITEDATA, context)
        setCallback(CURLOPT_WRITEFUNCTION) { bytes, size, count, context in
            HTTPClientTransfer.from(context).received(UnsafeRawBufferPointer(start: bytes, count: size * count))
        }
        if request.unixSocket == nil { prepareConnection(context) }
        try prepareBody(request, context)
        try prepareFields(request)
    }

    /// Sets callbacks that open and close libcurl's sockets, to refuse forbidden addresses and to count each
    /// connection's cost.
    private func prepareConnection(_ context: UnsafeMutableRawPointer) {
        set(CURLOPT_OPENSOCKETDATA, context)
        let opening = curl_set_open_socket_callback(handle) { context, purpose, address in
            guard purpose == CURLSOCKTYPE_IPCXN, let address else { return -1 }
            return HTTPClientTransfer.from(context).open(address)
        }
        // The callback gets `connections` and not `context`, since the transfer may no longer exist when its connection
        // is closed.
        set(CURLOPT_CLOSESOCKETDATA, Unmanaged.passUnretained(connections).toOpaque())
        let closing = curl_set_close_socket_callback(handle) { connections, descriptor in
            guard let connections else { preconditionFailure("the callback was given its connections") }
            Unmanaged<HTTPConnectionMeter>.fromOpaque(connections).takeUnretainedValue().closing(descriptor)
            return Glibc.close(descriptor)
        }
        set(CURLOPT_PREREQDATA, context)
        let beginning = curl_set_prerequest_callback(handle) { context, address, _, port, localPort in
            let transfer = HTTPClientTransfer.from(context)
            let (port, localPort) = (UInt16(truncatingIfNeeded: port), UInt16(truncatingIfNeeded: localPort))
            guard let address, let target = IPAddress(String(cString: address)),
                transfer.begin(at: Endpoint(address: target, port: port), from: localPort)
            else {
                _ = transfer.abort(transfer.isConfined ? .confined : .unreachable)
                return CURL_PREREQFUNC_ABORT
            }
            return CURL_PREREQFUNC_OK
        }
        set(CURLOPT_RESOLVER_START_DATA, context)
        let resolving = curl_set_lookup_callback(handle) { _, _, context in
            HTTPClientTransfer.from(context).lookupBegan = .now
            return 0
        }
        for code in [resolving, opening, closing, beginning] { check(code) }
    }

    private func open(_ address: UnsafeMutablePointer<curl_sockaddr>) -> Int32 {
        lookupBegan = nil
        guard let target = Endpoint(address), mayConnect(to: target) else { return -1 }
        let descriptor = socket(address.pointee.family, address.pointee.socktype, address.pointee.protocol)
        if descriptor >= 0, let metering = order.request.metering {
            connections.opened(descriptor, isIPv6: address.pointee.family == AF_INET6, by: metering)
        }
        return descriptor
    }

    /// Called before the request is sent, on a new or reused connection. Returns false if the address is forbidden.
    private func begin(at target: Endpoint, from localPort: UInt16) -> Bool {
        // libcurl also looks up the address to connect from, after it has opened the socket.
        lookupBegan = nil
        guard mayConnect(to: target) else { return false }
        if let metering = order.request.metering {
            connection = connections.take(from: localPort, to: target, for: metering)
        }
        order.request.connected?(connection.flatMap(connections.roundTrip))
        return true
    }

    private func mayConnect(to target: Endpoint) -> Bool {
        isConfined = order.request.confinement?(target) == false
        return !isConfined && !(order.request.refusesPrivate && target.address.isPrivate)
    }

    /// Charges the last costs of the exchange and releases its connection.
    func leaveConnection() {
        if let connection, let metering = order.request.metering { connections.release(connection, of: metering) }
    }

    private func prepareBody(_ request: HTTPClientRequest, _ context: UnsafeMutableRawPointer) throws(HTTPClientError) {
        guard !request.method.isEmpty, request.method.utf8.allSatisfy({ (65...90).contains($0) }) else {
            throw .badRequest("the method is not a word in capitals")
        }
        switch order.kind {
        case .upload(let source, _):
            set(CURLOPT_UPLOAD, 1)
            check(curl_set_offset(handle, CURLOPT_INFILESIZE_LARGE, source.length.map { curl_off_t($0.bytes) } ?? -1))
            // Uses a new connection, since the server may have closed an idle one already. A failed upload cannot be
            // repeated, because its source can be read only once.
            set(CURLOPT_FRESH_CONNECT, 1)
            set(CURLOPT_UPLOAD_BUFFERSIZE, 512 << 10)
            set(CURLOPT_READDATA, context)
            setCallback(CURLOPT_READFUNCTION) { bytes, size, count, context in
                HTTPClientTransfer.from(context).fill(UnsafeMutableRawBufferPointer(start: bytes, count: size * count))
            }
        case .exchange, .download:
            if let body = request.body {
                check(curl_set_offset(handle, CURLOPT_POSTFIELDSIZE_LARGE, curl_off_t(body.count)))
                body.withUnsafeBytes { bytes in
                    // libcurl makes its own copy.
                    check(
                        curl_set_pointer(
                            handle, CURLOPT_COPYPOSTFIELDS, UnsafeMutableRawPointer(mutating: bytes.baseAddress)))
                }
                if body.isEmpty { set(CURLOPT_COPYPOSTFIELDS, "") }
            } else if request.method == "HEAD" {
                set(CURLOPT_NOBODY, 1)
            }
        }
        set(CURLOPT_CUSTOMREQUEST, request.method)
    }

    private func prepareFields(_ request: HTTPClientRequest) throws(HTTPClientError) {
        var fields = request.fields
        if let range = request.range {
            guard !range.isEmpty else { throw .badRequest("an empty range") }
            fields.append(HeaderField(name: "Range", value: "bytes=\(range.lowerBound)-\(range.upperBound - 1)"))
        }
        // A field without a value stops libcurl from adding this field itself. libcurl's `Expect` would delay the body,
        // and its `Content-Type` would be a guess.
        var lines = fields.values(of: "expect").isEmpty ? ["Expect:"] : []
        if fields.values(of: "content-type").isEmpty { lines.append("Content-Type:") }
        if fields.values(of: "accept").isEmpty { lines.append("Accept:") }
        for field in fields {
            let isSafe = (field.name + field.value).unicodeScalars.allSatisfy { $0 != "\r" && $0 != "\n" && $0 != "\0" }
            guard isSafe, !field.name.isEmpty else { throw .badRequest("a field with a line break") }
            lines.append(field.value.isEmpty ? "\(field.name);" : "\(field.name): \(field.value)")
        }
        for line in lines { fieldList = curl_slist_append(fieldList, line) }
        check(curl_set_list(handle, CURLOPT_HTTPHEADER, fieldList))
    }

    private func check(_ code: CURLcode) { if code != CURLE_OK { refusal = refusal ?? code } }
    private func set(_ option: CURLoption, _ value: Int) { check(curl_set_long(handle, option, value)) }
    private func set(_ option: CURLoption, _ value: String) { check(curl_set_string(handle, option, value)) }
    private func set(_ option: CURLoption, _ value: UnsafeMutableRawPointer) {
        check(curl_set_pointer(handle, option, value))
    }
    private func setCallback(_ option: CURLoption, _ value: curl_read_callback?) {
        check(curl_set_transfer_callback(handle, option, value))
    }

    private static func from(_ context: UnsafeMutableRawPointer?) -> HTTPClientTransfer {
        guard let context else { preconditionFailure("every callback was given its transfer") }
        return Unmanaged<HTTPClientTransfer>.fromOpaque(context).takeUnretainedValue()
    }

    // MARK: Answer

    /// Ends the transfer from within a callback. libcurl aborts a transfer if the callback does not return the number
    /// of bytes that it was given.
    private func abort(_ verdict: HTTPClientError) -> Int {
        self.verdict = verdict
        return -1
    }

    private func received(headLine bytes: UnsafeRawBufferPointer) -> Int {
        headLength += bytes.count
        guard headLength <= Self.headLimit else { return abort(.answerTooLarge(limit: ByteCount(Self.headLimit))) }
        let line = String(decoding: bytes, as: UTF8.self).trimmingLineBreak()
        if line.hasPrefix("HTTP/") {
            // A new answer begins. The answer before it was provisional or a redirect.
            let parts = line.split(separator: " ", maxSplits: 2)
            head = AnswerHead(status: parts.count > 1 ? Int(parts[1]) ?? 0 : 0, fields: [])
        } else if let colon = line.firstIndex(of: ":") {
            let value = line[line.index(after: colon)...].drop { $0.isBlank }
            let trimmed = (value.lastIndex { !$0.isBlank }).map { value[...$0] } ?? ""
            head.fields.append(HeaderField(name: String(line[..<colon]), value: String(trimmed)))
        }
        return bytes.count
    }

    private func received(_ bytes: UnsafeRawBufferPointer) -> Int {
        guard isPaid(after: bytes.count) else { return abort(.unaffordable) }
        if case .undecided = destination {
            if case .download(let accepting, let sink) = order.kind, accepting(head) {
                destination = .sink(sink)
            } else {
                destination = .memory
            }
        }
        switch destination {
        case .sink(let sink):
            return sink(bytes) ? bytes.count : abort(.declined)
        case .memory, .undecided:
            let limit = order.request.answerLimit
            guard body.count + bytes.count <= limit.bytes else { return abort(.answerTooLarge(limit: limit)) }
            body += bytes
            return bytes.count
        }
    }

    private func isPaid(after count: Int) -> Bool {
        guard let connection else { return true }
        sinceCheck.bytes += count
        sinceCheck.pieces += 1
        guard sinceCheck.bytes >= Self.bytesBetweenChecks || sinceCheck.pieces >= Self.piecesBetweenChecks else {
            return true
        }
        sinceCheck = (0, 0)
        return connections.look(connection)
    }

    // MARK: Upload

    private func fill(_ buffer: UnsafeMutableRawBufferPointer) -> Int {
        guard case .upload(let source, let progress) = order.kind else { return 0 }
        let wanted = source.length.map { Int(min(Int64(buffer.count), $0.bytes - readSoFar.bytes)) } ?? buffer.count
        guard wanted > 0 else { return 0 }
        var poller = pollfd(fd: source.descriptor, events: Int16(POLLIN), revents: 0)
        // Pauses the upload if its source has no data yet: reading from an empty pipe would block all transfers.
        guard poll(&poller, 1, 0) != 0 else {
            pausedSource = source.descriptor
            return Int(CURL_READFUNC_PAUSE)
        }
        let count = read(source.descriptor, buffer.baseAddress, wanted)
        if count < 0 {
            verdict = .unreadable(errno: errno)
        } else if count == 0, source.length != nil {
            verdict = .sourceTooShort
        } else if !source.inspect(UnsafeRawBufferPointer(rebasing: buffer[..<count])) {
            verdict = .declined
        }
        guard verdict == nil else { return Int(CURL_READFUNC_ABORT) }
        readSoFar += ByteCount(count)
        progress(readSoFar)
        return count
    }
}

extension Character {
    /// Whitespace that may surround a field's value (RFC 9110, section 5.5).
    fileprivate var isBlank: Bool { self == " " || self == "\t" }
}

extension String {
    fileprivate func trimmingLineBreak() -> Substring {
        // Swift treats "\r\n" as one character, for which `isNewline` is true.
        var text = self[...]
        while let last = text.last, last.isNewline { text.removeLast() }
        return text
    }
}
