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
        var name = WholeFileHasher()
        Array((resolvedPath(folder) ?? folder).utf8).withUnsafeBytes { name.update($0) }
        let caches =
            environment["XDG_CACHE_HOME"].flatMap { $0.hasPrefix("/") ? $0 : nil }
            ?? environment["HOME"].map { $0 + "/.cache" }
        cache = caches.map { URL(filePath: "\($0)/potluck/\(name.finish().hexadecimal.prefix(32)).json") }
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
        guard let cache, !large.isEmpty else { return }
        try? FileManager.default.createDirectory(
            at: cache.deletingLastPathComponent(), withIntermediateDirectories: true)
        try? JSONEncoder().encode(known.filter { large.contains($0.key) }).write(to: cache, options: .atomic)
    }
}
