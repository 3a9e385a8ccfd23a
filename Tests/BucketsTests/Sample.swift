import Catalogue
import Foundation
import Primitives
import Storage
import Testing

/// A file in memory, and a temporary folder.
final class Sample: Sendable {
    let bytes: [UInt8]
    let manifest: Manifest
    let folder: PieceFolder

    init(length: Int) throws {
        let pattern = (0..<1009).map { UInt8($0 % 251) }
        bytes = Array((0...length / pattern.count).reduce(into: [UInt8]()) { all, _ in all += pattern }.prefix(length))
        folder = try PieceFolder(at: NSTemporaryDirectory() + "potluck-\(UUID())")
        let file = try folder.ingest([bytes])[0]
        let posting = Posting(
            file: file.digests.fileID, publisher: NodeID(.zero), length: ByteCount(length), name: "a",
            mediaType: "audio/mpeg", sha256: file.sha256,
            audience: .network, keyHash: nil, replicas: 0, postedAt: WallTime(milliseconds: 1), expires: nil,
            sequence: 1)
        manifest = Manifest(posting: try #require(posting), pieces: file.digests.pieces)
    }

    deinit { try? FileManager.default.removeItem(atPath: folder.path) }

    var id: FileID { manifest.file }
    var length: ByteCount { manifest.geometry.length }
    var all: Range<Int64> { 0..<length.bytes }

    func part(_ range: Range<Int64>, wrongAt offset: Int64 = -1) -> [UInt8] {
        var part = Array(bytes[Int(range.lowerBound)..<Int(range.upperBound)])
        if range.contains(offset) { part[Int(offset - range.lowerBound)] ^= 1 }
        return part
    }

    func reader(wrongAt offset: Int64 = -1) -> ByteReader { { _ = self.part($0, wrongAt: offset).withUnsafeBytes($1) } }
}
