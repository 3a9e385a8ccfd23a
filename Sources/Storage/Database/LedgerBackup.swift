import Allowance
import Crypto
import Glibc
import Primitives
import Synchronization

/// A second copy of the allowance record, in a small file beside the database. The file has two slots that are
/// overwritten in place, so that the record can be made durable even if the disk is full or the database fails.
///
/// Each state of the record has a sequence number, which is stored here and in the database. The state with the higher
/// number is newer. Usually, the database stores a state first, and then one slot is written without waiting for the
/// disk. If a slot has a higher number than the database when the node starts, the database has lost its last
/// transactions. If the database cannot be written, both slots are written durably, so that one damaged slot does no
/// harm.
final class LedgerBackup: Sendable {
    struct Entry: Hashable {
        var number: Int64
        var state: LedgerState
    }

    /// The distance between the starts of two slots, in bytes. Each slot has a disk block of its own, so that an
    /// incomplete write damages only one slot.
    static let slotStride: Int64 = 4096
    static let slots: Int64 = 2
    static let length = ByteCount(slots * slotStride)
    /// An entry begins with one of these. The lower bit of its index says that the entry has a day, and the higher one that it has
    /// settled bytes.
    private static let titles = (1...4).map { Array("potluck account \($0)\n".utf8) }
    private static let checksumLength = 8

    private let file: OpenFile
    private let path: String
    /// The highest number given to a state so far.
    private let last = Atomic<Int64>(0)

    /// Opens the file, or creates it with its full length. If an existing file has the wrong length, corrects the
    /// length and keeps the newest entry.
    init(at path: String) throws(StorageError) {
        self.path = path
        file = try OpenFile(path, O_RDWR | O_CREAT)
        let length = try file.length()
        guard length != Self.length else { return }
        // Another program has truncated or extended the file, or an earlier process was killed while it created the
        // file. In the second case the file contains only zeros.
        if let entry = try newest() {
            try keep(entry, fillingBlocks: true)
        } else if length < Self.length {
            try file.write([UInt8](repeating: 0, count: Int(Self.length.bytes)), at: 0)
        } else {
            throw .ledgerBackupDamaged(path: path)
        }
        try file.truncate(to: Self.length)
        try file.synchronize()
    }

    /// Ensures that the next states get higher numbers than `number` and than all numbers in the file.
    func count(from number: Int64) throws(StorageError) {
        last.store(max(number, try newest()?.number ?? 0), ordering: .relaxed)
    }

    /// Gives a state the next number.
    func entry(for state: LedgerState) -> Entry {
        Entry(number: last.wrappingAdd(1, ordering: .relaxed).newValue, state: state)
    }

    /// The newest entry; nil if none was written yet. Throws if the file contains only damaged entries.
    func newest() throws(StorageError) -> Entry? {
        var entries: [Entry] = []
        var isBlank = true
        for slot in 0..<Self.slots {
            let bytes = try file.read(atMost: Int(Self.slotStride), at: slot * Self.slotStride)
            if bytes.contains(where: { $0 != 0 }) { isBlank = false }
            if let entry = Self.entry(in: Array(bytes)) { entries.append(entry) }
        }
        guard let newest = entries.max(by: { $0.number < $1.number }) else {
            guard isBlank else { throw .ledgerBackupDamaged(path: path) }
            return nil
        }
        return newest
    }

    /// Writes an entry to the slot `entry.number % slots`. Does not wait until the entry is durable.
    func note(_ entry: Entry) throws(StorageError) {
        try file.write(Self.bytes(of: entry), at: entry.number % Self.slots * Self.slotStride)
    }

    /// Writes the entry to both slots. It is durable on return.
    /// - Parameter fillingBlocks: whether to fill the rest of each block with zeros, so that the whole block is
    ///   allocated.
    func keep(_ entry: Entry, fillingBlocks: Bool = false) throws(StorageError) {
        var bytes = Self.bytes(of: entry)
        if fillingBlocks { bytes += [UInt8](repeating: 0, count: Int(Self.slotStride) - bytes.count) }
        for slot in [entry.number, entry.number + 1] {
            try file.write(bytes, at: slot % Self.slots * Self.slotStride)
            try file.synchronize()
        }
    }

    private static func bytes(of entry: Entry) -> [UInt8] {
        var writer = WireWriter()
        writer.write(raw: titles[(entry.state.day == nil ? 0 : 1) + (entry.state.settled == nil ? 0 : 2)])
        let parts = [[entry.number], entry.state.ledgerNumbers, entry.state.dayNumbers, entry.state.settledNumbers]
        for number in parts.compactMap(\.self).joined() {
            writer.write(UInt64(bitPattern: number))
        }
        return writer.bytes + checksum(of: writer.bytes)
    }

    private static func entry(in bytes: [UInt8]) -> Entry? {
        guard let kind = titles.firstIndex(where: { bytes.starts(with: $0) }) else { return nil }
        let (title, width) = (titles[kind], LedgerState.columns.count)
        let count = 1 + width * (1 + kind.nonzeroBitCount)
        let content = Array(bytes.prefix(title.count + count * 8))
        guard bytes.dropFirst(content.count).prefix(checksumLength).elementsEqual(checksum(of: content)) else {
            return nil
        }
        var reader = WireReader(content.dropFirst(title.count))
        var numbers: [Int64] = []
        while let number = try? reader.uint64() { numbers.append(Int64(bitPattern: number)) }
        var state = LedgerState(
            ledger: Array(numbers[1...width]), day: kind & 1 == 0 ? nil : Array(numbers[(width + 1)...].prefix(width)))
        state?.settledNumbers = kind & 2 == 0 ? nil : Array(numbers.suffix(width))
        return state.map { Entry(number: numbers[0], state: $0) }
    }

    private static func checksum(of content: [UInt8]) -> [UInt8] {
        Array(SHA256.hash(data: content).prefix(checksumLength))
    }
}
