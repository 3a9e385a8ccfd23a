import Primitives
import Testing

@testable import Edge

@Suite("The version that a reader has begun") struct BegunDownloadsTests {
    private let downloads = BegunDownloads()
    private let download = BegunDownloads.Download(of: Array("files/a.zip".utf8), query: nil, by: 1)
    private let old = BegunDownloads.Version(tag: FileID(Bytes32(1, 0, 0, 0)), length: .kibibytes(1))
    private let new = BegunDownloads.Version(tag: FileID(Bytes32(2, 0, 0, 0)), length: .kibibytes(1))

    private func minute(_ count: Int) -> Instant { .zero + .seconds(60 * count) }

    @Test func `is known for that reader and that link only`() {
        downloads.begin(download, of: old, at: minute(0))
        #expect(downloads.version(of: download, at: minute(1)) == old)
        #expect(downloads.version(of: .init(of: Array("files/a.zip".utf8), query: nil, by: 2), at: minute(1)) == nil)
        #expect(downloads.version(of: .init(of: Array("files/b.zip".utf8), query: nil, by: 1), at: minute(1)) == nil)
        #expect(downloads.version(of: .init(of: Array("files/a.zip".utf8), query: "b", by: 1), at: minute(1)) == nil)
    }

    @Test func `has the same bytes under another tag only if nothing has been written`() {
        var (before, after) = (old, new)
        #expect(!before.hasSameBytes(as: after))
        (before.lastWrite, after.lastWrite) = (1, 1)
        #expect(before.hasSameBytes(as: after))
        after.lastWrite = 2
        #expect(!before.hasSameBytes(as: after))
        #expect(before.hasSameBytes(as: old))
    }

    @Test func `is kept for an hour after the download has broken off`() {
        downloads.begin(download, of: old, at: minute(0))
        downloads.breakOff(download, of: old, at: minute(300))
        #expect(downloads.version(of: download, at: minute(359)) == old)
        #expect(downloads.version(of: download, at: minute(360)) == nil)
    }

    @Test func `is replaced by a new beginning, whatever becomes of the earlier download`() {
        downloads.begin(download, of: old, at: minute(0))
        downloads.begin(download, of: new, at: minute(1))
        downloads.breakOff(download, of: old, at: minute(2))
        downloads.end(download, of: old)
        #expect(downloads.version(of: download, at: minute(3)) == new)
        downloads.end(download, of: new)
        #expect(downloads.version(of: download, at: minute(3)) == nil)
    }
}
