import CDispatch
public import Catalogue
import CoreFoundation
import Foundation
public import Primitives

/// One version of a file in a `SourceFolder`. Calls wait for the disk.
public struct SourceFile: Sendable {
    /// The file is another version now.
    public struct Changed: Error {}

    public let path: String
    public let length: ByteCount
    /// Differs after each change.
    public let version: String
    /// When it last changed or got its name. Unlike `written`, no program can set this.
    public let changedAt: WallTime
    /// The same in seconds since 1970.
    public var changed: Int64 { changedAt.milliseconds / 1000 }
    /// The date that `ls` shows, which a copy can keep.
    public let written: Int64
    public let device: UInt64
    /// Stays the same for an open file that is only renamed, replaced or deleted.
    private let content: [Int]

    init(_ path: String, _ facts: stat) {
        self.path = path
        length = ByteCount(facts.st_size)
        changedAt = WallTime(milliseconds: Int64(facts.st_ctim.tv_sec &* 1000 &+ facts.st_ctim.tv_nsec / 1_000_000))
        device = UInt64(facts.st_dev)
        written = Int64(facts.st_mtim.tv_sec)
        content = [facts.st_size, facts.st_mtim.tv_sec, facts.st_mtim.tv_nsec]
        version = "\(facts.st_ino) \(facts.st_size) \(facts.st_ctim.tv_sec).\(facts.st_ctim.tv_nsec)"
    }

    /// The caller closes the descriptor.
    public func open() throws -> Int32 { try opened().duplicate() }

    /// The first bytes of whichever version is at the path now; none if the file is gone.
    public func head(_ count: Int) throws(StorageError) -> [UInt8] {
        guard case let count = min(count, Int(length.bytes)), count > 0 else { return [] }
        do {
            return Array(try OpenFile(path, O_RDONLY | O_NOFOLLOW | O_NONBLOCK).read(atMost: count, at: 0))
        } catch .system(_, ENOENT) {
            return []
        }
    }

    public func read(_ bytes: Range<Int64>, into sink: @escaping ByteSink) async throws {
        let file = try await DispatchQueue.global().perform(opened)
        try await file.reader(of: FileID(.zero))(bytes, sink)
        guard isUnchanged(on: file.descriptor) else { throw Changed() }
    }

    @Sendable private func opened() throws -> OpenFile {
        let file = try OpenFile(path, O_RDONLY | O_NOFOLLOW | O_NONBLOCK)
        // A folder on the way may have become a link to the outside.
        guard current(on: file.descriptor)?.version == version,
            linkTarget("/proc/self/fd/\(file.descriptor)")?.utf8.elementsEqual(path.utf8) == true
        else { throw Changed() }
        return file
    }

    /// Whether a result of `open` still has this version's bytes.
    public func isUnchanged(on descriptor: Int32) -> Bool {
        var facts = stat()
        guard fstat(descriptor, &facts) == 0 else { return false }
        let now = SourceFile(path, facts)
        return now.version == version || facts.st_nlink == 0 && now.content == content
    }

    /// Reads the whole file. Posting the result stores only a link to it.
    public func hash() throws -> IngestedFile {
        let descriptor = try open()
        defer { close(descriptor) }
        let (digests, sha256) = try hashFile(on: descriptor, length: length, path: path)
        guard current(on: descriptor)?.version == version, digests.length == length else { throw Changed() }
        return IngestedFile(digests: digests, sha256: sha256, bytes: .outside(path))
    }

    private func current(on descriptor: Int32) -> SourceFile? {
        var facts = stat()
        return fstat(descriptor, &facts) == 0 ? SourceFile(path, facts) : nil
    }
}

/// Hashes the first bytes of an open file. Waits for the disk.
/// - Parameter path: the file's name for an error.
public func hashFile(on descriptor: Int32, length: ByteCount, path: String) throws(StorageError) -> (
    digests: FileDigests, sha256: Bytes32
) {
    guard length <= PieceGeometry.lengthLimit else { throw .beyondLimit(PieceGeometry.lengthLimit) }
    let buffer = UnsafeMutableRawBufferPointer.allocate(
        byteCount: min(Int(length.bytes), Ingest.blockByteCount), alignment: 64)
    defer { buffer.deallocate() }
    var (tree, flat) = (FileHasher(), WholeFileHasher())
    for offset in stride(from: 0, to: length.bytes, by: Ingest.blockByteCount) {
        let wanted = min(buffer.count, Int(length.bytes - offset))
        guard try readBytes(atLeast: wanted, into: buffer, from: descriptor, at: offset, path: path) >= wanted else {
            break
        }
        tree.update(leaves: UnsafeRawBufferPointer(rebasing: buffer[..<wanted]))
        flat.update(UnsafeRawBufferPointer(rebasing: buffer[..<wanted]))
    }
    return (tree.finish(), flat.finish())
}
