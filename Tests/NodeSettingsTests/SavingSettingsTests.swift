import Foundation
import Testing

@testable import NodeSettings

@Suite struct SavingSettingsTests {
    @Test func `a setting takes the place of its line, and the comment behind it stays`() {
        let text = "# mine\nshare: 8GB   # for friends\nname: \"a # b\" # c\n"
        for (overrides, changed) in [
            (["share": "20GB"], "# mine\nshare: 20GB   # for friends\nname: \"a # b\" # c\n"),
            (["name": "rock 'n roll"], "# mine\nshare: 8GB   # for friends\nname: \"rock 'n roll\" # c\n"),
        ] {
            let overrides = overrides.merging(["allowance": "30GB/month"]) { $1 }
            #expect(SettingsFile.text(text, saying: overrides) == changed + "allowance: 30GB/month\n")
        }
    }

    @Test func `in the file that init wrote, a setting follows its explanation`() throws {
        let text = try Settings.file(overrides: ["name": "attic"])
        let changed = try #require(
            SettingsFile.text(text, saying: ["listen": "0.0.0.0:9090", "trustedProxies": "::1,10.0.0.0/8"]))
        #expect(changed.contains("#listen: \"[::]:8080\"\nlisten: 0.0.0.0:9090\n\n"))
        #expect(changed.contains("trustedProxies: [\"::1\", \"10.0.0.0/8\"]\n"))
        let added = ["listen: 0.0.0.0:9090\n", "trustedProxies: [\"::1\", \"10.0.0.0/8\"]\n"]
        #expect(added.reduce(changed) { $0.replacing($1, with: "") } == text)
    }

    @Test(arguments: [
        ("", "share: 2GB\n"), ("name: a", "name: a\nshare: 2GB\n"), ("name: a\r\n", "name: a\r\nshare: 2GB\r\n"),
        ("#share: 8GB", "#share: 8GB\nshare: 2GB\n"), ("share : 1GB\r\nname: a", "share: 2GB\r\nname: a"),
    ])
    func `line ends stay as they are`(text: String, changed: String) {
        #expect(SettingsFile.text(text, saying: ["share": "2GB"]) == changed)
    }

    @Test(arguments: [
        "{name: a}", "\"share\": 1GB\n", "share:\n  1GB\n", "name: a\n...\n", "share: 1GB\nnot settings\n",
        "allowance: 1GB/month\n",
    ])
    func `what would read otherwise afterwards is left alone`(text: String) {
        #expect(SettingsFile.text(text, saying: ["share": "2GB"]) == nil)
    }

    @Test func `a file keeps its mode and its link, and one in another encoding is left alone`() throws {
        let manager = FileManager.default
        let folder = manager.temporaryDirectory.appending(path: UUID().uuidString).path(percentEncoded: false)
        try manager.createDirectory(atPath: folder, withIntermediateDirectories: true)
        defer { try? manager.removeItem(atPath: folder) }
        let (path, target) = (folder + "/node.yaml", folder + "/mine.yaml")
        #expect(Settings.save(["replicas": "5"], in: folder))
        #expect(try Settings(environment: [:], data: folder).replicas == 5)
        try manager.moveItem(atPath: path, toPath: target)
        try manager.createSymbolicLink(atPath: path, withDestinationPath: target)
        try manager.setAttributes([.posixPermissions: 0o600], ofItemAtPath: target)
        #expect(Settings.save(["replicas": "6"], in: folder))
        #expect(try String(contentsOfFile: target, encoding: .utf8) == "replicas: 6\n")
        #expect(try manager.attributesOfItem(atPath: target)[.posixPermissions] as? Int == 0o600)
        #expect(try manager.destinationOfSymbolicLink(atPath: path) == target)

        let foreign = try #require("\u{FEFF}replicas: 6\n".data(using: .utf16LittleEndian))
        try foreign.write(to: URL(filePath: target))
        #expect(!Settings.save(["replicas": "7"], in: folder))
        #expect(manager.contents(atPath: target) == foreign)
        #expect(!Settings.save(["replicas": "7"], in: folder + "/none"))
    }

    @Test func `a path counts from where it was given`() throws {
        let here = FileManager.default.currentDirectoryPath
        #expect(try Settings.file(overrides: ["geo": "a.mmdb"]).contains("\ngeo: \"\(here)/a.mmdb\"\n"))
        #expect(try Settings.file(overrides: ["geo": "auto"]).contains("\ngeo: auto\n"))
    }
}
