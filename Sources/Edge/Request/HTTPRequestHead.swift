public import Serving

/// The head of one HTTP/1.1 request (RFC 9112). It is parsed strictly. The standard permits servers to accept some
/// malformed requests. This parser refuses them, because a proxy could interpret them differently from this server.
///
/// Each connection reuses one instance for all its requests, so the storage is allocated only once.
public struct HTTPRequestHead: Sendable {
    public enum Method: Hashable, Sendable {
        case get, head, post, put, patch, delete, options
        /// A method of RFC 9110 that this server does not support.
        case unserved
    }

    public enum Version: Hashable, Sendable {
        case http10, http11
    }

    /// The positions of a header field's name and value in `bytes`.
    struct Field: Hashable, Sendable {
        var name: Range<Int>
        var value: Range<Int>
    }

    /// The most bytes in a head, including the empty line.
    public static let byteLimit = 16 << 10
    /// The most field lines in a head.
    public static let fieldLimit = 100

    public internal(set) var method = Method.get
    public internal(set) var version = Version.http11
    /// The length of the body; only POST, PUT and PATCH may have one.
    public internal(set) var contentLength = 0
    /// Whether the body comes in chunks, as only that of an upload may. `contentLength` is then larger than any body.
    public var isChunked: Bool { contentLength == Self.unknownLength }
    static let unknownLength = 1 << 60
    /// The client may send another request after this one.
    public internal(set) var keepsAlive = false
    /// The client waits for `100 Continue` before it sends the body.
    public internal(set) var expectsContinue = false
    /// The server sets these once it knows the client.
    public internal(set) var traits: ClientTraits = []

    var bytes: [UInt8] = []
    var fields: [Field] = []
    /// Has the bit `nameBit` of each field. Most fields that the server asks for are absent, and this shows it at once.
    var nameBits: UInt64 = 0
    var methodName = 0..<0
    /// The path as sent, percent-encoded, from its first slash.
    var path = 0..<0
    /// The part after the question mark, as sent.
    var query: Range<Int>?

    public init() {}

    /// Values of all field lines of this name, in order. `name` is in lower case.
    @inline(__always)
    func values(of name: StaticString) -> Values { Values(head: mayHave(name) ? self : nil, name: name) }

    struct Values: Sequence, IteratorProtocol {
        let head: HTTPRequestHead?
        let name: StaticString
        var index = 0

        mutating func next() -> Range<Int>? {
            guard let found = head?.firstField(name, from: index) else { return nil }
            index = found + 1
            return head?.fields[found].value
        }
    }

    private func firstField(_ name: StaticString, from start: Int) -> Int? {
        (start..<fields.count).first { matches(fields[$0].name, name) }
    }

    /// Whether there is a field of this name, which is in lower case.
    @inline(__always)
    func has(_ name: StaticString) -> Bool { mayHave(name) && firstField(name, from: 0) != nil }

    @inline(__always)
    func mayHave(_ name: StaticString) -> Bool {
        nameBits & Self.nameBit(first: name.utf8Start[0], length: name.utf8CodeUnitCount) != 0
    }

    @inline(__always)
    static func nameBit(first: UInt8, length: Int) -> UInt64 {
        1 &<< UInt64(truncatingIfNeeded: Int(first | 0x20) &* 7 &+ length)
    }

    /// The value of the only field line of this name; nil if there is none or more than one. `name` is in lower case.
    @inline(__always)
    func only(_ name: StaticString) -> Range<Int>? { mayHave(name) ? onlyField(name) : nil }

    private func onlyField(_ name: StaticString) -> Range<Int>? {
        var found: Range<Int>?
        for field in fields where matches(field.name, name) {
            guard found == nil else { return nil }
            found = field.value
        }
        return found
    }

    /// The values of all lines of this name, joined with a comma and a space (RFC 9110, section 5.3); nil if there is
    /// no such line. `name` may be in upper or lower case.
    public func value(of name: String) -> String? {
        let lowered = Array(name.utf8).map(Self.lowercase)
        var joined: String?
        for field in fields where bytes[field.name].elementsEqual(lowered, by: { Self.lowercase($0) == $1 }) {
            joined = joined.map { $0 + ", " + text(field.value) } ?? text(field.value)
        }
        return joined
    }

    /// The first line, as sent. Empty if no request has been read completely.
    var firstLine: ArraySlice<UInt8> { bytes.prefix { $0 != UInt8(ascii: "\r") && $0 != UInt8(ascii: "\n") } }

    /// `"GET"`.
    public var methodText: String { text(methodName) }

    /// The path as sent: `"/f/…/a%20name"`.
    public var pathText: String { text(path) }

    /// The part after the question mark, as sent.
    public var queryText: String? { query.map(text) }

    func text(_ range: Range<Int>) -> String {
        String(decoding: bytes[range], as: UTF8.self)
    }

    /// Whether the bytes equal this text, ignoring case. `text` is in lower case.
    func matches(_ range: Range<Int>, _ text: StaticString) -> Bool {
        guard range.count == text.utf8CodeUnitCount else { return false }
        let start = text.utf8Start
        for offset in 0..<range.count where Self.lowercase(bytes[range.lowerBound + offset]) != start[offset] {
            return false
        }
        return true
    }

    @inline(__always)
    static func lowercase(_ byte: UInt8) -> UInt8 {
        byte &- UInt8(ascii: "A") < 26 ? byte | 0x20 : byte
    }
}
