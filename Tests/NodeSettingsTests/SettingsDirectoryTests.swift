import Foundation
import Testing

@testable import NodeSettings

@Suite struct `A data directory` {
    private func inDirectory(_ body: (String) throws -> Void) throws {
        let path = FileManager.default.temporaryDirectory.appending(path: UUID().uuidString)
        try FileManager.default.createDirectory(at: path, withIntermediateDirectories: true)
        defer { try? FileManager.default.removeItem(at: path) }
        try body(path.path(percentEncoded: false))
    }

    @Test
    func `is found by flag, then by environment, then at home`() throws {
        let environment = ["NODE_DATA": "/from/environment/", "HOME": "/home/me"]
        let here = FileManager.default.currentDirectoryPath
        #expect(try Settings.dataDirectory(override: "/from/flag", environment: environment) == "/from/flag")
        #expect(try Settings.dataDirectory(override: "a/../b", environment: environment) == here + "/b")
        #expect(try Settings.dataDirectory(override: "~/x", environment: environment) == "/home/me/x")
        #expect(try Settings.dataDirectory(environment: environment) == "/from/environment")
        #expect(try Settings.dataDirectory(environment: ["HOME": "/home/me"]) == "/home/me/.local/share/potluck")
        #expect(throws: SettingsError.self) { try Settings.dataDirectory(environment: [:]) }
        #expect(try Settings.dataDirectory(environment: ["XDG_DATA_HOME": "/srv/data/"]) == "/srv/data/potluck")
        #expect(throws: SettingsError.self) { try Settings.dataDirectory(override: "", environment: environment) }
    }

    @Test
    func `is where XDG_DATA_HOME says, unless the usual place holds something`() throws {
        try inDirectory { home in
            let environment = ["HOME": home, "XDG_DATA_HOME": home + "/xdg"]
            let usual = home + "/.local/share/potluck"
            #expect(try Settings.dataDirectory(environment: environment) == home + "/xdg/potluck")
            try FileManager.default.createDirectory(atPath: usual, withIntermediateDirectories: true)
            #expect(try Settings.dataDirectory(environment: environment) == home + "/xdg/potluck")
            try Data().write(to: URL(filePath: usual + "/node.yaml"))
            #expect(try Settings.dataDirectory(environment: environment) == usual)
            for relative in ["", "data"] {
                let environment = ["HOME": "/none", "XDG_DATA_HOME": relative]
                #expect(try Settings.dataDirectory(environment: environment) == "/none/.local/share/potluck")
            }
        }
    }

    @Test
    func `may have no node.yaml, or one that is read`() throws {
        try inDirectory { directory in
            #expect(try Settings(environment: [:], data: directory).replicas == 3)
            try Data("replicas: 5".utf8).write(to: URL(filePath: directory + "/node.yaml"))
            #expect(try Settings(environment: [:], data: directory).replicas == 5)
        }
    }

    @Test
    func `with a node.yaml that is no text, or endless, is refused`() throws {
        try inDirectory { directory in
            let path = directory + "/node.yaml"
            // In ISO 8859-1, as very old editors write it.
            try Data(Array("replicas: 2\nname: K".utf8) + [0xFC] + Array("che".utf8)).write(to: URL(filePath: path))
            #expect(throws: SettingsError("\(path):2", "the file is not text in UTF-8; save it as such")) {
                try Settings(environment: [:], data: directory)
            }
            try Data(repeating: 0x23, count: SettingsFile.sizeLimit + 1).write(to: URL(filePath: path))
            #expect(throws: SettingsError(path, "the file is larger than 256 KiB; it should hold settings only")) {
                try Settings(environment: [:], data: directory)
            }
        }
    }
}
