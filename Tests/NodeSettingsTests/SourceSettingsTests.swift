import Operations
import Testing

@testable import NodeSettings

@Suite("Changing a source in node.yaml")
struct SourceSettingsTests {
    @Test(arguments: ["\n", "\r\n"]) func `keeps the other settings, and their comments`(end: String) throws {
        var source = Source()
        source.folder = "/srv/Anna's {files}, #1"
        let before = "name: a\nsources:\n  old:\n    folder: /srv/old\n\n# How much.\nshare: 1GB\n"
        let after =
            "name: a\nsources:\n  new: {folder: '/srv/Anna''s {files}, #1'}\n  old: {folder: '/srv/old'}\n\n# How much.\nshare: 1GB\n"
        #expect(
            try SettingsFile.text(before.replacing("\n", with: end), after: SourceRequest(name: "new", source: source))
                == after.replacing("\n", with: end))
        #expect(
            try SettingsFile.text(before, after: SourceRequest(name: "old", source: nil))
                == "name: a\n\n# How much.\nshare: 1GB\n")
    }

    @Test(arguments: [
        "{f: {folder: /a}}", "{ab: {folder: a}}", "{ab: /a}", "{ab: {url: 'file:///etc/'}}",
        "{ab: {url: 'http://u:p@a/'}}", "{ab: {folder: /a, url: 'http://a/'}}", "{ab: {url: 'http://a/', cache: 5}}",
    ])
    func `refuses what is no source`(text: String) {
        #expect(throws: SettingsError.self) { try SettingsFile(yaml: "sources: \(text)", path: "node.yaml") }
    }
}
