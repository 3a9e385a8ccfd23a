import Testing

@testable import Runtime

@Suite struct UnsavedSettingsTests {
    @Test func `a value that could not be saved stays in force until its setting is edited by hand`() throws {
        func file(_ yaml: String) throws -> SettingsFile { try SettingsFile(yaml: yaml, path: "node.yaml") }
        var unsaved = UnsavedSettings()
        unsaved.add([.share: "1GB", .daily: "100MB"], missingFrom: try file("share: 8GB\n"))
        #expect(unsaved.values(beside: try file("share: 8GB\nrate: 1Mbit\n")) == [.share: "1GB", .daily: "100MB"])
        #expect(unsaved.values(beside: try file("share: 4GB\n")) == [.daily: "100MB"])
        #expect(unsaved.values(beside: try file("share: 8GB\ndaily: 1GB\n")) == [.share: "1GB"])
    }
}
