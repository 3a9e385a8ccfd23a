import Catalogue
import Primitives
import Synchronization

/// The manifests of the files on this disk, for all threads. They are read from the catalogue's own memory.
final class StoredManifests: Sendable {
    private struct State {
        var entries: FileEntries?
        var followedAt = Instant.zero
        /// Where the disk is ahead of `entries`. Nil stands for a file that was removed.
        var changes: [FileID: Manifest?] = [:]
    }

    private let state = Mutex(State())

    subscript(file: FileID) -> Manifest? {
        get { state.withLock { state in state.changes[file] ?? state.entries?.manifest(of: file) } }
        set { state.withLock { $0.changes[file] = .some(newValue) } }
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
            guard state.changes.count >= 256 || now - state.followedAt >= .seconds(1) else { return false }
            state.followedAt = now
            return true
        }
        if isDue { follow(entries) }
    }

    func follow(_ entries: FileEntries) {
        state.withLock { state in
            state.entries = entries
            state.changes = state.changes.filter { entries.isStored($0.key) != ($0.value != nil) }
        }
    }
}
