import Allowance
import Crypto
public import Indexes
public import Primitives
import Storage
import Synchronization

/// A node's vault in its store: one object for each block, and one for the pointer. Its folder follows from the node's ID,
/// so the recovery key finds it in any copy of the bucket.
public struct BucketVault: Sendable {
    private static let pointerName = "pointer"

    public let bucket: Bucket
    private let folder: String

    public init(_ bucket: Bucket, of node: NodeID) {
        let mark = Base32.encode(Array(SHA256.hash(data: node.bytes.array).prefix(10)))
        (self.bucket, folder) = (bucket, ".potluck.vault-\(mark)/")
    }

    /// Its signature is not checked.
    public func pointer() async throws -> IndexPointer? {
        guard let length = try await bucket.object(folder + Self.pointerName)?.length else { return nil }
        return try IndexPointer(wireBytes: await read(Self.pointerName, length))
    }

    /// The lengths of all blocks.
    public func contents() async throws -> [IndexBlock.ID: ByteCount] {
        var lengths: [IndexBlock.ID: ByteCount] = [:]
        try await bucket.list(folder) { page in
            for entry in page {
                if let id = FileID(String(entry.name.prefix { $0 != "." })) { lengths[id.bytes] = entry.length }
            }
            return true
        }
        return lengths
    }

    public func block(_ id: IndexBlock.ID, length: ByteCount) async throws -> [UInt8] {
        try await read(Self.name(of: id), length)
    }

    public func write(block: [UInt8]) async throws {
        try await send(block, as: Self.name(of: IndexBlock.id(of: block)))
    }

    /// - Parameter pointer: nil to remove it.
    public func write(_ pointer: IndexPointer?) async throws {
        try await send(pointer?.wireBytes, as: Self.pointerName)
    }

    public func remove(_ id: IndexBlock.ID) async throws { try await send(nil, as: Self.name(of: id)) }

    private static func name(of block: IndexBlock.ID) -> String { "\(FileID(block)).block" }

    private func send(_ body: [UInt8]?, as name: String) async throws {
        do {
            try await bucket.perform(
                Bucket.Request(
                    method: body == nil ? "DELETE" : "PUT", key: folder + name, body: body, traffic: .replication))
        } catch let error as BucketError where body == nil && error.kind == .missing {}
    }

    private func read(_ name: String, _ length: ByteCount) async throws -> [UInt8] {
        guard (1...Int64(IndexBlock.sizeLimit)).contains(length.bytes) else { return [] }
        let bytes = Mutex<[UInt8]>([])
        let sink: ByteSink = { part in
            bytes.withLock { $0 += part }
            return true
        }
        try await bucket.perform(
            Bucket.Request(key: folder + name, traffic: .replication, download: (0..<length.bytes, sink)))
        return bytes.withLock(\.self)
    }
}
