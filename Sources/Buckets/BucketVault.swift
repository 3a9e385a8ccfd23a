import Allowance
import Crypto
public import Indexes
import Operations
public import Primitives
import Storage
import Synchronization

/// A node's vault in its store: one object for each block, and one for the pointers. Its folder follows from the node's ID,
/// so the recovery key finds it in any copy of the bucket.
public struct BucketVault: Sendable {
    private static let pointerName = "pointer"

    public let bucket: Bucket
    private var isAnnex = false
    private let mark: String

    public init(_ bucket: Bucket, of node: NodeID) {
        (self.bucket, mark) = (bucket, Base32.encode(Array(SHA256.hash(data: node.bytes.array).prefix(10))))
    }

    /// A second folder, for the changes of copies that are not the store's keeper. It shares no object with the first, since
    /// two writers in a bucket cannot wait for each other.
    public var annex: BucketVault {
        var annex = self
        annex.isAnnex = true
        return annex
    }

    public var url: String { bucket.settings.url + folder }
    private var folder: String { ".potluck.vault-\(mark)\(isAnnex ? "-annex" : "")/" }

    /// Their signatures are not checked. Nil if there are none, or if the object is damaged.
    public func versions() async throws -> KeptVersions? {
        guard let length = try await bucket.object(folder + Self.pointerName)?.length else { return nil }
        let bytes = try await read(Self.pointerName, length)
        return try? KeptVersions(wireBytes: bytes)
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

    /// - Parameter versions: nil to remove them.
    public func write(_ versions: KeptVersions?) async throws {
        try await send(versions?.wireBytes, as: Self.pointerName)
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
