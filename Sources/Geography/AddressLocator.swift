import Foundation
public import Primitives
import Synchronization

/// Where to look for location data.
public enum GeoSource: Equatable, Sendable {
    /// The first of these that exists: a `*.mmdb` in the data directory, a `*.mmdb` in the system's GeoIP folders,
    /// country tables in the data directory or in the system. If none of them exists, no address has a place.
    case auto(dataDirectory: String)
    /// A `*.mmdb`, a country table, or a folder with the tables `geoip` and `geoip6`.
    case path(String)
}

/// Tells where on Earth an address is. Look-ups are fast, since they use data that was loaded before.
///
/// The owner calls `refresh` regularly to read changed files. Until the new files have been read completely, the
/// earlier data is used.
public final class AddressLocator: Sendable {
    private let origin: Origin
    private let state: Mutex<State>

    /// A class, so that each look-up copies only one reference out of the state.
    private final class Loaded: Sendable {
        let source: LocationData

        init(_ source: LocationData) { self.source = source }

        func place(of address: IPAddress) -> Place? { source.place(of: address) }
    }

    private struct State {
        var loaded: Loaded
        /// The state of the files just before they were last read.
        var files: [FileStamp]
        /// The changed files that the last refresh noticed but did not read yet; nil if no change is pending.
        var changed: [FileStamp]?
        /// Why new files were rejected.
        var refusal: String?
    }

    fileprivate enum Origin {
        case folders([String], tables: [String])
        case path(String)
    }

    /// Folders where packages and updaters put `*.mmdb` files.
    public static let systemFolders = [
        "/usr/share/GeoIP", "/var/lib/GeoIP", "/usr/local/share/GeoIP", "/usr/local/var/GeoIP",
        "/opt/homebrew/var/GeoIP",
    ]
    /// Where Debian's `tor-geoipdb` and Potluck's package put the country tables. The former come first, because they
    /// are updated with the system.
    public static let tableFolders = ["/usr/share/tor", "/usr/share/potluck"]

    /// Opens the source that the operator named, and throws if it is not usable. With `auto`, skips unusable files. If
    /// all are unusable, `place` always returns nil.
    public convenience init(_ source: GeoSource) throws(GeographyError) {
        switch source {
        case .auto(let directory):
            self.init(searching: [directory] + Self.systemFolders, tables: [directory] + Self.tableFolders)
        case .path(let path):
            let origin = Origin.path(path)
            let files = origin.files
            self.init(origin, files, try LocationData(path: path))
        }
    }

    /// Searches for data as `auto` does, but in the given folders.
    convenience init(searching folders: [String], tables: [String]) {
        let origin = Origin.folders(folders, tables: tables)
        let files = origin.files
        self.init(origin, files, LocationData(searching: folders, tables: tables))
    }

    private init(_ origin: Origin, _ files: [FileStamp], _ source: LocationData) {
        self.origin = origin
        state = Mutex(State(loaded: Loaded(source), files: files))
    }

    /// The source of the places, for the log: `"the country tables /usr/share/tor/geoip and geoip6"`.
    public var source: String { current.name }

    /// One sentence for the log about each file that was found but skipped, with the reason.
    public var skipped: [String] { current.skipped }

    /// A sentence that says what is wrong with the location files and what to do; nil if nothing is wrong.
    public var problem: String? { state.withLock { $0.refusal ?? $0.loaded.source.problem } }

    /// The place of an address; nil for private addresses, and for those that the source does not know.
    public func place(of address: IPAddress) -> Place? { state.withLock { $0.loaded }.place(of: address) }

    /// The two-letter code of an address's country; nil for private addresses, and for those that the source does not
    /// know.
    public func country(of address: IPAddress) -> String? { current.country(of: address) }

    private var current: LocationData { state.withLock(\.loaded).source }

    // MARK: Refreshing

    /// Reads the files again if they have changed. This may take a second. The files are read only when two calls in a
    /// row see the same change, because another program may still be writing them at the first call.
    /// - Returns: whether places now come from new files.
    @discardableResult
    public func refresh() -> Bool {
        let files = origin.files
        let isDue = state.withLock { state in
            guard files != state.files else {
                // The files are the same as at the last read. If the last refresh saw a change, it was undone.
                state.changed = nil
                return false
            }
            defer { state.changed = files }
            return state.changed == files
        }
        guard isDue else { return false }
        let result = Result { () throws(GeographyError) in try read() }
        // If a file changed while it was being read, it no longer matches `files`, so the next call sees another
        // change.
        return state.withLock { state in
            state.files = files
            state.changed = nil
            switch result {
            case .success(let source):
                state.loaded = Loaded(source)
                state.refusal = nil
                return true
            case .failure(let error):
                state.refusal = "\(error.description.dropLast()); until then, the earlier data is used."
                return false
            }
        }
    }

    /// Reads the files again. Throws if the file in use is now damaged, or if no usable data is left. The caller then
    /// keeps the earlier data.
    private func read() throws(GeographyError) -> LocationData {
        let source =
            switch origin {
            case .folders(let folders, let tables): LocationData(searching: folders, tables: tables)
            case .path(let path): try LocationData(path: path)
            }
        let current = current
        guard !current.isNothing else { return source }
        if let damaged = source.damaged.first(where: { $0.path == current.path }) {
            throw GeographyError(damaged.sentence)
        }
        guard !source.isNothing else { throw GeographyError("There is no \(current.path) any more: install it again.") }
        return source
    }
}

/// Values that change when a file is replaced or written to.
private struct FileStamp: Equatable {
    let path: String
    let inode: UInt64
    let size: Int64
    /// When the file's content last changed, and when its metadata last changed, in nanoseconds since 1970. Programs
    /// can set the first time (mtime) but not the second (ctime), so the second reveals every change.
    let changes: [Int64]

    init?(_ path: String) {
        var facts = stat()
        guard stat(path, &facts) == 0, facts.st_mode & S_IFMT == S_IFREG else { return nil }
        self.path = path
        inode = UInt64(facts.st_ino)
        size = Int64(facts.st_size)
        changes = [facts.st_mtim, facts.st_ctim].map { Int64($0.tv_sec) * 1_000_000_000 + Int64($0.tv_nsec) }
    }
}

extension AddressLocator.Origin {
    /// The current state of all files that the locator might read.
    fileprivate var files: [FileStamp] {
        switch self {
        case .folders(let folders, let tables):
            let databases = folders.flatMap { folder in
                let names = (try? FileManager.default.contentsOfDirectory(atPath: folder)) ?? []
                return names.filter { $0.hasSuffix(".mmdb") }.sorted().map { folder + "/" + $0 }
            }
            return (databases + tables.flatMap { [$0 + "/geoip", $0 + "/geoip6"] }).compactMap(FileStamp.init)
        case .path(let path):
            return [path, path + "6", path + "/geoip", path + "/geoip6"].compactMap(FileStamp.init)
        }
    }
}
