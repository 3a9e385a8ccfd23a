import Primitives

/// Address ranges of one family with their countries, packed for look-ups. Only the start of each range is stored,
/// since each ends where the next one starts. A range takes 5 bytes for IPv4 and 17 for IPv6.
struct RangeTable<Address: FixedWidthInteger & UnsignedInteger & Sendable>: Sendable {
    private var starts: [Address] = []
    private var countries: [UInt8] = []
    /// The first address after the last range; nil if that range ends with the last possible address.
    private var end: Address? = 0

    /// The number that stands for no country. It is used for gaps between ranges, and for ranges without a known place.
    static var nowhere: UInt8 { 0 }

    /// Whether no address has a country.
    var isEmpty: Bool { starts.isEmpty }

    mutating func reserve(_ ranges: Int) {
        starts.reserveCapacity(ranges)
        countries.reserveCapacity(ranges)
    }

    /// Appends a range after all others. Returns false if the range does not come after the others, or is not valid.
    mutating func append(_ first: Address, _ last: Address, country: UInt8) -> Bool {
        guard let end, first >= end, first <= last else { return false }
        if first > end { start(at: end, country: Self.nowhere) }
        start(at: first, country: country)
        self.end = last == .max ? nil : last + 1
        return true
    }

    func country(of address: Address) -> UInt8 {
        let low = starts.partitioningIndex { $0 > address }
        guard low > 0, end.map({ address < $0 }) ?? true else { return Self.nowhere }
        return countries[low - 1]
    }

    private mutating func start(at address: Address, country: UInt8) {
        if countries.last == country || countries.isEmpty && country == Self.nowhere { return }
        starts.append(address)
        countries.append(country)
    }
}
