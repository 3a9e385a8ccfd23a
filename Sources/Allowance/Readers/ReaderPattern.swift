public import Primitives

/// Some readers, as the owner sees and blocks them.
public enum ReaderPattern: Hashable, Sendable {
    case range(AddressRange)
    /// A part of the `User-Agent`.
    case program(String)
    /// A host in the `Referer`, with all hosts below it.
    case site(String)

    public enum Kind: String, Codable, CaseIterable, Sendable { case range, program, site }

    /// The most bytes in a text.
    public static let textLimit = 100

    /// Nil if the text cannot be one of this kind. A site may be given as a link.
    public init?(_ kind: Kind, _ text: String) {
        switch kind {
        case .range:
            guard let range = AddressRange(text) else { return nil }
            self = .range(range)
        case .program:
            guard (1...Self.textLimit).contains(text.utf8.count), text.isPrintable else { return nil }
            self = .program(text)
        case .site:
            guard let host = Self.host(in: Array(text.utf8)[...]) else { return nil }
            self = .site(String(decoding: host, as: UTF8.self).lowercased())
        }
    }

    public var kind: Kind {
        switch self {
        case .range: .range
        case .program: .program
        case .site: .site
        }
    }

    public var text: String {
        switch self {
        case .range(let range): range.description
        case .program(let text), .site(let text): text
        }
    }

    /// The host of a link, without `www.`; nil if it has characters that a browser would not send.
    public static func host(in link: ArraySlice<UInt8>) -> ArraySlice<UInt8>? {
        var rest = link
        if let colon = link.firstIndex(of: UInt8(ascii: ":")), link[colon...].starts(with: "://".utf8) {
            rest = link[(colon + 3)...]
        }
        var host = rest.prefix {
            switch Unicode.Scalar($0) {
            case "a"..."z", "A"..."Z", "0"..."9", ".", "-", "_": true
            default: false
            }
        }
        guard host.endIndex == rest.endIndex || "/:?#".utf8.contains(rest[host.endIndex]) else { return nil }
        while host.starts(with: "www.".utf8, by: { $0 | 0x20 == $1 }) { host.removeFirst(4) }
        while host.last == UInt8(ascii: ".") { host.removeLast() }
        return host.count <= textLimit && host.first ?? 0 >= UInt8(ascii: "0") ? host : nil
    }
}

extension ReaderPattern: WireCodable {
    public func encode(into writer: inout WireWriter) {
        for text in [kind.rawValue, text] { writer.write(text) }
    }

    public init(from reader: inout WireReader) throws(WireError) {
        let kind = Kind(rawValue: try reader.text(limit: 16, what: "a kind of readers"))
        let text = try reader.text(limit: Self.textLimit, what: "a name of readers")
        guard let kind, let pattern = ReaderPattern(kind, text), pattern.text == text else {
            throw .malformed("an unknown kind of readers")
        }
        self = pattern
    }
}
