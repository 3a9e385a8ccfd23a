import Dispatch
import Edge
public import Operations
public import Primitives
import Storage
import Synchronization

/// Writes the bytes of uploads to the disk, so that they survive a lost connection, a restart and a power cut.
public final class UploadReceiver: Sendable {
    /// A request's permission to write to an upload. A later request takes it away, since the earlier one may hang on a
    /// connection that its client has lost.
    public struct Turn: Sendable {
        public let upload: Upload
        fileprivate let number: Int
    }

    /// Within a long request, progress is saved after this many bytes.
    private static let savingInterval: Int64 = 32 << 20

    private let folder: UploadFolder
    private let store: RecordStore
    private let now: @Sendable () -> WallTime
    /// One queue for all uploads, so that together they take at most one processor from the readers.
    private let disk = DispatchQueue(label: "potluck.uploads")
    /// The number of the latest turn of each upload.
    private let turns = Mutex<[String: Int]>([:])

    init(folder: UploadFolder, store: RecordStore, now: @escaping @Sendable () -> WallTime) {
        self.folder = folder
        self.store = store
        self.now = now
    }

    /// The record is stored before the file is created, so `removeStrayFiles` never removes a new upload's file.
    public func begin(_ upload: Upload, sent: ByteCount, _ snapshot: NodeSnapshot) async throws {
        try await store.change { try $0.add(upload, sent: sent, snapshot) }
        do {
            try await disk.perform { [folder] in try folder.create(upload.id) }
        } catch {
            try? await discard(upload.id)
            throw error
        }
    }

    /// Stops earlier requests from writing to an upload. From then on, only this turn changes the offset.
    public func takeTurn(at id: String) async throws -> Turn {
        try await store.change { records in
            guard let upload = records.uploads[id] else { throw HTTPError.notFound }
            let number = self.turns.withLock { turns in
                turns[id, default: 0] += 1
                return turns[id, default: 0]
            }
            return Turn(upload: upload, number: number)
        }.value
    }

    /// Appends all bytes that `next` returns. If that fails, the bytes so far are kept.
    /// - Returns: the new offset.
    public func append(in turn: Turn, next: () async throws -> [UInt8]?) async throws -> Int64 {
        var (offset, saved) = (turn.upload.offset, turn.upload.offset)
        do {
            while let bytes = try await next() {
                guard offset + Int64(bytes.count) <= turn.upload.length.bytes else {
                    throw AdminError(.tooLarge, "The file is longer than \(turn.upload.length).")
                }
                try await disk.perform { [offset] in
                    try self.check(turn)
                    try self.folder.write(bytes, to: turn.upload.id, at: offset)
                }
                offset += Int64(bytes.count)
                guard offset - saved >= Self.savingInterval else { continue }
                try await save(offset, in: turn)
                saved = offset
            }
        } catch let error as HTTPError {
            // The connection has failed, not the disk.
            if offset > saved { try? await save(offset, in: turn) }
            throw error
        }
        if offset > saved { try await save(offset, in: turn) }
        return offset
    }

    private func save(_ offset: Int64, in turn: Turn) async throws {
        let (id, expires) = (turn.upload.id, now() + Upload.lifetime)
        try await disk.perform { [folder] in try folder.synchronize(id) }
        try await store.change { records in
            try self.check(turn)
            records.uploads[id]?.offset = offset
            records.uploads[id]?.expires = expires
        }
    }

    private func check(_ turn: Turn) throws {
        guard turns.withLock({ $0[turn.upload.id] }) != turn.number else { return }
        throw AdminError(.conflict, "Another request has taken over this upload.")
    }

    /// The bytes that an upload has received.
    public func open(_ upload: Upload) -> LocalFile {
        let read: BlockingReader = { [folder] offset, count in
            let count = Int(max(0, min(Int64(count), upload.offset - offset)))
            let bytes = count > 0 ? try folder.read(upload.id, atMost: count, at: offset) : []
            guard bytes.count == count else {
                throw AdminError(
                    .conflict, "Parts of this upload are missing on the disk; discard it, and start again.")
            }
            return bytes
        }
        return LocalFile(read, length: ByteCount(upload.offset))
    }

    public func discard(_ id: String) async throws {
        try await store.change { $0.uploads[id] = nil }
        try await removeBytes(of: id)
    }

    func removeBytes(of id: String) async throws {
        turns.withLock { $0[id] = nil }
        try await disk.perform { [folder] in try folder.remove(id) }
    }

    /// Removes the files of uploads that have ended, and the records of uploads without a file. A backup contains only
    /// the records.
    public func removeStrayFiles(isStarting: Bool) async throws {
        let files = Set(try await disk.perform { [folder] in try folder.files() })
        let unfinished = Set(store.current.uploads.all.filter { $0.publication == nil }.map(\.id))
        for id in files.subtracting(unfinished) { try await removeBytes(of: id) }
        turns.withLock { $0 = $0.filter { unfinished.contains($0.key) } }
        guard isStarting, !unfinished.isSubset(of: files) else { return }
        try await store.change { $0.uploads.removeAll { $0.publication == nil && !files.contains($0.id) } }
    }
}
