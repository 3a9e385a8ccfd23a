import Foundation
import Primitives

/// The country tables of Debian's `tor-geoipdb`. Each line is a range, `first,last,CC`. Addresses are decimal numbers
/// for IPv4 (`geoip`), and text for IPv6 (`geoip6`). `#` starts a comment.
struct GeoIPTables: Sendable {
    private var four = RangeTable<UInt32>()
    private var six = RangeTable<UInt128>()
    /// The place of each country. Countries are numbered in the order in which they are read; index 0 means no country.
    private var places: [Place?] = [nil]
    /// The code of each country, in the order of `places`.
    private var codes: [String?] = [nil]
    /// The number of each country code that was read so far. The key is the code's two letters.
    private var numbers: [UInt16: UInt8] = [:]

    /// A sentence if a table gives no address a country.
    private(set) var lack: String?

    /// Reads the table for IPv4, and the one for IPv6 if its path is given. Reading the 660,000 ranges of both tables
    /// takes a fifth of a second.
    init(four fourPath: String, six sixPath: String?) throws(GeographyError) {
        four = try read(fourPath, bytesPerLine: 24, parse: Self.decimal)
        if let sixPath { six = try read(sixPath, bytesPerLine: 56, parse: Self.hexadecimal) }
    }

    func place(of address: IPAddress) -> Place? { places[number(of: address)] }

    func country(of address: IPAddress) -> String? { codes[number(of: address)] }

    private func number(of address: IPAddress) -> Int {
        switch address {
        case .v4(let word): Int(four.country(of: word))
        case .v6(let high, let low): Int(six.country(of: UInt128(high) << 64 | UInt128(low)))
        }
    }

    private static func decimal(_ text: UnsafeMutablePointer<CChar>) -> UInt32? {
        var end: UnsafeMutablePointer<CChar>?
        let number = strtoul(text, &end, 10)
        guard let end, end > text, end.pointee == 0 else { return nil }
        return UInt32(exactly: number)
    }

    private static func hexadecimal(_ text: UnsafeMutablePointer<CChar>) -> UInt128? {
        var address = in6_addr()
        guard inet_pton(AF_INET6, text, &address) == 1 else { return nil }
        return withUnsafeBytes(of: address) { UInt128(bigEndian: $0.loadUnaligned(as: UInt128.self)) }
    }

    /// Reads an address from zero-terminated text.
    private typealias Parser<Address> = (UnsafeMutablePointer<CChar>) -> Address?

    /// - Parameter bytesPerLine: slightly less than the mean length of a line, so that the arrays are allocated only
    ///   once, with space for all ranges.
    private mutating func read<Address>(
        _ path: String, bytesPerLine: Int, parse: Parser<Address>
    ) throws(GeographyError) -> RangeTable<Address> {
        var reader = try LineReader(path)
        var table = RangeTable<Address>()
        table.reserve(reader.size / bytesPerLine)
        while let line = reader.next() {
            guard append(line, to: &table, parse: parse) else {
                throw GeographyError(
                    "Line \(reader.lineNumber) of the country table \(path) is not of the form first,last,CC, or "
                        + "is out of order: reinstall it (tor-geoipdb), or choose another with --geo.")
            }
        }
        if reader.hasFailed {
            throw GeographyError(
                "The country table \(path) cannot be read completely: check the disk, or choose another with "
                    + "--geo.")
        }
        if table.isEmpty, lack == nil { lack = "The country table \(path) is empty: remove it, or install it again." }
        return table
    }

    /// Parses a line and adds its range to the table. The line is split in place, and the C library parses the
    /// addresses. So even a build without optimisation reads the tables in a second.
    private mutating func append<Address>(
        _ line: UnsafeMutableBufferPointer<CChar>, to table: inout RangeTable<Address>, parse: Parser<Address>
    ) -> Bool {
        guard let start = line.baseAddress, !line.isEmpty, start.pointee != Self.hash else { return true }
        let end = start + line.count
        guard let first = memchr(start, Self.comma, end - start)?.assumingMemoryBound(to: CChar.self),
            let second = memchr(first + 1, Self.comma, end - first - 1)?.assumingMemoryBound(to: CChar.self),
            end - second == 3
        else { return false }
        first.pointee = 0
        second.pointee = 0
        guard let country = country(UInt8(bitPattern: second[1]), UInt8(bitPattern: second[2])),
            let low = parse(start), let high = parse(first + 1)
        else { return false }
        return table.append(low, high, country: country)
    }

    private static let comma = Int32(UInt8(ascii: ","))
    private static let hash = CChar(UInt8(ascii: "#"))

    /// The number of a country in these tables. It is `nowhere` for codes that are not a place, such as `??`. Returns
    /// nil if all 255 numbers are taken.
    private mutating func country(_ high: UInt8, _ low: UInt8) -> UInt8? {
        let key = UInt16(high) << 8 | UInt16(low)
        if let number = numbers[key] { return number }
        let code = String(decoding: [high, low], as: UTF8.self)
        guard let place = CountryPlaces.place(of: code) else {
            numbers[key] = RangeTable<UInt32>.nowhere
            return RangeTable<UInt32>.nowhere
        }
        guard let number = UInt8(exactly: places.count) else { return nil }
        places.append(place)
        codes.append(code.uppercased())
        numbers[key] = number
        return number
    }
}
