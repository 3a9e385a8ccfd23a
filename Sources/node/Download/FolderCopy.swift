import CDispatch
import Catalogue
import CoreFoundation
import Foundation
import Glibc
import Operations
import Primitives
import Storage
import Synchronization

/// The directory into which `get` copies a folder. The user's cache has what was written there, so that later runs need not read
/// it again, and change or delete nothing else.
final class FolderCopy: Sendable {
    struct Known: Codable {
        var version: FileVersion
        var sha256: String
        var id: FileID

        /// Nil if the list does not tell.
        func isListed(as file: FolderList.File) -> Bool? {
            file.sha256.map { $0 == sha256 } ?? file.id.map { $0 == id }
                ?? (version.length.bytes == file.size && version.modified / 1_000_000_000 == file.modified ? true : nil)
        }
    }

    struct Memory: Codable {
        var files: [String: Known] = [:]
        /// The latest list and its `ETag`.
        var list: FolderList?
        var tag: String?
    }

    /// One file cannot be had, but the others may.
    struct Skipped: Error { let reason: String }

    /// A run that is killed forgets what it has written in this time.
    private static let savingInterval = Duration.seconds(10)

    let root: String
    let memory: Mutex<Memory>
    private let cache: URL?
    private let saved = Mutex(ContinuousClock.now)

    /// - Parameter folder: its path at the node. Another folder in the same directory has files of its own.
    init(at root: String, of folder: String) {
        self.root = root
        cache = URL(cacheFor: "\(folder) \(URL(filePath: root).absoluteURL.standardized.path)")
        memory = Mutex(cache.flatMap { try? JSONDecoder().decode(Memory.self, from: Data(contentsOf: $0)) } ?? Memory())
    }

    func save() { cache?.cache(memory.withLock(\.self)) }

    /// What is at a path now, and whether an earlier run has left it so; nil if there is nothing.
    func look(at path: String) throws -> (file: Known, isOwn: Bool)? {
        var facts = stat()
        guard lstat("\(root)/\(path)", &facts) == 0 else { return nil }
        let (version, known) = (FileVersion(facts), memory.withLock { $0.files[path] })
        if let known, known.version == version { return (known, true) }
        let descriptor = facts.st_mode & S_IFMT == S_IFREG ? open("\(root)/\(path)", O_RDONLY | O_CLOEXEC) : -1
        guard descriptor >= 0 else {
            throw Skipped(reason: "is in the way, and is no readable file; move it away")
        }
        defer { close(descriptor) }
        let (digests, sha256) = try hashFile(on: descriptor, length: version.length, path: path)
        return (Known(version: version, sha256: sha256.hexadecimal, id: digests.fileID), known?.id == digests.fileID)
    }

    /// Its name is short, and is that of no file.
    func part(for path: String, length: ByteCount) throws -> PartFile {
        guard makeFolder(root) else {
            throw CommandError("The directory “\(root.printable)” cannot be made; choose another place with -o.")
        }
        return try PartFile(path: "\(root)/.potluck-\(TreePath.mark(of: path)).part", length: length)
    }

    func keep(_ part: PartFile, as file: FolderList.File, sha256: String, id: FileID, flushing: Bool) throws {
        let path = "\(root)/\(file.path)"
        let folder = path.utf8[..<(path.utf8.lastIndex(of: UInt8(ascii: "/")) ?? path.endIndex)]
        guard makeFolder(String(decoding: folder, as: UTF8.self)) else {
            throw Skipped(reason: "needs a directory that cannot be made; move away the file that has its name")
        }
        if let date = file.modified.map({ timespec(tv_sec: Int($0), tv_nsec: 0) }) {
            utimensat(AT_FDCWD, part.path, [date, date], 0)
        }
        try part.become(path, flushing: flushing)
        memory.withLock {
            $0.files[file.path] = FileVersion(path: path).map { Known(version: $0, sha256: sha256, id: id) }
        }
        saved.withLockIfAvailable { saved in
            guard saved + Self.savingInterval < .now else { return }
            save()
            saved = .now
        }
    }

    /// Deletes the files of earlier runs that the list lacks, unless the user has changed them. Returns how many.
    func delete(allBut list: FolderList) -> Int {
        // Strings are equal in all Unicode forms, but the names on a disk are not.
        let listed = Set(list.files.map { Array($0.path.utf8) })
        return memory.withLock(\.files).keys.sorted().count { path in
            guard !listed.contains(Array(path.utf8)) else { return false }
            defer { memory.withLock { $0.files[path] = nil } }
            guard (try? look(at: path))?.isOwn == true, unlink("\(root)/\(path)") == 0 else { return false }
            var above = TreePath.segments(of: path).dropLast()
            while !above.isEmpty, rmdir("\(root)/\(above.joined(separator: "/"))") == 0 { above = above.dropLast() }
            return true
        }
    }

    /// Removes what interrupted runs have left of files that are no longer wanted.
    func removeParts() {
        for name in (try? FileManager.default.contentsOfDirectory(atPath: root)) ?? []
        where name.wholeMatch(of: #/\.potluck-\d+\.part/#) != nil && memory.withLock({ $0.files[name] == nil }) {
            unlink("\(root)/\(name)")
        }
    }

    private func makeFolder(_ path: String) -> Bool {
        guard access(path + "/", F_OK) != 0 else { return true }
        // Another file's download may be making it too.
        try? FileManager.default.createDirectory(atPath: path, withIntermediateDirectories: true)
        return access(path + "/", F_OK) == 0
    }
}
