import Catalogue
import Foundation
import Primitives
import Storage
import Synchronization

/// The manifests of the files on this disk, for all threads. Those of new files are in memory. The others
/// are made of the catalogue's posting and the piece hashes in the database.
final class StoredManifests: Sendable {
    private struct State {
        var entries: FileEntries?
        var followedAt = Instant.zero
        var changesSinceFollowed = 0
        /// Files that are not saved according to `entries`. Nil stands for a file that was removed.
        var changes: [FileID: Manifest?] = [:]
        /// Hashes that the database has lost, and that were computed from the files.
        var recovered: [FileID: [Bytes32]] = [:]
    }

    /// Hashes that were used lately. They follow from the file's ID, so they are never outdated.
    private struct Cache {
        /// Beyond these limits, the oldest are forgotten. The hashes take 4 MiB.
        static let (fileLimit, hashLimit) = (1_024, 2 * PieceGeometry.pieceLimit)

        private(set) var files: [FileID: [Bytes32]] = [:]
        private var order: [FileID] = []
        private var hashCount = 0

        mutating func add(_ hashes: [Bytes32], of file: FileID) {
            guard files[file] == nil else { return }
            while files.count >= Self.fileLimit || hashCount + hashes.count > Self.hashLimit {
                hashCount -= files.removeValue(forKey: order.removeFirst())?.count ?? 0
            }
            files[file] = hashes
            order.append(file)
            hashCount += hashes.count
        }
    }

    private let reader: PieceHashReader?
    private let state = Mutex(State())
    private let cache = Mutex(Cache())

    /// - Parameter reader: needed once `follow` is called.
    init(_ reader: PieceHashReader?) {
        self.reader = reader
    }

    /// Nil if the file is not here. Throws if it is, but its hashes cannot be read. May wait for the disk.
    func manifest(of file: FileID) throws(StorageError) -> Manifest? {
        let (change, recovered, entries) = state.withLock { ($0.changes[file], $0.recovered[file], $0.entries) }
        if let change { return change }
        guard let posting = entries?.posting(of: file) else { return nil }
        if let hashes = recovered ?? cache.withLock({ $0.files[file] }) {
            return Manifest(posting: posting, pieces: hashes)
        }
        guard let hashes = try reader?.hashes(of: file) else { throw .noSuchFile(file) }
        cache.withLock { $0.add(hashes, of: file) }
        return Manifest(posting: posting, pieces: hashes)
    }

    func set(_ manifest: Manifest?, of file: FileID) {
        if let manifest { cache.withLock { $0.add(manifest.pieces, of: file) } }
        state.withLock { state in
            state.changes[file] = .some(manifest)
            state.changesSinceFollowed += 1
            if manifest == nil { state.recovered[file] = nil }
        }
    }

    func length(of file: FileID) -> ByteCount? {
        state.withLock { ($0.changes[file]??.posting ?? $0.entries?.posting(of: file))?.length }
    }

    func contains(_ file: FileID) -> Bool {
        state.withLock { state in state.changes[file].map { $0 != nil } ?? state.entries?.isStored(file) ?? false }
    }

    /// Computes the hashes from the file, whose ID proves them right. Returns whether it does.
    func recover(_ file: FileID, from folder: PieceFolder) -> Bool {
        guard let posting = state.withLock({ $0.entries?.posting(of: file) }), let descriptor = try? folder.open(file)
        else { return false }
        let content = FileHandle(fileDescriptor: descriptor, closeOnDealloc: true)
        var hasher = FileHasher()
        while let bytes = try? content.read(upToCount: 1 << 20), !bytes.isEmpty {
            bytes.withUnsafeBytes { hasher.update($0) }
        }
        let manifest = Manifest(posting: posting, pieces: hasher.finish().pieces)
        guard manifest.isConsistent else { return false }
        state.withLock { $0.recovered[file] = manifest.pieces }
        return true
    }

    /// In ascending order.
    var files: [FileID] {
        let state = state.withLock { $0 }
        let unchanged = (state.entries?.stored ?? []).filter { state.changes.index(forKey: $0) == nil }
        return (unchanged + state.changes.values.compactMap { $0?.file }).sorted()
    }

    /// The catalogue has to copy each page of its table that it shares. So new entries are taken only after many changes
    /// on the disk, or after a second.
    func followIfDue(_ entries: FileEntries, at now: Instant) {
        let isDue = state.withLock { state in
            guard state.changesSinceFollowed >= 256 || now - state.followedAt >= .seconds(1) else { return false }
            (state.followedAt, state.changesSinceFollowed) = (now, 0)
            return true
        }
        if isDue { follow(entries) }
    }

    func follow(_ entries: FileEntries) {
        state.withLock { state in
            state.entries = entries
            state.changes = state.changes.filter {
                $0.value == nil ? entries.isStored($0.key) : !entries.isSaved($0.key)
            }
        }
    }
}
