import Logging
import Operations
import Primitives
import Testing

@testable import NodeSettings
@testable import Workers

/// Amounts with a missing unit.
@Suite struct AmountTests {
    private func read(
        _ overrides: [String: String] = [:], environment: [String: String] = [:], yaml: String = ""
    ) throws(SettingsError) -> Settings {
        let file = try SettingsFile(yaml: yaml, path: "/data/node.yaml")
        return try Settings(
            SettingsLayers(
                overrides: overrides.merging(["allowance": "100GB/month"]) { own, _ in own }, environment: environment,
                file: file), data: "/data")
    }

    private static let little = "is too little for a node to work with; did you mean"

    @Test(arguments: [
        ("daily", "50", "--daily: 50 B a day \(little) 50MB?"), ("daily", "5", "--daily: 5 B a day \(little) 5GB?"),
        ("share", "10", "--share: 10 B \(little) 10GB?"), ("share", "150", "--share: 150 B \(little) 150MB?"),
        ("disk", "20", "--disk: 20 B \(little) 20GB?"),
        ("allowance", "10/month", "--allowance: 10 B a month \(little) 10GB/month?"),
        ("share", "50kB", "--share: 50.0 kB is too little for a node to work with; give it at least 100 kB."),
        ("rate", "100bit", "--rate: 100bit a second \(little) 100Mbit?"),
        ("rate", "9kbit", "--rate: 9kbit a second is too little for a node to work with; give it at least 10kbit."),
    ])
    func `are refused with what was probably meant`(key: String, text: String, sentence: String) throws {
        #expect(throws: SettingsError(sentence: sentence)) { try read([key: text]) }
        let variable = try #require(Settings.Key(rawValue: key)).environmentVariable
        guard key != "allowance" else { return }
        let end = sentence.drop { $0 != " " }
        #expect(throws: SettingsError(sentence: "\(variable):\(end)")) { try read(environment: [variable: text]) }
    }

    @Test func `are read as bytes where there are enough of them`() throws {
        let settings = try read(["share": "8000000000", "daily": "500000000", "disk": "0"])
        #expect(settings.share == .gigabytes(8) && settings.daily == .megabytes(500) && settings.disk == .zero)
        #expect(settings.warnings == [])
    }

    @Test func `keep no node from starting whose file says them, and are told of until they are changed`() throws {
        let settings = try read(yaml: "share: 8GB\ndaily: 5\naccept: {largest: 2}")
        #expect(settings.daily == ByteCount(5 as Int64))
        #expect(
            settings.warnings == [
                "/data/node.yaml:2: daily: 5 B a day \(Self.little) 5MB?",
                "/data/node.yaml:3: accept: 2 B is too little for any useful file; did you mean 2MB?",
            ])
        let alerts = ActiveAlerts(logger: Logger(label: "test") { _ in SwiftLogNoOpLogHandler() })
        alerts.warn(settings.warnings)
        #expect(alerts.current.map(\.sentence) == [settings.warnings.joined(separator: " ")])
        alerts.warn(try read(["daily": "500MB"], yaml: "share: 8GB\ndaily: 5").warnings)
        #expect(alerts.current.isEmpty)
    }
}
