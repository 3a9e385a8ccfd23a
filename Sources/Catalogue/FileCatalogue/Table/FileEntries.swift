public import Primitives

/// The entries of all known files, and what the router was last told of each. Entries that have not changed lately are
/// packed; see Sources/Design/Files.md#many-files. A copy of this value is cheap to make and to keep.
public struct FileEntries: Sendable {
    /// Has one of the two forms.
    private struct Slot: Sendable {
        var entry: FileEntry?
        var packed: Packed?
    }

    private struct Packed: Sendable {
        let fields: PackedFields
        let summary: FileSummary
        let marks: FileMarks
        let seal: Verified<Bool>
    }

    private let own: NodeID
    private var slots = FileTable<Slot>()
    /// For all files that are not packed, including denied files without an entry.
    private var availabilities = FileTable<FileAvailability>()
    private var shared = SharedValues()

    init(own: NodeID) { self.own = own }

    var count: Int { slots.count }

    /// The files that are on this disk at least in part, in ascending order.
    public var stored: [FileID] { ids(.stored) }

    public func isStored(_ file: FileID) -> Bool { slots[file].map(marks)?.contains(.stored) ?? false }

    /// The posting under which a file is stored.
    public func posting(of file: FileID) -> Posting? { self[file]?.holding?.posting.value }

    /// Whether a file is stored, and not under a posting that still waits for the disk.
    public func isSaved(_ file: FileID) -> Bool { self[file].map { $0.holding != nil && !$0.isUnsaved } ?? false }

    /// Goes through all files in ascending order, without unpacking them.
    public func summarise(_ body: (FileID, FileSummary) -> Void) {
        slots.visit { file, slot in
            let summary = slot.packed?.summary ?? slot.entry.map { FileSummary($0, availabilities[file], own: own) }
            if let summary { body(file, summary) }
        }
    }

    /// The files that have all of these marks, in ascending order.
    func ids(_ wanted: FileMarks, after last: FileID? = nil, limit: Int = .max) -> [FileID] {
        slots.ids(after: last, limit: limit) { wanted.isEmpty || marks(of: $1).isSuperset(of: wanted) }
    }

    /// The first files whose IDs have this word as their first 64 bits.
    func ids(beginningWith prefix: UInt64, limit: Int) -> [FileID] {
        var ids: [FileID] = []
        slots.visit(after: FileID(Bytes32(prefix, 0, 0, 0))) { file, _ in
            guard file.bytes.words.0 == prefix, ids.count < limit else { return false }
            ids.append(file)
            return true
        }
        return ids
    }

    /// Goes through the files of which the member is a party, without unpacking them, until `body` returns false.
    func visitFiles(
        inCommonWith member: NodeID, after last: FileID? = nil, within prefixes: ClosedRange<UInt64> = 0 ... .max,
        while body: (CommonFile) -> Bool
    ) {
        let before = prefixes.lowerBound > 0 ? FileID(Bytes32(prefixes.lowerBound - 1, .max, .max, .max)) : nil
        slots.visit(after: last ?? before) { file, slot in
            guard file.bytes.words.0 <= prefixes.upperBound else { return false }
            return digest(of: slot, with: member).map { body(CommonFile(id: file, digest: $0)) } ?? true
        }
    }

    private func digest(of slot: Slot, with member: NodeID) -> UInt64? {
        guard let packed = slot.packed else {
            return slot.entry.flatMap { FileParties($0, own: own).digest(with: member) }
        }
        var reader = FieldReader(packed.fields, shared)
        return FileParties.read(from: &reader, digestWith: member)
    }

    subscript(file: FileID) -> FileEntry? {
        guard let slot = slots[file] else { return nil }
        return slot.entry ?? slot.packed.map { unpack(file, $0, .entry).entry }
    }

    func availability(of file: FileID) -> FileAvailability? {
        availabilities[file] ?? slots[file]?.packed.flatMap { unpack(file, $0, .availability).availability }
    }

    /// The file must not be packed.
    mutating func setAvailability(_ availability: FileAvailability?, of file: FileID) {
        availabilities[file] = availability
    }

    /// Takes an entry out, so that it can change without being copied. `put` must follow.
    mutating func take(_ file: FileID) -> (entry: FileEntry?, wasUnpacked: Bool) {
        if let entry = slots[file]?.entry.take() { return (entry, true) }
        guard let packed = slots[file]?.packed else { return (nil, false) }
        let (entry, availability) = unpack(file, packed, .both)
        availabilities[file] = availability
        return (entry, false)
    }

    mutating func put(_ entry: FileEntry?, for file: FileID) { slots[file] = entry.map { Slot(entry: $0) } }

    /// Entries without a posting stay as they are. They are forgotten soon.
    mutating func pack(_ file: FileID) {
        guard var entry = slots[file]?.entry, let seal = entry.postings.first?.part({ _ in true }) else { return }
        slots[file]?.entry = nil
        var availability = availabilities[file].take()
        var writer = FieldWriter(exchange(&shared, with: SharedValues()))
        FileParties(entry, own: own).write(to: &writer)
        entry.fields.packStatements(with: &writer, seal: seal)
        if writer.packed(availability != nil), !writer.packed(availability == usualAvailability(of: entry)) {
            writer.keep(&availability)
        }
        entry.fields.packProgress(with: &writer)
        shared = writer.shared
        slots[file]?.packed = Packed(
            fields: writer.fields, summary: FileSummary(entry, availability, own: own), marks: FileMarks(entry),
            seal: seal)
    }

    private enum Part { case entry, availability, both }

    /// Only the wanted part of the result is complete.
    private func unpack(_ file: FileID, _ packed: Packed, _ part: Part) -> (
        entry: FileEntry, availability: FileAvailability?
    ) {
        var (entry, reader) = (FileEntry(file: file), FieldReader(packed.fields, shared))
        var availability: FileAvailability?
        _ = FileParties.read(from: &reader, digestWith: nil)
        entry.fields.packStatements(with: &reader, seal: packed.seal)
        if reader.packed(false) {
            if !reader.packed(false) {
                reader.keep(&availability)
            } else if part != .entry {
                availability = usualAvailability(of: entry)
            }
        }
        if part != .availability { entry.fields.packProgress(with: &reader) }
        return (entry, availability)
    }

    private func usualAvailability(of entry: FileEntry) -> FileAvailability {
        let posting = entry.postings[0].value
        return .offered(entry.route(posting, audience: posting.audience, isBlocked: false) { $0 == own })
    }

    private func marks(of slot: Slot) -> FileMarks { slot.packed?.marks ?? slot.entry.map(FileMarks.init) ?? [] }
}
