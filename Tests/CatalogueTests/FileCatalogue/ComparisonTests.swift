import Primitives
import Testing

@testable import Catalogue

@Suite struct ComparisonTests {
    private let publisher = NodeID(Bytes32(1, 0, 0, 0))
    private let holder = NodeID(Bytes32(2, 0, 0, 0))
    private let stranger = NodeID(Bytes32(3, 0, 0, 0))

    private func file(_ number: Int) -> FileID { FileID(Bytes32(SeededGenerator.mix(UInt64(number)), 0, 0, 0)) }

    private func entries(at own: NodeID, _ numbers: some Sequence<Int>, reposted: Int = -1) throws -> FileEntries {
        var entries = FileEntries(own: own)
        for number in numbers {
            var entry = FileEntry(file: file(number))
            let posting = Posting(
                file: entry.file, publisher: publisher, length: .zero, name: "a", mediaType: "", sha256: .zero,
                audience: .network, replicas: 1, postedAt: Sample.wall, expires: nil,
                sequence: number == reposted ? 2 : 1)
            entry.postings = [.believed(try #require(posting))]
            entry.heard = [publisher, holder].map {
                .init(announcement: .believed(HolderAnnouncement(file: file(number), holder: $0)), at: .zero)
            }
            entries.put(entry, for: entry.file)
            if own == holder { entries.pack(entry.file) }
        }
        return entries
    }

    private func compare(_ mine: FileEntries, with theirs: FileEntries, as asker: NodeID) -> (
        found: Set<FileID>, bytes: Int
    ) {
        var comparison = FileComparison(asksBack: false, replacesAnnouncing: false)
        var (found, bytes) = (Set<FileID>(), 0)
        while !comparison.isFinished,
            let question = comparison.question(to: publisher, about: mine, salt: UInt64(bytes))
        {
            bytes += question.wireCount
            found.formUnion(comparison.narrow(to: FileComparison.answer(question, of: asker, about: theirs)))
        }
        return (found, bytes)
    }

    @Test(arguments: [3, 17, FileRanges.limit, FileRanges.limit + 500])
    func `finds the files that are gone or posted anew, at a cost that follows their number`(count: Int) throws {
        let theirs = try entries(at: publisher, 1...count, reposted: 2)
        let (found, bytes) = compare(try entries(at: holder, 0..<count), with: theirs, as: holder)
        #expect(found == [file(0), file(2)])
        #expect(bytes < 4_000)
    }

    @Test func `the answer tells a member nothing of files that are not its business`() throws {
        let mine = try entries(at: holder, 0..<20)
        #expect(compare(mine, with: try entries(at: publisher, 0..<20), as: stranger).found.count == 20)
    }

    @Test func `ranges that would take several passes are refused`() {
        let ranges = FileRanges([.init(0...9, digest: 0), .init(5...9, digest: 0)], salt: 0, asksBack: false)
        #expect(throws: WireError.self) { try FileRanges(wireBytes: ranges.wireBytes) }
    }
}
