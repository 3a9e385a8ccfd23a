/// One request in a web server's access log.
struct LogEntry {
    typealias Text = ArraySlice<UInt8>

    /// A longer response is taken for a damaged line.
    private static let longestResponse: Int64 = 1 << 40

    /// Since the beginning of 1970.
    var second: Int64 = -1
    var client: Text = []
    /// Empty unless the log names it.
    var host: Text = []
    var method: Text = []
    var target: Text = []
    var status: Int64 = -1
    var bytes: Int64 = -1
    /// Nil if the format has none, or the line ends before it does.
    var agent: Text?
    /// Whether the reader has given a name, as with a password.
    var hasUser = false
    var isOfCaddy = false
    var isOfBucket = false

    var path: Text { target.prefix { $0 != UInt8(ascii: "?") } }

    init?(_ line: Text) {
        if line.first == UInt8(ascii: "{") || !readCommon(line) { readCaddy(line) }
        guard LogTime.plausible.contains(second), (0...999).contains(status), (0...Self.longestResponse).contains(bytes)
        else { return nil }
    }

    /// `[host] client identity user [time] "request" status bytes ["referrer" "agent"]`, with anything before and after it.
    /// A bucket writes `owner bucket [time] client user ID operation key "request" status error bytes`, and more before the referrer.
    private mutating func readCommon(_ line: Text) -> Bool {
        var (rest, before) = (line, Text())
        while second < 0 {
            guard let skipped = rest.take(until: "[") else { return false }
            (before, second) = (line[..<skipped.endIndex], LogTime.second(in: rest) ?? -1)
        }
        let (names, further) = (
            before.words, rest.take(until: "]").map { _ in rest.prefix { $0 != UInt8(ascii: "\"") }.words } ?? []
        )
        isOfBucket = further.count == 5 && further[3].starts(with: "REST.".utf8)
        client = isOfBucket ? further[0] : names.dropLast(2).last ?? []
        hasUser = (isOfBucket ? further[1] : names.last).map { !$0.equals("-") && !$0.equals("\"\"") } ?? false
        // Otherwise the user's name has a space, and the field before is the reader.
        if client.count > 1, client.contains(where: \.isDigit) { host = names.dropLast(3).last ?? [] }
        guard var request = rest.takeQuoted(), rest.skip(" "), let status = rest.takeNumber(), rest.skip(" "),
            !isOfBucket || rest.take(until: " ") != nil, let bytes = rest.skip("-") ? 0 : rest.takeNumber(),
            rest.isEmpty || rest.skip(" ")
        else { return false }
        (self.status, self.bytes, method) = (status, bytes, request.take(until: " ") ?? [])
        target = request[..<(request.lastIndex(of: UInt8(ascii: " ")) ?? request.endIndex)]
        if rest.takeQuoted() != nil { agent = rest.takeQuoted() }
        return true
    }

    /// A JSON object, perhaps after the time. The keys are unique at all depths, since Caddy capitalises those of HTTP fields.
    private mutating func readCaddy(_ line: Text) {
        guard line.last(where: { $0 > UInt8(ascii: " ") }) == UInt8(ascii: "}") else { return }
        var rest = line
        (second, agent, isOfCaddy) = (LogTime.second(in: line) ?? -1, [], true)
        while let key = rest.takeQuoted() {
            guard rest.skip(":") else { continue }
            _ = rest.skip(" ")
            switch key.count {
            case 2 where key.equals("ts"):
                let time = rest.takeNumber() ?? rest.takeQuoted().flatMap(LogTime.second) ?? -1
                second = time > LogTime.plausible.upperBound ? time / 1000 : time
            case 3 where key.equals("uri"): target = rest.takeQuoted() ?? []
            case 4 where key.equals("host"): host = rest.takeQuoted() ?? []
            case 4 where key.equals("size"): bytes = rest.takeNumber() ?? -1
            case 6 where key.equals("method"): method = rest.takeQuoted() ?? []
            case 6 where key.equals("status"): status = rest.takeNumber() ?? -1
            case 7 where key.equals("user_id"): hasUser = rest.takeQuoted()?.isEmpty == false
            case 9 where key.equals("remote_ip") || key.equals("client_ip"): client = rest.takeQuoted() ?? []
            case 10 where key.equals("User-Agent"): agent = rest.takeQuoted()
            default: break
            }
        }
    }
}

extension UInt8 {
    var isDigit: Bool { self &- UInt8(ascii: "0") < 10 }
}

extension ArraySlice<UInt8> {
    func equals(_ text: StaticString) -> Bool { text.withUTF8Buffer { elementsEqual($0) } }

    var words: [Self] { split(separator: UInt8(ascii: " ")) }

    /// The digest of a name's ending in lower case; nil if it has none.
    var ending: UInt64? { lastIndex(of: UInt8(ascii: ".")).map { self[($0 + 1)...].lowercased.digest } }

    var lowercased: Self { map { $0 | 0x20 }[...] }

    /// FNV-1a. It is the same in every run, unlike `hashValue`.
    var digest: UInt64 { reduce(0xCBF2_9CE4_8422_2325) { ($0 ^ UInt64($1)) &* 0x100_0000_01B3 } }

    mutating func skip(_ sign: Unicode.Scalar) -> Bool {
        guard first == UInt8(ascii: sign) else { return false }
        self = dropFirst()
        return true
    }

    /// Removes the sign too.
    mutating func take(until sign: Unicode.Scalar) -> Self? {
        guard let end = firstIndex(of: UInt8(ascii: sign)) else { return nil }
        defer { self = self[(end + 1)...] }
        return self[..<end]
    }

    mutating func takeNumber() -> Int64? {
        var (end, number) = (startIndex, Int64(0))
        while end < endIndex, end - startIndex < 18, self[end].isDigit {
            (number, end) = (number * 10 + Int64(self[end] - UInt8(ascii: "0")), end + 1)
        }
        guard end > startIndex else { return nil }
        self = self[end...]
        return number
    }

    /// The next text in double quotes, with its escapes as they are.
    mutating func takeQuoted() -> Self? {
        guard let start = firstIndex(of: UInt8(ascii: "\"")) else { return nil }
        var end = start + 1
        while end < endIndex, self[end] != UInt8(ascii: "\"") { end += self[end] == UInt8(ascii: "\\") ? 2 : 1 }
        guard end < endIndex else { return nil }
        defer { self = self[(end + 1)...] }
        return self[start + 1..<end]
    }
}
