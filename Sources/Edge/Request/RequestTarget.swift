public import Catalogue
public import Primitives

/// The resource that a path names.
public enum RequestTarget: Hashable, Sendable {
    /// `/`
    case front
    /// `/f/<FileID>/<name>`. The name is percent-decoded once, and empty if the path has none.
    case file(FileID, name: [UInt8])
    /// `/f/<FileID>-<key>/<name>`: a private file.
    case privateFile(PrivateLink, name: [UInt8])
    /// `/announce/<FileID>/<name>`: the tracker of a torrent.
    case announcement(FileID, name: [UInt8])
    /// `/peer/v1/<name>`
    case peer(String)
    /// `/.well-known/acme-challenge/<token>`: a certificate authority checks that this node answers here.
    case challenge(String)
    /// Any other path. The website may know it.
    case nothing
}

extension HTTPRequestHead {
    /// Parses the path, and percent-decodes it once. Empty segments are ignored: people and proxies add and remove
    /// slashes, and no two resources of this server have paths that differ only in the number of slashes. Paths that
    /// another parser could read differently are refused: dot segments, encoded slashes, NUL and other control
    /// characters, invalid encodings, text that is not UTF-8. Below an account or a source, `.` is ignored.
    public func target() throws(HTTPError) -> RequestTarget {
        var decoded: [UInt8] = []
        return try target(decodingInto: &decoded)
    }

    /// - Parameter decoded: memory to reuse. If the result is `nothing`, it has the decoded path; none below `/f/`.
    func target(decodingInto decoded: inout [UInt8]) throws(HTTPError) -> RequestTarget {
        var rest = bytes[path]
        guard let first = Self.nextSegment(of: &rest) else { return .front }
        if first.elementsEqual("f".utf8) {
            let id = Self.nextSegment(of: &rest) ?? []
            let file = FileID(base32: id)
            let link = PrivateLink(segment: id)
            try decode(file == nil && link == nil ? bytes[path] : rest, replacing: &decoded)
            if !decoded.contains(UInt8(ascii: "/")) {
                if let file { return .file(file, name: decoded) }
                if let link { return .privateFile(link, name: decoded) }
            }
            decoded = []
            return .nothing
        }
        if first.elementsEqual("announce".utf8), let file = FileID(base32: Self.nextSegment(of: &rest) ?? []) {
            return .announcement(file, name: try decode(rest))
        }
        try decode(bytes[path], replacing: &decoded)
        let peer = "peer/v1/".utf8
        if decoded.starts(with: peer) { return .peer(String(decoding: decoded.dropFirst(peer.count), as: UTF8.self)) }
        let challenge = ".well-known/acme-challenge/".utf8
        guard decoded.starts(with: challenge) else { return .nothing }
        return .challenge(String(decoding: decoded.dropFirst(challenge.count), as: UTF8.self))
    }

    /// The decoded segments of the path, without empty ones. Refuses the same paths as `target`.
    func segments() throws(HTTPError) -> [String] {
        try decode(bytes[path]).split(separator: UInt8(ascii: "/")).map { String(decoding: $0, as: UTF8.self) }
    }

    /// Whether the path may begin with the name of an account or a source.
    private var isBelowName: Bool {
        var rest = bytes[path]
        guard let first = Self.nextSegment(of: &rest) else { return false }
        return first.count > 1 && !first.elementsEqual("peer".utf8) && !first.contains { ".%".utf8.contains($0) }
    }

    /// Removes the first non-empty segment from a path and returns it.
    private static func nextSegment(of path: inout ArraySlice<UInt8>) -> ArraySlice<UInt8>? {
        let slash = UInt8(ascii: "/")
        path = path.drop { $0 == slash }
        let segment = path.prefix(path.withUnsafeBytes { $0.first("/", in: $0.indices) ?? $0.count })
        path = path[segment.endIndex...]
        return segment.isEmpty ? nil : segment
    }

    /// Decodes the non-empty segments and joins them with single slashes.
    private func decode(_ encoded: ArraySlice<UInt8>) throws(HTTPError) -> [UInt8] {
        var decoded: [UInt8] = []
        try decode(encoded, replacing: &decoded)
        return decoded
    }

    private func decode(_ encoded: ArraySlice<UInt8>, replacing decoded: inout [UInt8]) throws(HTTPError) {
        decoded.removeAll(keepingCapacity: true)
        decoded.reserveCapacity(encoded.count)
        var rest = encoded
        while let segment = Self.nextSegment(of: &rest) {
            if segment.elementsEqual(".".utf8), !decoded.isEmpty, isBelowName { continue }
            if !decoded.isEmpty { decoded.append(UInt8(ascii: "/")) }
            let start = decoded.count
            try Self.decode(segment, into: &decoded)
            try Self.checkSegment(decoded[start...])
        }
        guard decoded.allSatisfy({ $0 < 0x80 }) || String(validating: decoded, as: UTF8.self) != nil else {
            throw HTTPError(.badRequest, "The path is not UTF-8.")
        }
    }

    private static func decode(_ segment: ArraySlice<UInt8>, into decoded: inout [UInt8]) throws(HTTPError) {
        // The parser has refused control characters that are not encoded.
        guard segment.contains(UInt8(ascii: "%")) else { return decoded += segment }
        var position = segment.startIndex
        while position < segment.endIndex {
            var byte = segment[position]
            position += 1
            if byte == UInt8(ascii: "%") {
                guard segment.endIndex - position >= 2, let high = hexadecimal(segment[position]),
                    let low = hexadecimal(segment[position + 1])
                else { throw HTTPError(.badRequest, "The path has a percent sign without two hexadecimal digits.") }
                position += 2
                byte = high << 4 | low
                guard byte != UInt8(ascii: "/") else {
                    throw HTTPError(.badRequest, "The path has an encoded slash.")
                }
            }
            guard byte >= 0x20, byte != 0x7F else {
                throw HTTPError(.badRequest, "The path has an encoded control character.")
            }
            decoded.append(byte)
        }
    }

    private static func checkSegment(_ segment: ArraySlice<UInt8>) throws(HTTPError) {
        guard !segment.elementsEqual(".".utf8), !segment.elementsEqual("..".utf8) else {
            throw HTTPError(.badRequest, "The path has a \".\" or \"..\" segment.")
        }
    }

    private static func hexadecimal(_ byte: UInt8) -> UInt8? {
        switch byte {
        case UInt8(ascii: "0")...UInt8(ascii: "9"): byte - UInt8(ascii: "0")
        case UInt8(ascii: "a")...UInt8(ascii: "f"): byte - UInt8(ascii: "a") + 10
        case UInt8(ascii: "A")...UInt8(ascii: "F"): byte - UInt8(ascii: "A") + 10
        default: nil
        }
    }

    /// The position of the undecoded value of the query's first `key=value`; an empty range for a bare `key`.
    @inline(__always)
    func queryValue(_ key: StaticString) -> Range<Int>? { query.flatMap { value(of: key, in: $0) } }

    private func value(of key: StaticString, in query: Range<Int>) -> Range<Int>? {
        var rest = bytes[query]
        while !rest.isEmpty {
            let item = rest.prefix { $0 != UInt8(ascii: "&") }
            rest = rest.dropFirst(item.count + 1)
            let name = item.prefix { $0 != UInt8(ascii: "=") }
            if matches(name.startIndex..<name.endIndex, key) {
                return min(name.endIndex + 1, item.endIndex)..<item.endIndex
            }
        }
        return nil
    }

    /// The value of a parameter, which may be any bytes; nil if it is missing or malformed.
    func decodedQueryValue(_ key: StaticString) -> [UInt8]? {
        guard var rest = queryValue(key).map({ bytes[$0] }) else { return nil }
        var decoded: [UInt8] = []
        while var byte = rest.popFirst() {
            if byte == UInt8(ascii: "%") {
                guard let high = rest.popFirst().flatMap(Self.hexadecimal),
                    let low = rest.popFirst().flatMap(Self.hexadecimal)
                else { return nil }
                byte = high << 4 | low
            }
            decoded.append(byte)
        }
        return decoded
    }
}
