import Foundation
import Operations
import Primitives
import Testing

@testable import node

@Suite struct LocalFileNameTests {
    @Test(arguments: [
        ("a:b?.mp4", "a_b_.mp4"), ("end.", "end"), ("end. . ", "end"), ("nul.txt", "_nul.txt"), ("COM1", "_COM1"),
        ("com.txt", "com.txt"), ("...", "_"), ("夏 祭り.mp4", "夏 祭り.mp4"),
    ])
    func `what Windows refuses is replaced where the disk refuses it too`(name: String, portable: String) {
        #expect(LocalFileName.portable(name) == portable)
        #expect(LocalFileName.fitting(name) { _ in true } == name)
        #expect(LocalFileName.fitting(name) { $0 == portable } == portable)
    }

    @Test func `a name that is too long keeps its beginning and its ending, and differs from others`() {
        let name = String(repeating: "夏", count: 83) + ".mp4"
        let short = LocalFileName.shortened(name, to: 143)
        #expect(short.hasPrefix("夏夏夏") && short.hasSuffix(".mp4"))
        #expect((130...143).contains(short.utf8.count))
        #expect(LocalFileName.shortened("x" + name, to: 143).suffix(12) != short.suffix(12))
        #expect(LocalFileName.shortened(String(repeating: "x", count: 255), to: 143).utf8.count == 143)
        #expect(LocalFileName.fitting(name) { $0.utf8.count <= 143 } == short)
        // If no name is accepted, the original one is used, and writing fails with the reason.
        #expect(LocalFileName.fitting(name) { _ in false } == name)
    }

    @Test func `looking whether a name can be there leaves nothing, and harms nothing`() throws {
        let directory = FileManager.default.temporaryDirectory.appending(path: UUID().uuidString)
        try FileManager.default.createDirectory(at: directory, withIntermediateDirectories: true)
        defer { try? FileManager.default.removeItem(at: directory) }
        try Data("mine".utf8).write(to: directory.appending(path: "a"))
        for name in ["a", "b", String(repeating: "x", count: 255)] {
            #expect(LocalFileName.fitting(name, in: directory.path + "/") == name)
        }
        #expect(try FileManager.default.contentsOfDirectory(atPath: directory.path) == ["a"])
        #expect(try Data(contentsOf: directory.appending(path: "a")) == Data("mine".utf8))
        #expect(LocalFileName.fitting(String(repeating: "x", count: 256), in: directory.path + "/").utf8.count == 143)
    }
}
