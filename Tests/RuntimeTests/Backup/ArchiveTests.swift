import Foundation
import Operations
import Testing

@testable import Runtime

struct ArchiveTests {
    @Test func `a foreign archive is refused, however many warnings tar prints about it`() throws {
        let folder = FileManager.default.temporaryDirectory.appending(path: "archive-\(UUID())")
        try FileManager.default.createDirectory(at: folder, withIntermediateDirectories: true)
        defer { try? FileManager.default.removeItem(at: folder) }
        try Data().write(to: folder.appending(path: "letter"))
        // Listing the archive prints a warning about the unknown keyword for each entry: more than a pipe holds.
        let tar = Process()
        tar.executableURL = URL(filePath: "/usr/bin/env")
        tar.arguments =
            ["tar", "--create", "--file=foreign.tar", "--format=pax", "--pax-option=unknown:=1"]
            + Array(repeating: "letter", count: 2_000)
        tar.currentDirectoryURL = folder
        try tar.run()
        tar.waitUntilExit()

        let archive = Archive(file: try FileHandle(forReadingFrom: folder.appending(path: "foreign.tar")))
        let error = try #require(throws: AdminError.self) { try archive.extract(into: folder.path) }
        #expect(error.sentence.hasPrefix("This file is not a backup"))
    }
}
