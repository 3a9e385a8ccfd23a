/// An IPv4 or IPv6 address. An IPv4-mapped IPv6 address is stored as the IPv4 address.
public enum IPAddress: Hashable, Comparable, Sendable {
    case v4(UInt32)
    case v6(high: UInt64, low: UInt64)

    /// Reads 4 or 16 bytes in network order; nil for any other length.
    public init?(networkOrder bytes: some Collection<UInt8>) {
        switch bytes.count {
        case 4:
            self = .v4(bytes.reduce(0) { $0 << 8 | UInt32($1) })
        case 16:
            let high = bytes.prefix(8).reduce(0) { $0 << 8 | UInt64($1) }
            let low = bytes.suffix(8).reduce(0) { $0 << 8 | UInt64($1) }
            self =
                Self.isMapped(high: high, low: low)
                ? .v4(UInt32(truncatingIfNeeded: low)) : .v6(high: high, low: low)
        default:
            return nil
        }
    }

    /// The 4 or 16 bytes of the address in network order.
    public var networkOrder: [UInt8] {
        switch self {
        case .v4(let word): [24, 16, 8, 0].map { UInt8(truncatingIfNeeded: word >> $0) }
        case .v6(let high, let low):
            [high, low].flatMap { word in (0..<8).map { UInt8(truncatingIfNeeded: word >> (56 - 8 * $0)) } }
        }
    }

    /// Whether the address is in `::ffff:0:0/96`, the IPv4-mapped addresses (RFC 4291, section 2.5.5.2).
    fileprivate static func isMapped(high: UInt64, low: UInt64) -> Bool { high == 0 && low >> 32 == 0xFFFF }

    public var isLoopback: Bool {
        switch self {
        case .v4(let word): word >> 24 == 127
        case .v6(let high, let low): high == 0 && low == 1
        }
    }

    /// Whether the address is loopback, private, link-local, shared, documentation, benchmarking, multicast or reserved
    /// (RFC 6890 and its registries). All other addresses are public unicast addresses.
    public var isPrivate: Bool {
        switch self {
        case .v4(let word):
            Self.reserved4.contains { word >> (32 - $0.length) == $0.prefix >> (32 - $0.length) }
        case .v6(let high, _):
            high >> 61 != 1 || Self.reserved6.contains { high >> (64 - $0.length) == $0.prefix >> (64 - $0.length) }
        }
    }

    /// Reserved ranges within 2000::/3, the block of public addresses: protocol assignments (including Teredo,
    /// benchmarking and ORCHID), documentation, 6to4 (which embeds an IPv4 address), and a second documentation range.
    private static let reserved6: [(prefix: UInt64, length: UInt64)] = [
        (0x2001_0000_0000_0000, 23), (0x2001_0DB8_0000_0000, 32), (0x2002_0000_0000_0000, 16),
        (0x3FFF_0000_0000_0000, 20),
    ]

    private static let reserved4: [(prefix: UInt32, length: UInt32)] = [
        (0x0000_0000, 8), (0x0A00_0000, 8), (0x6440_0000, 10), (0x7F00_0000, 8), (0xA9FE_0000, 16), (0xAC10_0000, 12),
        (0xC000_0000, 24), (0xC000_0200, 24), (0xC058_6300, 24), (0xC0A8_0000, 16), (0xC612_0000, 15),
        (0xC633_6400, 24), (0xCB00_7100, 24), (0xE000_0000, 3),
    ]
}

/// An address and port at which a node receives datagrams.
public struct Endpoint: Hashable, Comparable, Sendable {
    public let address: IPAddress
    public let port: UInt16

    public init(address: IPAddress, port: UInt16) {
        self.address = address
        self.port = port
    }

    public static func < (left: Self, right: Self) -> Bool {
        (left.address, left.port) < (right.address, right.port)
    }
}

extension IPAddress: LosslessStringConvertible {
    /// Dotted decimal, or the canonical text of RFC 5952.
    public var description: String {
        switch self {
        case .v4(let word):
            return [24, 16, 8, 0].map { String(word >> $0 & 255) }.joined(separator: ".")
        case .v6(let high, let low):
            let groups = [high, low].flatMap { word in [48, 32, 16, 0].map { UInt16(truncatingIfNeeded: word >> $0) } }
            guard let zeros = Self.longestZeros(in: groups) else { return Self.join(groups) }
            return Self.join(groups[..<zeros.lowerBound]) + "::" + Self.join(groups[zeros.upperBound...])
        }
    }

    public init?(_ description: String) {
        self.init(utf8: description.utf8)
    }

    public init?(utf8 text: some Collection<UInt8>) {
        guard let address = Self.parse4(text).map(IPAddress.v4) ?? Self.parse6(text) else { return nil }
        self = address
    }

    private static func join(_ groups: some Sequence<UInt16>) -> String {
        groups.map { String($0, radix: 16) }.joined(separator: ":")
    }

    private static func longestZeros(in groups: [UInt16]) -> Range<Int>? {
        var best: Range<Int>?
        var start = 0
        while start < groups.count {
            let end: Int = groups[start...].firstIndex { $0 != 0 } ?? groups.count
            if end - start > max(1, best?.count ?? 0) { best = start..<end }
            start = max(end, start + 1)
        }
        return best
    }

    private static func parse4(_ text: some Collection<UInt8>) -> UInt32? {
        var (word, dots) = (UInt32.zero, 0)
        var part: UInt32?
        for byte in text {
            if byte == UInt8(ascii: "."), let complete = part.take(), dots < 3 {
                (word, dots) = (word << 8 | complete, dots + 1)
            } else {
                let digit = UInt32(byte &- UInt8(ascii: "0"))
                let value = (part ?? 0) * 10 + digit
                // Other programs would read a number with a leading zero as octal.
                guard digit < 10, part != 0, value <= 255 else { return nil }
                part = value
            }
        }
        return dots == 3 ? part.map { word << 8 | $0 } : nil
    }

    /// Reads groups of hexadecimal digits. The last two may be written as an IPv4 address, and `::` stands for zeros.
    private static func parse6(_ text: some Collection<UInt8>) -> IPAddress? {
        var (rest, bits, groups) = (text[...], UInt128.zero, 0)
        var front: UInt128?
        while !rest.isEmpty, groups < 8 {
            if front == nil, rest.starts(with: "::".utf8) {
                (front, bits, rest) = (bits << (128 - 16 * groups), 0, rest.dropFirst(2))
                if rest.isEmpty { break }
            } else if groups > 0, rest.popFirst() != UInt8(ascii: ":") {
                return nil
            }
            let digits = rest.prefix { $0 != UInt8(ascii: ":") }
            if let word = parse4(rest) {
                (bits, groups) = (bits << 32 | UInt128(word), groups + 2)
            } else {
                guard (1...4).contains(digits.count), digits.allSatisfy({ $0 >= UInt8(ascii: "0") }),
                    let group = UInt16(String(decoding: digits, as: UTF8.self), radix: 16)
                else { return nil }
                (bits, groups) = (bits << 16 | UInt128(group), groups + 1)
            }
            rest = rest[digits.endIndex...]
        }
        guard rest.isEmpty, front == nil ? groups == 8 : groups < 8 else { return nil }
        return withUnsafeBytes(of: (bits | (front ?? 0)).bigEndian) { IPAddress(networkOrder: $0) }
    }
}

extension Endpoint: LosslessStringConvertible {
    /// `"192.0.2.1:8080"` or `"[2001:db8::1]:8080"`.
    public var description: String {
        switch address {
        case .v4: "\(address):\(port)"
        case .v6: "[\(address)]:\(port)"
        }
    }

    public init?(_ description: String) {
        guard let colon = description.lastIndex(of: ":"),
            let port = UInt16(digits: description[description.index(after: colon)...])
        else { return nil }
        var host = description[..<colon]
        if host.hasPrefix("[") {
            guard host.hasSuffix("]") else { return nil }
            host = host.dropFirst().dropLast()
        } else if host.contains(":") {
            return nil
        }
        guard let address = IPAddress(String(host)) else { return nil }
        self.init(address: address, port: port)
    }
}

extension Endpoint: WireCodable {
    public func encode(into writer: inout WireWriter) {
        switch address {
        case .v4(let word): writer.write(kind: 4, word)
        case .v6(let high, let low):
            writer.write(6 as UInt8)
            writer.write(high)
            writer.write(low)
        }
        writer.write(port)
    }

    public init(from reader: inout WireReader) throws(WireError) {
        let address: IPAddress
        switch try reader.uint8() {
        case 4: address = .v4(try reader.uint32())
        case 6:
            let (high, low) = (try reader.uint64(), try reader.uint64())
            // Refuses the IPv4-mapped form, so that each address has only one form on the wire. Besides, 127.0.0.1 in
            // this form would not count as loopback.
            guard !IPAddress.isMapped(high: high, low: low) else { throw .malformed("an IPv4-mapped IPv6 address") }
            address = .v6(high: high, low: low)
        default: throw .malformed("an address that is neither IPv4 nor IPv6")
        }
        self.init(address: address, port: try reader.uint16())
    }
}

extension FixedWidthInteger {
    /// Parses a number that consists only of ASCII digits. The standard library's initialiser would also accept a sign.
    init?(digits: some StringProtocol) {
        guard digits.utf8.allSatisfy({ (48...57).contains($0) }) else { return nil }
        self.init(digits)
    }
}
