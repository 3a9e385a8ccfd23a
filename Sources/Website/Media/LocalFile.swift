import Dispatch
import Foundation
import Primitives
import Storage
import Synchronization

/// An open file, which is read without blocking the caller's thread.
struct LocalFile: Sendable {
    private static let disk = DispatchQueue(label: "potluck.media")
    private static let partSize = 1 << 20

    let length: ByteCount
    private let handle: FileHandle

    /// Takes over the descriptor.
    init(_ descriptor: Int32, length: ByteCount) {
        (handle, self.length) = (FileHandle(fileDescriptor: descriptor, closeOnDealloc: true), length)
    }

    var bytes: AsyncThrowingStream<[UInt8], any Error> {
        let offset = Atomic<Int64>(0)
        return AsyncThrowingStream {
            let start = offset.add(Int64(Self.partSize), ordering: .relaxed).oldValue
            return start < length.bytes
                ? try await Self.disk.perform { try read(at: start, count: Self.partSize) } : nil
        }
    }

    func prefix(_ limit: ByteCount) async throws -> [UInt8] {
        try await Self.disk.perform { try read(at: 0, count: Int(min(limit, length).bytes)) }
    }

    func duration() async throws -> Duration? {
        try await Self.disk.perform { try MediaDuration.of(length: length.bytes, read: read) }
    }

    private func read(at offset: Int64, count: Int) throws -> [UInt8] {
        try handle.seek(toOffset: UInt64(offset))
        return Array(try handle.read(upToCount: count) ?? Data())
    }
}
