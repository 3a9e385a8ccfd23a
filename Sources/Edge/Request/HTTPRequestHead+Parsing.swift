extension HTTPRequestHead {
    /// Parses a complete head, including its empty line. After an error, the connection cannot be used for another
    /// request, because the end of this one is uncertain.
    public mutating func parse(_ head: UnsafeRawBufferPointer) throws(HTTPError) {
        clear()
        bytes.append(contentsOf: head)

        var position = 0
        let requestLine = try nextLine(&position)
        try parseRequestLine(requestLine)
        while true {
            let line = try nextLine(&position)
            guard !line.isEmpty else { break }
            guard fields.count < Self.fieldLimit else {
                throw HTTPError(.headTooLarge, "The request head has more than \(Self.fieldLimit) fields.")
            }
            let field = try parseField(line)
            fields.append(field)
            nameBits |= Self.nameBit(first: bytes[field.name.lowerBound], length: field.name.count)
        }
        guard position == bytes.count else { throw HTTPError(.badRequest, "The request head ends too early.") }
        try checkHost()
        try readFraming()
    }

    /// Clears the last request, but keeps the storage.
    mutating func clear() {
        bytes.removeAll(keepingCapacity: true)
        fields.removeAll(keepingCapacity: true)
        nameBits = 0
        method = .get
        version = .http11
        contentLength = 0
        keepsAlive = false
        expectsContinue = false
        methodName = 0..<0
        path = 0..<0
        query = nil
    }

    private func nextLine(_ position: inout Int) throws(HTTPError) -> Range<Int> {
        let start = position
        position = bytes.withUnsafeBytes { $0.first("\n", in: start..<$0.count) } ?? bytes.count
        guard position < bytes.count, position > start, bytes[position - 1] == UInt8(ascii: "\r") else {
            throw HTTPError(.badRequest, "A line of the request head ends without a carriage return and line feed.")
        }
        position += 1
        return start..<position - 2
    }

    private mutating func parseRequestLine(_ line: Range<Int>) throws(HTTPError) {
        guard let first = bytes[line].firstIndex(of: UInt8(ascii: " ")),
            let last = bytes[line].lastIndex(of: UInt8(ascii: " ")), first < last
        else { throw HTTPError(.badRequest, "The request line is not a method, a target and a version.") }
        methodName = line.lowerBound..<first
        guard !methodName.isEmpty, bytes[methodName].allSatisfy({ Self.isToken[$0] }) else {
            throw HTTPError(.badRequest, "The request line does not start with a method.")
        }
        version = try version(last + 1..<line.upperBound)
        try splitTarget(first + 1..<last)
        method = try method(methodName)
    }

    private func version(_ range: Range<Int>) throws(HTTPError) -> Version {
        let start = range.lowerBound
        guard range.count == 8, bytes[start..<start + 5].elementsEqual("HTTP/".utf8),
            bytes[start + 6] == UInt8(ascii: "."), Self.isDigit(bytes[start + 5]), Self.isDigit(bytes[start + 7])
        else { throw HTTPError(.badRequest, "The request line does not end with a version such as HTTP/1.1.") }
        guard bytes[start + 5] == UInt8(ascii: "1") else {
            throw HTTPError(.versionNotSupported, "This server supports HTTP/1.1.")
        }
        return bytes[start + 7] == UInt8(ascii: "0") ? .http10 : .http11
    }

    private func method(_ range: Range<Int>) throws(HTTPError) -> Method {
        func isNamed(_ name: StaticString) -> Bool {
            range.count == name.utf8CodeUnitCount
                && bytes[range].elementsEqual(UnsafeBufferPointer(start: name.utf8Start, count: range.count))
        }
        if isNamed("GET") { return .get }
        if isNamed("HEAD") { return .head }
        if isNamed("POST") { return .post }
        if isNamed("OPTIONS") { return .options }
        if isNamed("PATCH") { return .patch }
        if isNamed("DELETE") { return .delete }
        if isNamed("PUT") { return .put }
        if isNamed("TRACE") || isNamed("CONNECT") { return .unserved }
        throw HTTPError(.notImplemented, "This server does not know the method of the request.")
    }

    /// Splits a target into path and query. The target may be in origin form, or in absolute form, which every server
    /// has to accept (RFC 9112, section 3.2.2).
    private mutating func splitTarget(_ target: Range<Int>) throws(HTTPError) {
        if hasByte(in: target, where: { $0 <= 0x20 || $0 == 0x7F || $0 == UInt8(ascii: "#") }) {
            throw HTTPError(.badRequest, "The target of the request has a character that URLs may not have.")
        }
        var start = target.lowerBound
        if bytes[start] != UInt8(ascii: "/") {
            guard let authority = authorityStart(target),
                let slash = bytes[authority..<target.upperBound].firstIndex(of: UInt8(ascii: "/")),
                !bytes[authority..<slash].contains(UInt8(ascii: "?"))
            else { throw HTTPError(.badRequest, "The target of the request is not a path.") }
            start = slash
        }
        let question = bytes.withUnsafeBytes { $0.first("?", in: start..<target.upperBound) }
        path = start..<(question ?? target.upperBound)
        query = question.map { $0 + 1..<target.upperBound }
    }

    private func authorityStart(_ target: Range<Int>) -> Int? {
        let schemes: [StaticString] = ["http://", "https://"]
        for scheme in schemes where target.count > scheme.utf8CodeUnitCount {
            let end = target.lowerBound + scheme.utf8CodeUnitCount
            if matches(target.lowerBound..<end, scheme) { return end }
        }
        return nil
    }

    private func parseField(_ line: Range<Int>) throws(HTTPError) -> Field {
        var end = line.lowerBound
        let isToken = Self.isToken
        while end < line.upperBound, isToken[bytes[end]] { end += 1 }
        guard end < line.upperBound, end > line.lowerBound, bytes[end] == UInt8(ascii: ":") else {
            // This also refuses lines that begin with a space, an obsolete way to continue the previous line
            // (obs-fold).
            throw HTTPError(.badRequest, "A field of the request head is not a name, a colon and a value.")
        }
        let value = trimmed(end + 1..<line.upperBound)
        if hasByte(in: value, where: { $0 < 0x20 && $0 != 0x09 || $0 == 0x7F }) {
            throw HTTPError(.badRequest, "A field of the request head has a control character.")
        }
        return Field(name: line.lowerBound..<end, value: value)
    }

    private func checkHost() throws(HTTPError) {
        var count = 0
        for field in fields where matches(field.name, "host") {
            count += 1
            guard !hasByte(in: field.value, where: { [isHost = Self.isHost] in !isHost[$0] }) else {
                throw HTTPError(.badRequest, "The Host field is not a host and a port.")
            }
        }
        guard count == 1 || count == 0 && version == .http10 else {
            throw HTTPError(.badRequest, "The request needs exactly one Host field.")
        }
    }

    /// Determines the length of the body, and whether another request may follow.
    private mutating func readFraming() throws(HTTPError) {
        var lengths = 0
        for value in values(of: "content-length") {
            lengths += 1
            guard lengths == 1, let length = decimal(value) else {
                throw HTTPError(.badRequest, "The Content-Length of the request is not one number.")
            }
            contentLength = length
        }
        var codings = 0
        var isChunked = false
        for value in values(of: "transfer-encoding") {
            codings += 1
            isChunked = matches(value, "chunked")
        }
        if codings > 0 {
            guard version == .http11, lengths == 0 else {
                throw HTTPError(.badRequest, "The length of the request's body is stated in two ways.")
            }
            guard codings == 1, isChunked else {
                throw HTTPError(.notImplemented, "This server does not know the transfer coding of the request.")
            }
            guard
                method == .put || method == .patch && pathText.hasPrefix("/-/uploads/")
                    || method == .post && pathText == "/-/uploads"
            else {
                throw HTTPError(.lengthRequired, "A request with a body needs a Content-Length.")
            }
            contentLength = Self.unknownLength
        }
        if contentLength > 0, method != .post, method != .patch, method != .put {
            throw HTTPError(.badRequest, "Only a POST, a PUT or a PATCH may have a body.")
        }
        // No request follows chunks, so none can be smuggled past a proxy that reads them differently.
        keepsAlive = version == .http11 && !isChunked && lastItem(of: "connection") { matches($0, "close") } == nil
        for value in values(of: "expect") where version == .http11 {
            guard matches(value, "100-continue") else {
                throw HTTPError(.expectationFailed, "The only expectation that this server supports is 100-continue.")
            }
            expectsContinue = contentLength > 0
        }
    }

    /// The comma-separated items of all lines of this name, without surrounding spaces and tabs; nil if there is no
    /// such line.
    func list(_ name: StaticString) -> [Range<Int>]? {
        guard has(name) else { return nil }
        var list: [Range<Int>] = []
        _ = lastItem(of: name) { item in
            list.append(item)
            return false
        }
        return list.reversed()
    }

    /// Goes through the items of `list` from the last to the first, until one is the sought one.
    func lastItem(of name: StaticString, where isSought: (Range<Int>) -> Bool = { _ in true }) -> Range<Int>? {
        guard mayHave(name) else { return nil }
        for field in fields.reversed() where matches(field.name, name) {
            var end = field.value.upperBound
            while end > field.value.lowerBound {
                let start =
                    (field.value.lowerBound..<end).last { bytes[$0] == UInt8(ascii: ",") }.map { $0 + 1 }
                    ?? field.value.lowerBound
                let item = trimmed(start..<end)
                if !item.isEmpty, isSought(item) { return item }
                end = start - 1
            }
        }
        return nil
    }

    /// Does not stop at the first one, so that the compiler can test many bytes at once.
    @inline(__always)
    private func hasByte(in range: Range<Int>, where isSought: (UInt8) -> Bool) -> Bool {
        bytes[range].withUnsafeBufferPointer { $0.reduce(0 as UInt8) { $0 | (isSought($1) ? 1 : 0) } } != 0
    }

    private func trimmed(_ range: Range<Int>) -> Range<Int> {
        var range = range
        while let first = range.first, Self.isBlank(bytes[first]) { range = first + 1..<range.upperBound }
        while let last = range.last, Self.isBlank(bytes[last]) { range = range.lowerBound..<last }
        return range
    }

    /// A number of at most 18 digits and nothing else.
    private func decimal(_ range: Range<Int>) -> Int? {
        (1...18).contains(range.count) && bytes[range].allSatisfy(Self.isDigit) ? Int(text(range)) : nil
    }

    private static func isBlank(_ byte: UInt8) -> Bool { byte == 0x20 || byte == 0x09 }
    private static func isDigit(_ byte: UInt8) -> Bool { byte &- UInt8(ascii: "0") < 10 }

    /// Characters of methods and field names (RFC 9110, section 5.6.2).
    private static let isToken = ASCIISet(lettersDigitsAnd: "!#$%&'*+-.^_`|~")
    /// Characters of a host and port (RFC 3986, section 3.2).
    private static let isHost = ASCIISet(lettersDigitsAnd: "-._~%!$&'()*+;=:[]")

}
