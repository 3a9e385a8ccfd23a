import Foundation
import Primitives
import Testing

@testable import NodeSettings

@Suite struct SettingDeclarationsTests {
    @Test func `no two settings have the same variable`() {
        #expect(Set(Settings.Key.allCases.map(\.environmentVariable)).count == Settings.Key.allCases.count)
    }

    @Test func `a running node takes over exactly the settings that need no restart`() throws {
        var settings = try Settings(overrides: ["daily": "1GB"], environment: [:], data: "/none")
        let new = try Settings(
            overrides: ["log": "debug", "allowance": "20GB/month"], environment: [:], data: "/none")
        #expect(
            settings.changes(to: new) == [
                Settings.Key.allowance, Settings.Key.share, Settings.Key.daily, Settings.Key.log,
            ])
        settings.takeOver(new)
        #expect(settings.changes(to: new) == [Settings.Key.log])
    }

    @Test func `the reference in the manual is current`() throws {
        let page = URL(filePath: #filePath).appending(path: "../../../deploy/manual/settings.md").standardized
        let text = ([Self.introduction] + Settings.Key.allCases.map(Self.section)).joined(separator: "\n\n") + "\n"
        if ProcessInfo.processInfo.environment["POTLUCK_REWRITE"] != nil { try Data(text.utf8).write(to: page) }
        #expect(try String(contentsOf: page, encoding: .utf8) == text, "To update it, run: \(Self.command)")
    }

    private static let command = "POTLUCK_REWRITE=1 deploy/test --only SettingDeclarations"
    private static let introduction = """
        <!-- Generated from SettingDeclarations.swift with: \(command) -->
        # Settings

        Settings are in `node.yaml` in the data directory. A variable takes precedence over the file, and a flag of
        `potluck run` over both. A change applies after `potluck restart`, unless its section says otherwise.
        """

    private static func section(on key: Settings.Key) -> String {
        let change =
            key.needsRestart ? "" : " A change applies on SIGHUP\(key.hasCommand ? ", or at once on the website" : "")."
        let names = key.isInFileOnly ? "Only in the file." : "`\(key.flag)`, `\(key.environmentVariable)`."
        let explanation = key.explanation.replacing("'\(program) ", with: "'potluck ").replacing(/(^|[ (])'([^']+)'/) {
            "\($0.1)`\($0.2)`"
        }
        return """
            ## \(key.rawValue)

            \(Settings.wrapped(explanation, width: 120).joined(separator: "\n"))

            Example: `\(key.line(key.example))`

            \(names)\(change)
            """
    }
}
