import Primitives

/// Records how much of each file was sent to each address, to distinguish a first download from a repeated one. If the
/// table is full, the least recently updated records are replaced, and their addresses count as new readers.
struct DownloadHistory {
    /// How much of a file was sent to an address.
    struct Record {
        var sent: Int64 = 0
        /// The day on which the first bytes were sent.
        var since = Int64.max
    }

    /// The keys are hashes of a file and an address. The table uses 1.3 MB.
    private var records = FixedSizeTable<Int, Record>(size: 32_768)
    private var additions: Int64 = 0

    subscript(file: FileID, address: AddressRange) -> Record { records[Self.key(file, address)] ?? Record() }

    mutating func add(_ sent: Int64, of file: FileID, for address: AddressRange, on day: Int64) {
        let key = Self.key(file, address)
        var record = records[key] ?? Record(since: day)
        let (sum, overflow) = record.sent.addingReportingOverflow(sent)
        record.sent = overflow ? .max : sum
        additions += 1
        records.set(record, for: key, rank: additions)
    }

    private static func key(_ file: FileID, _ address: AddressRange) -> Int {
        var hasher = Hasher()
        hasher.combine(file)
        hasher.combine(address)
        return hasher.finalize()
    }
}
