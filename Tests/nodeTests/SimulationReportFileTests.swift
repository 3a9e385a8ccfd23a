import Foundation
import Testing

@testable import node

@Suite struct SimulationReportFileTests {
    private static func inFolder(_ body: (String) throws -> Void) throws {
        let folder = FileManager.default.temporaryDirectory.appending(path: "potluck-\(UUID().uuidString)")
        try FileManager.default.createDirectory(at: folder, withIntermediateDirectories: false)
        defer { try? FileManager.default.removeItem(at: folder) }
        try body(folder.path(percentEncoded: false))
    }

    @Test func `a report goes where a link leads, and leaves the link`() throws {
        try Self.inFolder { folder in
            try Data("old".utf8).write(to: URL(filePath: folder + "/page.html"))
            try FileManager.default.createSymbolicLink(atPath: folder + "/link", withDestinationPath: "page.html")
            try SimulationReportFile(folder + "/link", besides: [folder + "/x.yaml"]).write("new")
            #expect(try String(contentsOfFile: folder + "/page.html", encoding: .utf8) == "new")
            #expect(try FileManager.default.destinationOfSymbolicLink(atPath: folder + "/link") == "page.html")
            #expect(try FileManager.default.contentsOfDirectory(atPath: folder).sorted() == ["link", "page.html"])
        }
    }

    @Test(arguments: ["", "/x.yaml", "/m.tsv", "/there/page.html", "/pipe", "/new/", "/nowhere"])
    func `what no report can be is refused before the run`(path: String) throws {
        try Self.inFolder { folder in
            try Data("nodes:".utf8).write(to: URL(filePath: folder + "/x.yaml"))
            try FileManager.default.createSymbolicLink(atPath: folder + "/nowhere", withDestinationPath: "new.html")
            #expect(mkfifo(folder + "/pipe", 0o600) == 0)
            #expect(throws: CommandError.self) {
                try SimulationReportFile(
                    path.isEmpty ? "" : folder + path, besides: [folder + "/x.yaml", folder + "/m.tsv"])
            }
            #expect(try String(contentsOfFile: folder + "/x.yaml", encoding: .utf8) == "nodes:")
        }
    }
}
