import Primitives
import Storage
import Synchronization

/// Holds a file whose length is known only at its end, until the cache has it.
final class Spool: Sendable {
    /// The disk that the spools of one source may take together.
    final class Room: Sendable {
        fileprivate let folder: PieceFolder
        fileprivate let limit: ByteCount
        fileprivate let taken = Atomic<Int64>(0)

        init(in folder: PieceFolder, limit: ByteCount) { (self.folder, self.limit) = (folder, limit) }

        var tooLarge: OriginFailure {
            OriginFailure(
                .tooLarge, "the file is larger than the setting “cache”, \(limit), and cannot be fetched in ranges",
                advice: "add it again with a larger --cache")
        }
    }

    private let room: Room
    private let file: ArrivingFile
    private let state = Mutex<(length: Int64, failure: OriginFailure?)>((0, nil))

    init(in room: Room) throws { (self.room, file) = (room, try ArrivingFile(in: room.folder, length: nil)) }

    deinit { room.taken.subtract(length, ordering: .relaxed) }

    var length: Int64 { state.withLock(\.length) }
    /// Why `append` has returned false.
    var failure: OriginFailure? { state.withLock(\.failure) }

    @Sendable func append(_ bytes: UnsafeRawBufferPointer) -> Bool {
        state.withLock { state in
            let (offset, count) = (state.length, Int64(bytes.count))
            state.length += count
            let taken = room.taken.add(count, ordering: .relaxed).newValue
            do {
                guard state.length <= room.limit.bytes else { throw room.tooLarge }
                guard taken <= room.limit.bytes, try room.folder.freeDisk() > .zero else {
                    throw OriginFailure(.tooLarge, "this node has no room for the file now", pause: .seconds(5))
                }
                try file.write(bytes, at: offset)
            } catch {
                state.failure = OriginFailure(error)
            }
            return state.failure == nil
        }
    }

    func read(_ bytes: Range<Int64>, into sink: @escaping ByteSink) async throws { try await file.reader(bytes, sink) }
}
