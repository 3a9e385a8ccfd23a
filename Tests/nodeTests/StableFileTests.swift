import Foundation
import Glibc
import Operations
import Primitives
import Testing

@testable import node

@Suite struct StableFileTests {
    private static let part = 65_536

    /// A file of four parts in a directory of its own.
    private func withFile(_ body: (String) async throws -> Void) async throws {
        let directory = FileManager.default.temporaryDirectory.appending(path: UUID().uuidString)
        try FileManager.default.createDirectory(at: directory, withIntermediateDirectories: true)
        defer { try? FileManager.default.removeItem(at: directory) }
        let path = directory.path + "/film.mp4"
        try write(1, to: path)
        try await body(path)
    }

    private func write(_ byte: UInt8, to path: String, parts: Int = 4) throws {
        try Data(repeating: byte, count: parts * Self.part).write(to: URL(fileURLWithPath: path))
    }

    private func source(_ path: String) throws -> PostSource { try PostSource(path: path, name: nil, mediaType: nil) }

    /// Reads the file as an upload does, and calls `meanwhile` before the last part. Returns nil if the file changed.
    private func read(_ file: StableFile, meanwhile: () throws -> Void = {}) throws -> [UInt8]? {
        var bytes = [UInt8](repeating: 0, count: Int(file.length.bytes))
        for start in stride(from: 0, to: bytes.count, by: Self.part) {
            if start + Self.part >= bytes.count { try meanwhile() }
            let isSame = bytes.withUnsafeMutableBytes { buffer in
                let part = UnsafeMutableRawBufferPointer(rebasing: buffer[start..<min(start + Self.part, buffer.count)])
                return Glibc.read(file.descriptor, part.baseAddress, part.count) == part.count
                    && file.accept(UnsafeRawBufferPointer(part))
            }
            guard isSame else { return nil }
        }
        return bytes
    }

    private func change(_ path: String, at offset: Int) {
        let descriptor = open(path, O_WRONLY)
        pwrite(descriptor, "x", 1, offset)
        close(descriptor)
    }

    @Test func `a file that nobody touches is read once, and counts`() async throws {
        try await withFile { path async throws in
            let file = try await StableFile.open(source(path))
            #expect(try read(file) == [UInt8](repeating: 1, count: 4 * Self.part))
        }
    }

    @Test func `one that is rewritten, grows, shrinks or is replaced meanwhile does not count`() async throws {
        let changes: [(String, (String) throws -> Void)] = [
            ("its beginning is rewritten", { change($0, at: 0) }),
            ("its end is rewritten", { change($0, at: 262_143) }),
            ("it grows", { change($0, at: 4 * Self.part) }), ("it shrinks", { truncate($0, 10) }),
            ("another takes its place", { try write(2, to: $0) }),
            (
                "it is rewritten, and gets its old time back",
                { path in
                    let time = try FileManager.default.attributesOfItem(atPath: path)[.modificationDate]
                    change(path, at: 5)
                    try FileManager.default.setAttributes([.modificationDate: time as Any], ofItemAtPath: path)
                }
            ),
        ]
        for (what, change) in changes {
            try await withFile { path async throws in
                let file = try await StableFile.open(source(path))
                #expect(try read(file) { try change(path) } == nil, "\(what)")
            }
        }
    }

    @Test func `a link that leads to another file meanwhile does not count`() async throws {
        try await withFile { path async throws in
            try write(2, to: path + ".new")
            symlink("film.mp4", path + ".current")
            let file = try await StableFile.open(source(path + ".current"))
            let bytes = try read(file) {
                unlink(path + ".current")
                symlink("film.mp4.new", path + ".current")
            }
            #expect(bytes == nil)
        }
    }

    @Test func `what is written through memory, which changes no time, is seen`() async throws {
        try await withFile { path async throws in
            let descriptor = open(path, O_RDWR)
            defer { close(descriptor) }
            let memory = try #require(
                mmap(nil, 4 * Self.part, PROT_READ | PROT_WRITE, MAP_SHARED, descriptor, 0))
            defer { munmap(memory, 4 * Self.part) }
            // If the kernel has meanwhile written the page to the disk, the next write does change the time.
            var hasKeptTime = false
            for _ in 0..<20 where !hasKeptTime {
                memory.storeBytes(of: 3, as: UInt8.self)
                let file = try await StableFile.open(source(path))
                #expect(try read(file) { memory.storeBytes(of: 4, as: UInt8.self) } == nil)
                hasKeptTime = FileVersion(descriptor: file.descriptor) == file.version
            }
            #expect(hasKeptTime)
            // A file that is open for writing but does not change is posted all the same.
            #expect(try await read(StableFile.open(source(path)))?.first == 4)
        }
    }

    @Test func `one that was deleted meanwhile is read again as it was`() async throws {
        try await withFile { path async throws in
            let source = try source(path)
            let file = try await StableFile.open(source)
            #expect(try read(file) { unlink(path) } == nil)
            let again = try await StableFile.open(source, after: file)
            #expect(try read(again) == [UInt8](repeating: 1, count: 4 * Self.part))
        }
    }

    @Test func `one that never rests is refused with the reason`() async throws {
        try await withFile { path async throws in
            let source = try source(path)
            let file = try await StableFile.open(source)
            change(path, at: 5 * Self.part)
            let error = await #expect(throws: CommandError.self) {
                try await StableFile.open(source, after: file, patience: .zero)
            }
            #expect(error?.description.contains("being written to (it grew from 262 kB to 327 kB)") == true)
        }
    }

    @Test func `one that a program goes on writing to is not taken for complete in a pause`() async throws {
        try await withFile { path async throws in
            let writer = try #require(FileHandle(forWritingAtPath: path))
            try writer.seekToEnd()
            try writer.write(contentsOf: Data([1]))
            // A suspended task may wait behind other tests for longer than `StableFile.rest`.
            usleep(100_000)
            let source = try source(path)
            await #expect(throws: CommandError.self) { try await StableFile.open(source, patience: .zero) }
            try writer.close()
            #expect(try await StableFile.open(source, patience: .zero).length == ByteCount(4 * Self.part + 1))
        }
    }

    @Test func `a file that the system makes up is not posted as an empty one`() {
        let error = #expect(throws: CommandError.self) { try source("/proc/self/status") }
        #expect(error?.description.contains("how long") == true)
    }
}
