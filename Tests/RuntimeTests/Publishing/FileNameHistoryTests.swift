import Primitives
import Testing

@testable import Runtime

@Suite struct FileNameHistoryTests {
    private func file(_ number: Int) -> FileID { FileID(Bytes32(UInt64(number), 0, 0, 0)) }

    @Test func `all names of a file are known, each once, also after a restart`() throws {
        let names = FileNameHistory("no JSON")
        #expect(names.all.isEmpty)
        #expect(names.set([file(1): ["n.txt", "m.txt"], file(2): ["a", "b"]]))
        #expect(!names.set([file(1): ["n.txt", "m.txt", "n.txt"], file(3): ["only"]]))
        #expect(names.set([file(1): ["n.txt", "m.txt", "夏 \"祭り\".txt"], file(2): ["a"]]))
        let text = try names.text
        #expect(FileNameHistory(text).all == [file(1): ["n.txt", "m.txt", "夏 \"祭り\".txt"]])
    }

    @Test func `only the last names are kept`() throws {
        let names = FileNameHistory(nil)
        for number in 0..<FileNameHistory.limit { names.set("\(number)", of: file(number)) }
        _ = names.set([file(1): ["a", "b"]])
        #expect(names.all.values.reduce(0) { $0 + $1.count } == FileNameHistory.limit)
        #expect(names.all[file(0)] == nil && names.all[file(1)] == ["a", "b"] && names.all[file(2)] == ["2"])
    }

    @Test func `the last names of withdrawn files are known, also after a restart`() throws {
        let names = FileNameHistory("no JSON")
        #expect(names.all.isEmpty)
        for number in 0...FileNameHistory.limit { names.set("\(number).mp4", of: file(number)) }
        names.set("夏 \"祭り\".mp4", of: file(1))
        let later = FileNameHistory(try names.text)
        #expect(later.all == names.all && later.all.count == FileNameHistory.limit)
        #expect(later.ends.isEmpty)
        let end = WallTime(milliseconds: 7000)
        later.set("a.mp4", of: file(5), until: end)
        #expect(try FileNameHistory(later.text).ends == [file(5): end])
        later.set("a.mp4", of: file(5))
        #expect(later.ends.isEmpty, "taken back before its end")
        #expect(later.all[file(0)] == nil && later.all[file(1)] == ["夏 \"祭り\".mp4"])
    }
}
