import Catalogue
import Foundation
import Glibc
import Primitives
import Testing

@testable import node

@Suite struct HolderPoolTests {
    private func pool(_ urls: String...) -> HolderPool {
        var pool = HolderPool()
        pool.add(urls)
        return pool
    }

    @Test func `work spreads over all holders, the preferred first`() {
        var pool = pool("a", "b", "c")
        let taken = (0..<6).map { _ in pool.take(at: .zero) }
        #expect(taken == ["a", "b", "c", "a", "b", "c"])
    }

    @Test func `who failed rests, longer each time, and is asked again`() {
        var pool = pool("a")
        var now = Instant.zero
        for rest in [1, 2, 4, 8, 16, 30, 30] {
            #expect(pool.take(at: now) == "a")
            pool.failed("a", at: now)
            #expect(pool.take(at: now + .milliseconds(rest * 1000 - 1)) == nil)
            now = now + .seconds(rest)
        }
        #expect(pool.take(at: now) == "a")
        pool.succeeded("a")
        #expect(pool.take(at: now) == "a")
        pool.failed("a", at: now)
        #expect(pool.take(at: now + .seconds(1)) == "a")
    }

    @Test func `a holder that asks to be left alone is, within bounds`() {
        var pool = pool("a", "b")
        _ = pool.take(at: .zero)
        pool.failed("a", rest: .seconds(10), at: .zero)
        #expect((0..<3).map { _ in pool.take(at: .zero + .seconds(9)) } == ["b", "b", "b"])
        #expect(pool.take(at: .zero + .seconds(10)) == "a")
        pool.failed("a", rest: .seconds(86_400), at: .zero + .seconds(10))
        #expect(pool.take(at: .zero + .seconds(41)) == "a")
    }

    @Test func `who sent wrong bytes is never asked again`() {
        var pool = pool("a", "b")
        #expect(pool.take(at: .zero) == "a")
        pool.exclude("a")
        #expect(!pool.isExhausted)
        #expect((0..<4).map { _ in pool.take(at: .zero + .seconds(1000)) } == ["b", "b", "b", "b"])
        pool.exclude("b")
        #expect(pool.isExhausted)
        #expect(pool.take(at: .zero + .seconds(1000)) == nil)
    }

    @Test(arguments: [(0, true), (200, true), (2000, false)] as [(Int64, Bool)])
    func `a request that another holder would end far sooner is given up`(kilobytes: Int64, isOvertaken: Bool) {
        var pool = pool("a", "b")
        _ = pool.isOvertaken("b", received: .megabytes(4), of: .megabytes(4), after: .seconds(1))
        #expect(
            pool.isOvertaken("a", received: ByteCount(kilobytes * 1000), of: .megabytes(4), after: .seconds(1))
                == isOvertaken)
    }

    @Test func `who runs low is asked only when the others fail`() {
        var pool = pool("a", "b")
        pool.spare(["a"])
        #expect((0..<3).map { _ in pool.take(at: .zero) } == ["b", "b", "b"])
        pool.failed("b", at: .zero)
        #expect(pool.take(at: .zero) == "a")
    }

    @Test func `who was overtaken is asked only when the others fail`() {
        var pool = pool("a", "b")
        #expect(pool.take(at: .zero) == "a")
        pool.overtaken("a")
        #expect((0..<3).map { _ in pool.take(at: .zero) } == ["b", "b", "b"])
        pool.failed("b", at: .zero)
        #expect(pool.take(at: .zero) == "a")
    }

    @Test func `a list of mirrors without end is cut`() {
        var pool = HolderPool()
        pool.add((0..<1000).map { "\($0)" } + ["0"])
        #expect(pool.holders.count == HolderPool.limit)
    }
}

@Suite struct MissingPiecesTests {
    @Test func `what is missing is handed out once, small pieces together`() {
        let geometry = PieceGeometry(length: .mebibytes(10) + ByteCount(5))
        var present = Bitfield(count: geometry.count)
        present.insert(3..<5)
        var queue = PiecesToFetch(geometry, present: present)
        var runs: [Range<Int>] = []
        while let run = queue.take() { runs.append(run) }
        #expect(runs == [0..<3, 5..<21, 21..<37, 37..<41])
        #expect(queue.done == .kibibytes(512))
        queue.putBack(5..<21)
        #expect(queue.take() == 5..<21)
        for run in runs { queue.stored(run) }
        #expect(queue.isComplete)
        #expect(queue.done == geometry.length)
    }

    @Test func `an empty file is complete at once`() {
        var queue = PiecesToFetch(PieceGeometry(length: .zero), present: Bitfield(count: 0))
        #expect(queue.isComplete)
        #expect(queue.take() == nil)
    }
}

@Suite struct PartFileTests {
    @Test func `a disk without room for the file is told of before anything is sent`() throws {
        let path = FileManager.default.temporaryDirectory.appending(path: UUID().uuidString).path
        let error = #expect(throws: CommandError.self) { try PartFile(path: path, length: .gigabytes(15_000)) }
        #expect(error?.description.contains("needs 15.0 TB more, and the disk has only") == true, "\(error as Any)")
        #expect(!FileManager.default.fileExists(atPath: path))
    }
}

@Suite struct DestinationTests {
    private func withDirectory(_ body: (String) throws -> Void) throws {
        let directory = FileManager.default.temporaryDirectory.appending(path: UUID().uuidString)
        try FileManager.default.createDirectory(at: directory, withIntermediateDirectories: true)
        defer { try? FileManager.default.removeItem(at: directory) }
        try body(directory.path)
    }

    @Test func `without -o it is the file's name here; a directory takes it in; a path is a path`() throws {
        try withDirectory { directory throws in
            #expect(try Destination(output: nil, name: "夏.mp4").path == "夏.mp4")
            #expect(try Destination(output: directory, name: "夏.mp4").path == directory + "/夏.mp4")
            #expect(try Destination(output: directory + "/", name: "夏.mp4").path == directory + "/夏.mp4")
            #expect(try Destination(output: directory + "/x", name: "夏.mp4").path == directory + "/x")
        }
    }

    @Test(arguments: [".bashrc", "..", "a/b", "a\u{1B}[2J", "\u{202E}gpj.exe"])
    func `a name that hides or steps elsewhere is refused unless -o names another`(name: String) throws {
        #expect(throws: CommandError.self) { try Destination(output: nil, name: name) }
        #expect(try Destination(output: "/tmp/x-that-is-not-there", name: name).path == "/tmp/x-that-is-not-there")
    }

    @Test func `a stream, a directory that is not there and one in the way are refused`() throws {
        #expect(throws: CommandError.self) { try Destination(output: "-", name: "a") }
        #expect(throws: CommandError.self) { try Destination(output: "/nowhere/at/all/", name: "a") }
        try withDirectory { directory in
            try FileManager.default.createDirectory(atPath: directory + "/a", withIntermediateDirectories: false)
            #expect(throws: CommandError.self) { try Destination(output: directory, name: "a") }
        }
    }
}

@Suite struct PostSourceTests {
    private func withFile(_ name: String, _ bytes: [UInt8], _ body: (String) throws -> Void) throws {
        let directory = FileManager.default.temporaryDirectory.appending(path: UUID().uuidString)
        try FileManager.default.createDirectory(at: directory, withIntermediateDirectories: true)
        defer { try? FileManager.default.removeItem(at: directory) }
        let path = directory.path + "/" + name
        try Data(bytes).write(to: URL(fileURLWithPath: path))
        try body(path)
    }

    @Test func `a file is posted under its own name and the type of its ending`() throws {
        try withFile("夏 祭り.mp4", [1, 2, 3]) { path in
            let source = try PostSource(path: path, name: nil, mediaType: nil)
            #expect(source.name == "夏 祭り.mp4")
            #expect(source.mediaType == "video/mp4")
            #expect(source.length == ByteCount(3))
            let renamed = try PostSource(path: path, name: "x.bin", mediaType: "a/b")
            #expect(renamed.name == "x.bin")
            #expect(renamed.mediaType == "a/b")
            #expect(throws: (any Error).self) { try PostSource(path: path, name: "a/b", mediaType: nil) }
        }
    }

    @Test func `where several words are no files, a name with spaces is told to need quotes`() throws {
        func sentence(_ files: [String]) throws -> String {
            try #require(throws: CommandError.self) { try PostCommand.sources(files, name: nil, mediaType: nil) }
                .description
        }
        let one = "There is no file “/nowhere/Episode”; check its name"
        #expect(try sentence(["/nowhere/Episode"]) == one + ".")
        #expect(
            try sentence(["/nowhere/Episode", "12", "-", "The.mp3"])
                == one + ", and put a name with spaces into quotes.")
    }

    @Test func `a node that does not offer a file says why`() {
        let end = "; ask the person who gave you the link for a new one."
        #expect(
            FileMetadataClient.absence(Array("This node does not serve this file.\n".utf8), at: "http://x")
                == "The node http://x no longer offers this file (“This node does not serve this file.”)" + end)
        #expect(FileMetadataClient.absence([], at: "http://x") == "The node http://x no longer offers this file" + end)
    }

    @Test(arguments: [
        ("/nowhere/at/all", "There is no file"), ("/tmp", "is a directory"), ("/dev/null", "not a regular file"),
        ("/tmp/caf\u{FFFD}", "not UTF-8"),
    ])
    func `what cannot be posted is refused with what to do`(path: String, part: String) {
        let error = #expect(throws: CommandError.self) { try PostSource(path: path, name: nil, mediaType: nil) }
        #expect(error?.description.contains(part) == true)
    }
}
