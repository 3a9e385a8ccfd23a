import CLibXML

/// Corrects the mistakes that people make when they write XML like HTML: its entities, a bare `&` or `<`, and control
/// characters. A correct document keeps its meaning, and each line its number.
public struct XMLRepair {
    /// The time that libxml2 needs grows with the square of this number.
    private static let attributeLimit = 200
    private static let longestEntity = 32

    private var rest: ArraySlice<UInt8>
    private var result: [UInt8] = []
    /// The encodings of ISO 2022 need the escape character.
    private let keepsEscapes: Bool

    /// - Parameter bytes: in an encoding that extends ASCII.
    public static func repaired(_ bytes: ArraySlice<UInt8>) throws(MalformedXML) -> [UInt8] {
        let declaration = String(decoding: bytes.prefix(100), as: UTF8.self).lowercased()
        var repair = XMLRepair(rest: bytes, keepsEscapes: declaration.contains("iso-2022"))
        repair.result.reserveCapacity(bytes.count)
        while let byte = repair.rest.first {
            if byte == UInt8(ascii: "<") { try repair.markup() } else { repair.character() }
        }
        return repair.result
    }

    private mutating func markup() throws(MalformedXML) {
        let next = rest.dropFirst().first ?? 0
        if rest.starts(with: "<![CDATA[".utf8) {
            for byte in take(through: "]]>") { keep(byte) }
        } else if rest.starts(with: "<!--".utf8) {
            result += take(through: "-->").filter { $0 == UInt8(ascii: "\n") }
        } else if next == UInt8(ascii: "?") {
            result += take(through: "?>")
        } else if next == UInt8(ascii: "!") {
            keep(rest.removeFirst())
        } else if next >= 0x80 || (0x61...0x7A).contains(next | 0x20) || "/_:".utf8.contains(next) {
            try tag()
        } else {
            character()
        }
    }

    private mutating func tag() throws(MalformedXML) {
        keep(rest.removeFirst())
        var (quote, values) = (UInt8?.none, 0)
        while let byte = rest.first {
            if quote == nil, byte == UInt8(ascii: ">") { return }
            if byte == quote {
                (quote, values) = (nil, values + 1)
            } else if quote == nil, byte == UInt8(ascii: "\"") || byte == UInt8(ascii: "'") {
                quote = byte
            }
            guard values <= Self.attributeLimit else {
                throw MalformedXML(description: "an element has more than \(Self.attributeLimit) attributes")
            }
            character()
        }
    }

    private mutating func character() {
        switch rest.removeFirst() {
        case UInt8(ascii: "<"): result += "&lt;".utf8
        case UInt8(ascii: "&"): reference()
        case let byte: keep(byte)
        }
    }

    /// Follows a `&`.
    private mutating func reference() {
        guard var value = takeEntity() else { return result += "&amp;".utf8 }
        // Some programs write an emoji as its two units of UTF-16.
        if (0xD800..<0xDC00).contains(value), rest.first == UInt8(ascii: "&") {
            let before = rest
            rest.removeFirst()
            if let low = takeEntity(), (0xDC00..<0xE000).contains(low) {
                value = 0x10000 + (value - 0xD800) << 10 + (low - 0xDC00)
            } else {
                rest = before
            }
        }
        let isAllowed = Unicode.Scalar(value) != nil && value | 1 != 0xFFFF && (value >= 0x20 || Self.isSpace(value))
        if isAllowed { result += "&#\(value);".utf8 }
    }

    private mutating func takeEntity() -> UInt32? {
        guard let end = rest.prefix(Self.longestEntity).firstIndex(of: UInt8(ascii: ";")),
            let value = Self.value(of: String(decoding: rest[..<end], as: UTF8.self))
        else { return nil }
        rest = rest[(end + 1)...]
        return value
    }

    private static func value(of entity: String) -> UInt32? {
        guard entity.hasPrefix("#") else { return htmlEntityLookup(entity)?.pointee.value }
        return entity.lowercased().hasPrefix("#x") ? UInt32(entity.dropFirst(2), radix: 16) : UInt32(entity.dropFirst())
    }

    private static func isSpace(_ value: UInt32) -> Bool { value == 9 || value == 10 || value == 13 }

    private mutating func keep(_ byte: UInt8) {
        if byte >= 0x20 || Self.isSpace(UInt32(byte)) || keepsEscapes && byte == 0x1B { result.append(byte) }
    }

    /// Takes all that is left if the ending is missing.
    private mutating func take(through ending: String) -> ArraySlice<UInt8> {
        let (ending, start) = (Array(ending.utf8), rest.startIndex)
        var end = start
        while end < rest.endIndex, rest[end] != ending[0] || !rest[end...].starts(with: ending) { end += 1 }
        end = min(end + ending.count, rest.endIndex)
        defer { rest = rest[end...] }
        return rest[start..<end]
    }
}
