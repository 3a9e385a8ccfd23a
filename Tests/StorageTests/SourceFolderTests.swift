import Claims
import Foundation
import Storage
import Testing

@Suite("The folder of a source") struct SourceFolderTests {
    @Test(arguments: [
        ("<Files *.log>\nRequire all denied\n</Files>", "", ["a.log"]), ("Require all denied", "", ["a.jpg", "a.log"]),
        ("RedirectMatch 403 ^/uploads/.*jpg", "", ["a.jpg"]), ("Require all denied", "Require all granted", []),
    ])
    func `is closed by the rules of a folder above it`(above: String, own: String, closed: [String]) throws {
        let scratch = try Scratch()
        let site = URL(filePath: scratch.path)
        try FileManager.default.createDirectory(at: site.appending(path: "uploads"), withIntermediateDirectories: true)
        defer { withExtendedLifetime(scratch) {} }
        for (path, text) in [".htaccess": above, "uploads/.htaccess": own, "uploads/a.log": "", "uploads/a.jpg": ""] {
            try Data(text.utf8).write(to: site.appending(path: path))
        }
        let folder = try SourceFolder(at: site.path + "/uploads", beside: site.path + "/data") { _, _, _ in nil }
        #expect(folder.withheld(among: 10)[.closed, default: []].sorted() == closed)
    }
}
