import Testing

@testable import NodeSettings

@Suite struct UnsavedSettingsTests {
    @Test func `a value that could not be saved stays in force until its setting is edited by hand`() throws {
        func file(_ yaml: String) throws -> SettingsFile { try SettingsFile(yaml: yaml, path: "node.yaml") }
        var unsaved = UnsavedSettings()
        unsaved.add([Settings.Key.share: "1GB", Settings.Key.daily: "100MB"], missingFrom: try file("share: 8GB\n"))
        #expect(
            unsaved.values(beside: try file("share: 8GB\nrate: 1Mbit\n")) == [
                Settings.Key.share: "1GB", Settings.Key.daily: "100MB",
            ])
        #expect(unsaved.values(beside: try file("share: 4GB\n")) == [Settings.Key.daily: "100MB"])
        #expect(unsaved.values(beside: try file("share: 8GB\ndaily: 1GB\n")) == [Settings.Key.share: "1GB"])
    }
}
