import Catalogue
import Primitives

/// The files to which something has happened in the last seconds.
struct RecentFiles: Sendable {
    private static let memory = Duration.seconds(10)
    /// Further files wait until one of these is forgotten.
    private static let limit = 128

    private(set) var notedAt: [FileID: Instant] = [:]

    mutating func note(_ file: FileID, at now: Instant) {
        if notedAt[file] == nil, notedAt.count >= Self.limit {
            notedAt = notedAt.filter { now - $0.value < Self.memory }
            guard notedAt.count < Self.limit else { return }
        }
        notedAt[file] = now
    }

    /// In no particular order.
    func all(at now: Instant) -> [FileID] { notedAt.compactMap { now - $1 < Self.memory ? $0 : nil } }
}

/// What readers have taken from an `OutsideHolder` lately. Anybody can cause redirects without following them, and a holder can
/// claim any spending. So only as much counts as both show.
struct OutsideDemand: Sendable {
    /// The files that have got readers, or have arrived.
    var busy = RecentFiles()
    private var files: [FileID: (taken: RecentBytes, reads: ReadCount)] = [:]
    private var (redirected, spent) = (RecentBytes(at: .zero), RecentBytes(at: .zero))
    /// The part of the redirects that counts.
    private var followed = 0.0

    mutating func noteRedirects(of size: ByteCount, of id: FileID, length: ByteCount, at now: Instant) {
        var file = files[id] ?? (RecentBytes(at: now), ReadCount())
        file.taken.add(Double(size.bytes), at: now)
        file.reads.add(Double(size.bytes) / Double(max(1, length.bytes)), at: now)
        files[id] = file
        redirected.add(Double(size.bytes), at: now)
        busy.note(id, at: now)
        note(spent: .zero, at: now)
    }

    mutating func note(spent size: ByteCount, at now: Instant) {
        spent.add(Double(max(0, size.bytes)), at: now)
        followed = min(1, (spent.amount(at: now) + 1) / (redirected.amount(at: now) + 1))
    }

    mutating func keep(_ held: Set<FileID>) {
        if files.count > held.count { files = files.filter { held.contains($0.key) } }
    }

    func taken(at now: Instant) -> Double { redirected.amount(at: now) * followed }
    func taken(of file: FileID, at now: Instant) -> Double { (files[file]?.taken.amount(at: now) ?? 0) * followed }
    func reads(of file: FileID, at now: Instant) -> Double { (files[file]?.reads.count(at: now) ?? 0) * followed }
}
