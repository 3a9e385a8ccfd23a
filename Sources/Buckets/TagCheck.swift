import Crypto
import Foundation
import Primitives
public import Storage

/// Compares an object with its `ETag`: the MD5 sum of its bytes, or that of the sums of its parts with their number.
public struct TagCheck: Sendable {
    private let bucket: Bucket
    private let object: OriginFile
    private let expected: String
    /// Nil unless the object was uploaded in parts.
    private let parts: Int64?
    private var partSize: Int64
    private var (part, whole, offset) = (Insecure.MD5(), Insecure.MD5(), Int64(0))

    /// Nil if the tag is no such sum, or the server does not tell the size of the parts.
    public init?(_ object: OriginFile, in bucket: Bucket) async throws {
        guard !object.isEncrypted,
            let tag = object.tag.lowercased().wholeMatch(of: #/"?([0-9a-f]{32})(?:-([1-9][0-9]{0,4}))?"?/#)
        else { return nil }
        (self.bucket, self.object, expected, parts, partSize) = (
            bucket, object, String(tag.1), tag.2.flatMap { Int64($0) }, object.length.bytes
        )
        guard let parts, parts > 1 else { return }
        guard let size = try await size(ofPart: 1), size > 0, (object.length.bytes - 1) / size + 1 == parts else {
            return nil
        }
        partSize = size
    }

    public mutating func update(_ bytes: [UInt8]) {
        guard parts != nil else { return whole.update(data: bytes) }
        var rest = bytes[...]
        while !rest.isEmpty {
            let taken = rest.prefix(Int(partSize - offset % partSize))
            part.update(data: taken)
            (rest, offset) = (rest.dropFirst(taken.count), offset + Int64(taken.count))
            if offset % partSize == 0 || offset == object.length.bytes {
                whole.update(data: Array(exchange(&part, with: Insecure.MD5()).finalize()))
            }
        }
    }

    /// Call this after the last bytes.
    public func isContradicted() async throws -> Bool {
        guard whole.finalize().map({ String(Int($0) + 256, radix: 16).dropFirst() }).joined() != expected else {
            return false
        }
        // Parts may differ in size, and then the sum says nothing.
        for number in stride(from: 2, to: parts ?? 0, by: 1) where try await size(ofPart: number) != partSize {
            return false
        }
        return true
    }

    private func size(ofPart number: Int64) async throws -> Int64? {
        do {
            var request = Bucket.Request(method: "HEAD", key: object.key, query: ["partNumber": "\(number)"])
            let size = try await bucket.perform(request).head.length
            guard size == object.length.bytes else { return size }
            // SeaweedFS tells it only for GET.
            (request.method, request.needsOnlyHead) = ("GET", true)
            return try await bucket.perform(request).head.length
        } catch let error as BucketError where error.kind == .refused { return nil }
    }
}
