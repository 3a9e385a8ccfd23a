import Catalogue
import Foundation
import Operations
import Primitives
public import Storage
public import Transport
import XMLTree

// Reading and listing.
extension Bucket {
    private static let keyLimit = 1024

    /// Nil if there is none.
    public func object(_ key: String) async throws -> OriginFile? { try await describe(key)?.object }

    /// The same, with the head of its response.
    public func describe(_ key: String) async throws -> (object: OriginFile, head: AnswerHead)? {
        guard (settings.folder + key).utf8.count <= Self.keyLimit else { return nil }
        let head: AnswerHead
        do {
            head = try await perform(Request(method: "HEAD", key: key)).head
        } catch let error as BucketError where error.kind == .missing {
            // Only an answer with a body shows who has given it.
            guard !error.isFromS3, let found = try await headOfDownload(key) else { return nil }
            head = found
        } catch let error as BucketError where error.kind == .refused {
            // Only an answer with a body says why.
            try await perform(Request(key: key, download: (0..<1, { _ in true })))
            throw error
        }
        guard let tag = head.tag, tag.utf8.count <= 200, let length = head.length else { throw failure(Self.notS3) }
        guard length <= PieceGeometry.lengthLimit.bytes else { return nil }
        var object = OriginFile(
            key: key, tag: tag, length: ByteCount(length),
            modified: Int64(min(head.date("last-modified") ?? .now, .now).timeIntervalSince1970))
        object.isEncrypted = head.fields.value(of: "x-amz-server-side-encryption")?.hasPrefix("aws:") == true
        return (object, head)
    }

    private func headOfDownload(_ key: String) async throws -> AnswerHead? {
        do { return try await perform(Request(key: key, needsOnlyHead: true)).head } catch let error as BucketError
            where error.kind == .missing
        {
            return nil
        }
    }

    /// Fails as `missing` if the object has changed.
    public func reader(of object: OriginFile) -> ByteReader {
        { try await self.perform(Request(key: object.key, fields: ["If-Match": object.tag], download: ($0, $1))) }
    }

    /// Updates `problem`.
    public func check() async { try? await list("", pageSize: 1) { _ in false } }

    /// Passes on the names in a folder, page by page, while `take` returns true. Any page may be short or empty. The folder's own
    /// marker has an empty name.
    /// - Parameter folder: empty, or with a slash at its end; otherwise the beginning of names, which is left out of them.
    public func list(_ folder: String, pageSize: Int = 1000, take: ([FolderEntry]) -> Bool) async throws {
        let prefix = settings.folder + folder
        guard prefix.utf8.count <= Self.keyLimit else { return }
        var query = [
            "list-type": "2", "prefix": prefix, "delimiter": "/", "encoding-type": "url", "max-keys": "\(pageSize)",
        ]
        while true {
            guard let page = try await perform(Request(query: query)).document, page.name == "ListBucketResult" else {
                throw failure(Self.notS3)
            }
            guard take(Self.entries(in: page, below: prefix)), page["IsTruncated"]?.text == "true" else { return }
            guard let next = page["NextContinuationToken"]?.text,
                query.updateValue(next, forKey: "continuation-token") != next
            else { throw failure(Self.notS3) }
        }
    }

    private static func entries(in page: Element, below prefix: String) -> [FolderEntry] {
        let isEncoded = page["EncodingType"]?.text == "url"
        return page.children.compactMap { item in
            guard let text = (item["Key"] ?? item["Prefix"])?.text,
                let key = isEncoded ? PercentEncoding.decode(text.replacing("+", with: " ")) : text
            else { return nil }
            let name = String(
                decoding: key.utf8.dropFirst(prefix.utf8.count).prefix { $0 != UInt8(ascii: "/") }, as: UTF8.self)
            return FolderEntry(
                name: name, length: item["Size"].map { ByteCount(max(0, Int64($0.text) ?? 0)) },
                modified: item["LastModified"].flatMap { WallTime(iso8601: $0.text) }.map { $0.milliseconds / 1000 },
                tag: item["ETag"]?.text)
        }
    }
}

extension AnswerHead {
    var length: Int64? { fields.value(of: "content-length").flatMap { Int64($0) }.flatMap { $0 < 0 ? nil : $0 } }
}
