import Catalogue
import Dispatch
import Operations
import Primitives
import Storage
import Synchronization

/// Takes the bytes of files that are being posted. If the disk has no room for them, they are only hashed, and a stored
/// file with the same content stands in. So a post that only changes terms or names needs no room.
struct Intake: Sendable {
    typealias Body = any AsyncSequence<[UInt8], any Error> & Sendable

    private static let batches = DispatchQueue(label: "potluck.posting")

    let folder: PieceFolder
    let contents: Contents

    func take(_ body: Body, length: ByteCount) async throws -> IngestedFile {
        guard try length <= folder.freeDisk() else { return try await stored(body, length: length).file }
        let ingest = try folder.ingest(expecting: length)
        for try await chunk in body { try await ingest.write(chunk) }
        return try await ingest.finish()
    }

    func take(_ small: [[UInt8]]) async throws -> [IngestedFile] {
        guard try ByteCount(small.reduce(0) { $0 + $1.count }) > folder.freeDisk() else {
            return try await Self.batches.perform { try folder.ingest(small) }
        }
        var files: [IngestedFile] = []
        for content in small.map({ LocalFile($0) }) {
            files.append(try await take(content.bytes, length: content.length))
        }
        return files
    }

    /// Throws unless the disk has these bytes, undamaged, for a public or a private file.
    func stored(_ body: Body, length: ByteCount) async throws -> (id: FileID, file: IngestedFile) {
        guard length <= PieceGeometry.lengthLimit else { throw StorageError.beyondLimit(PieceGeometry.lengthLimit) }
        let hasher = Mutex(FileHasher())
        for try await chunk in body {
            await DispatchQueue.global().perform {
                hasher.withLock { hasher in chunk.withUnsafeBytes { hasher.update($0) } }
            }
        }
        let content = hasher.withLock { $0.finish().fileID }
        for id in [content] + contents.privateLinks(to: content).map(\.file) {
            let file = await DispatchQueue.global().perform { try? folder.ingest(storedAs: id) }
            if let file, file.digests.fileID == content { return (id, file) }
        }
        throw AdminError(
            .noRoom,
            "The node's disk has no room for this file of \(length), and no whole copy of it; make room on the disk first."
        )
    }
}
