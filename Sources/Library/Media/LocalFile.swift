import Dispatch
public import Operations
public import Primitives
import Storage
import Synchronization

/// An open file, which is read without blocking the caller's thread.
public struct LocalFile: Sendable {
    private let disk = DispatchQueue(label: "potluck.media")
    private static let partSize = 1 << 20

    public let length: ByteCount
    private let read: BlockingReader

    public init(_ read: @escaping BlockingReader, length: ByteCount) { (self.read, self.length) = (read, length) }

    public init(_ bytes: [UInt8]) {
        self.init({ Array(bytes.dropFirst(Int($0)).prefix($1)) }, length: ByteCount(bytes.count))
    }

    public var bytes: AsyncThrowingStream<[UInt8], any Error> {
        let offset = Atomic<Int64>(0)
        return AsyncThrowingStream {
            let start = offset.add(Int64(Self.partSize), ordering: .relaxed).oldValue
            return start < length.bytes
                ? try await disk.perform { try read(start, Self.partSize) } : nil
        }
    }

    public func prefix(_ limit: ByteCount) async throws -> [UInt8] {
        try await disk.perform { try read(0, Int(min(limit, length).bytes)) }
    }

    public func duration() async throws -> Duration? {
        try await disk.perform { try MediaDuration.of(length: length.bytes, read: read) }
    }

    public func condition() async throws -> MediaCondition {
        try await disk.perform { try MediaCondition.of(length: length.bytes, read: read) }
    }
}
