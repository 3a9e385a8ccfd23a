import Catalogue
import Foundation
import Operations
import Primitives
import Storage

/// Finds the IDs of a folder's files. Those of large files are kept in the user's cache, so that only changed ones are
/// read again.
struct FileHashes {
    private static let leastKept = ByteCount.kibibytes(64)

    private var known: [FileVersion: FileID]
    private let cache: URL?

    init(of folder: String, environment: [String: String] = ProcessInfo.processInfo.environment) {
        cache = URL(cacheFor: resolvedPath(folder) ?? folder, environment: environment)
        known =
            cache.flatMap { try? JSONDecoder().decode([FileVersion: FileID].self, from: Data(contentsOf: $0)) } ?? [:]
    }

    /// Nil if the file has changed since it was found.
    mutating func id(of file: FolderScan.File) async throws -> FileID? {
        if let id = known[file.version] { return id }
        let opened = try await StableFile.open(
            PostSource(path: file.realPath, name: "file", mediaType: MediaType.unknown))
        let id = try opened.id()
        guard FileVersion(descriptor: opened.descriptor) == opened.version else { return nil }
        known[opened.version] = id
        return opened.version == file.version ? id : nil
    }

    mutating func forget(_ file: FolderScan.File) { known[file.version] = nil }

    /// Without a cache, the next run only takes longer.
    func save(_ files: [FolderScan.File]) {
        let large = Set(files.map(\.version).filter { $0.length >= Self.leastKept })
        if !large.isEmpty { cache?.cache(known.filter { large.contains($0.key) }) }
    }
}

extension URL {
    /// A file in the user's cache; nil if the user has no home.
    init?(cacheFor subject: String, environment: [String: String] = ProcessInfo.processInfo.environment) {
        var name = WholeFileHasher()
        Array(subject.utf8).withUnsafeBytes { name.update($0) }
        let given = environment["XDG_CACHE_HOME"].flatMap { $0.hasPrefix("/") ? $0 : nil }
        guard let caches = given ?? environment["HOME"].map({ $0 + "/.cache" }) else { return nil }
        self.init(filePath: "\(caches)/potluck/\(name.finish().hexadecimal.prefix(32)).json")
    }

    /// Ignores a failure, as a cache may.
    func cache(_ value: some Encodable) {
        try? FileManager.default.createDirectory(at: deletingLastPathComponent(), withIntermediateDirectories: true)
        try? JSONEncoder().encode(value).write(to: self, options: .atomic)
    }
}
