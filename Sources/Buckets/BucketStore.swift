public import Allowance
import Catalogue
import Crypto
import Foundation
import Operations
public import Primitives
public import Storage
import Transport
import XMLTree

/// A node's own folder in a bucket.
public struct BucketStore: ByteStore {
    /// The most parts that all providers take, and that most do.
    private static let partLimits: (all: Int64, most: Int64) = (1000, 10_000)
    /// To need fewer parts, none is made longer than this.
    private static let longPart = ByteCount.mebibytes(128)

    static let folderPrefix = ".potluck-"

    public let bucket: Bucket
    public var folder: String
    /// The part of the allowance that pays.
    public var traffic = TrafficClass.replication

    /// - Parameter name: differs for each node. The folder is hidden, so that no source publishes it.
    public init(_ bucket: Bucket, name: String) {
        // Two URLs may name one bucket. A move between them must not take the old objects for the new ones, and delete them.
        let mark = Base32.encode(Array(SHA256.hash(data: Array((name + bucket.settings.url).utf8)).prefix(10)))
        (self.bucket, folder) = (bucket, "\(Self.folderPrefix)\(mark)/")
    }

    /// Whole pieces. A part is in memory while it is sent.
    static func partSize(for length: ByteCount) -> Int64 {
        let unit = max(PieceGeometry.pieceSize(for: length), .mebibytes(8)).bytes
        func size(forParts count: Int64) -> Int64 { (length.bytes / count / unit + 1) * unit }
        return max(size(forParts: partLimits.most), min(size(forParts: partLimits.all), max(unit, longPart.bytes)))
    }

    public func write(_ file: FileID, length: ByteCount, from source: (Range<Int64>) async throws -> [UInt8])
        async throws
    {
        let size = Self.partSize(for: length)
        guard length.bytes > size else {
            try await perform("PUT", file, body: source(0..<length.bytes))
            return
        }
        guard let upload = try await perform("POST", file, ["uploads": ""], body: []).document?["UploadId"]?.text else {
            throw bucket.failure(Bucket.notS3)
        }
        do {
            var parts = ""
            for (number, start) in zip(1..., stride(from: 0, to: length.bytes, by: Int(size))) {
                let head = try await perform(
                    "PUT", file, ["partNumber": "\(number)", "uploadId": upload],
                    body: source(start..<min(start + size, length.bytes))
                ).head
                parts +=
                    "<Part><PartNumber>\(number)</PartNumber><ETag>\((head.tag ?? "").escapedForHTML)</ETag></Part>"
            }
            try await perform(
                "POST", file, ["uploadId": upload],
                body: Array("<CompleteMultipartUpload>\(parts)</CompleteMultipartUpload>".utf8))
        } catch {
            // An attempt whose answer was lost may have completed it.
            if (error as? BucketError)?.kind == .missing, try await self.length(of: file) == length {
                return
            }
            if !bucket.isDown { try? await abort(upload, of: file) }
            throw error
        }
    }

    public func read(_ file: FileID, _ bytes: Range<Int64>, into sink: @escaping ByteSink) async throws {
        guard !bytes.isEmpty else { return }
        do {
            try await bucket.perform(Bucket.Request(key: folder + "\(file)", traffic: traffic, download: (bytes, sink)))
        } catch let error as BucketError where error.kind == .missing {
            throw error.code == "NoSuchKey" ? StorageError.noSuchFile(file) : .wrongLength(file)
        }
    }

    public func remove(_ file: FileID) async throws { try await delete(file, [:]) }

    /// Also deletes the earlier versions, if the bucket keeps any.
    public func erase(_ file: FileID) async throws {
        guard let head = try await delete(file, [:]), head.fields.value(of: "x-amz-delete-marker") == "true" else {
            return
        }
        let key = bucket.settings.folder + folder + "\(file)"
        var deleted: Set<String> = []
        while true {
            let page = try await bucket.perform(
                Bucket.Request(query: ["versions": "", "prefix": key], traffic: traffic)
            )
            .document
            // The markers come last, since a version would show again without them.
            let versions = ["Version", "DeleteMarker"].flatMap { kind in
                (page?.children ?? []).filter { $0.name == kind && $0["Key"]?.text == key }
            }.compactMap { $0["VersionId"]?.text }.filter { deleted.insert($0).inserted }
            for version in versions { try await delete(file, ["versionId": version]) }
            guard !versions.isEmpty, page?["IsTruncated"]?.text == "true" else { return }
        }
    }

    public func abort(_ upload: String, of file: FileID) async throws { try await delete(file, ["uploadId": upload]) }

    /// Nil if it lacks the file.
    public func length(of file: FileID) async throws -> ByteCount? {
        try await bucket.object(folder + "\(file)")?.length
    }

    /// The lengths of all its files.
    public func files() async throws -> FileTable<ByteCount> {
        var files = FileTable<ByteCount>()
        try await bucket.list(folder) { page in
            for entry in page { if let file = FileID(entry.name) { files[file] = entry.length } }
            return true
        }
        return files
    }

    /// The first thousand.
    public func unfinishedUploads() async throws -> [(file: FileID, upload: String)] {
        let prefix = bucket.settings.folder + folder
        let list = try await bucket.perform(Bucket.Request(query: ["uploads": "", "prefix": prefix], traffic: traffic))
            .document
        return (list?.children ?? []).compactMap { item in
            guard let key = item["Key"]?.text, key.hasPrefix(prefix),
                let file = FileID(String(key.dropFirst(prefix.count))), let upload = item["UploadId"]?.text
            else { return nil }
            return (file, upload)
        }
    }

    /// Nil if it was gone already.
    @discardableResult
    private func delete(_ file: FileID, _ query: [String: String]) async throws -> AnswerHead? {
        do { return try await perform("DELETE", file, query).head } catch let error as BucketError
            where ["NoSuchKey", "NoSuchUpload", "NoSuchVersion", "NoSuchBucket"].contains(error.code)
        { return nil }
    }

    @discardableResult
    private func perform(_ method: String, _ file: FileID, _ query: [String: String] = [:], body: [UInt8]? = nil)
        async throws -> (head: AnswerHead, document: Element?)
    {
        try await bucket.perform(
            Bucket.Request(
                method: method, key: folder + "\(file)", query: query, body: body, traffic: traffic,
                hasMuchToLose: body != nil && query["uploadId"] != nil))
    }
}
