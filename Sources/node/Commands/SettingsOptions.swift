import ArgumentParser
import Foundation
import NodeSettings
import Operations
import Primitives
import Runtime

/// The flags for the node's settings. Each flag overrides its environment variable, which overrides `node.yaml`.
struct SettingsOptions: ParsableArguments, CustomReflectable {
    @OptionGroup var data: DataOption

    /// They are no group of their own, since each level of groups makes a debug build parse four times as long.
    private var flags = SettingFlags()

    private static let dataLabel = SettingFlags.Label(stringValue: "data")

    init() {}

    init(from decoder: any Decoder) throws {
        let container = try decoder.container(keyedBy: SettingFlags.Label.self)
        _data = try container.decode(OptionGroup<DataOption>.self, forKey: Self.dataLabel)
        flags = try SettingFlags(from: decoder)
    }

    var customMirror: Mirror {
        let flags = SettingFlags.declarations.map { Mirror.Child($0.label, $0.flag) }
        return Mirror(self, children: [Mirror.Child(Self.dataLabel.stringValue, _data)] + flags)
    }

    /// The flags on the command line, by the keys of `node.yaml`.
    var overrides: [String: String] { flags.values }

    /// The flags that differ from the settings of the running node.
    func changes(to status: StatusView) throws -> [String: String] {
        try Self.changes(
            overrides, to: status, environment: ProcessInfo.processInfo.environment, data: try data.directory())
    }

    static func changes(
        _ overrides: [String: String], to status: StatusView, environment: [String: String], data: String
    ) throws -> [String: String] {
        let settings = try Settings(environment: environment, data: data)
        return overrides.filter { key, value in
            if key == Settings.Key.name.rawValue { return value != status.name }
            let changed = try? Settings(overrides: [key: value], environment: environment, data: data)
            return changed?.isAlike(settings) != true
        }
    }

    /// Asks the user for the limits of a new node, if no flag or environment variable sets them.
    /// - Returns: what `askAboutTerms` returns.
    mutating func askQuestions() throws -> String? {
        let limits = LimitQuestions.ask(overrides, in: try data.directory())
        flags.values.merge(limits ?? [:]) { $1 }
        // Scripts answer by position, so the terms have to be the third question.
        let terms = try askAboutTerms()
        if limits != nil { flags.values.merge(LimitQuestions.askHowToCount(try settings())) { $1 } }
        if limits != nil { try offerStandardPorts() }
        return terms
    }

    /// Without an answer, the node has only its usual port.
    private mutating func offerStandardPorts() throws {
        let settings = try settings()
        guard !settings.standardPorts, overrides[Settings.Key.url.rawValue] == nil,
            overrides[Settings.Key.listen.rawValue] == nil
        else { return }
        let reason = "Many offices and schools let readers reach only ports 80 and 443."
        if let server = WebServer.installed {
            return Terminal.remark(
                "\(reason) To serve these through \(server), run `\(program) standard-ports --behind https://<name>` later."
            )
        }
        while let answer = Terminal.ask("\(reason) Use these too? Your firewall has to allow them. [Y/n]")?
            .trimmingCharacters(in: .whitespaces).lowercased()
        {
            if ["", "y", "yes"].contains(answer) { flags.values[Settings.Key.standardPorts.rawValue] = "true" }
            if ["", "y", "yes", "n", "no"].contains(answer) { return }
        }
    }

    /// Asks whether a new node may agree to the certificate authority's terms (RFC 8555, section 7.3).
    /// - Returns: what to tell the user once the node exists, if nobody could be asked.
    mutating func askAboutTerms() throws -> String? {
        let settings = try settings()
        guard settings.acme.isAgreed, !LocalNode.exists(in: settings.data) else { return nil }
        let question =
            "For links with https, the node obtains certificates. Do you agree to \(settings.acme.terms)? [Y/n]"
        while Terminal.canAsk, let answer = Terminal.ask(question)?.trimmingCharacters(in: .whitespaces).lowercased() {
            if ["n", "no"].contains(answer) { flags.values[Settings.Key.acme.rawValue] = Settings.decliningAuthority }
            if ["", "y", "yes", "n", "no"].contains(answer) { return nil }
        }
        return Self.noticeOfTerms(settings)
    }

    static func noticeOfTerms(_ settings: Settings) -> String {
        "When the node asks for a certificate, it agrees to \(settings.acme.terms); --no-certificate, or “acme: "
            + "\(Settings.decliningAuthority)” in node.yaml, declines."
    }

    /// The settings from flags, environment and `node.yaml`.
    func settings() throws -> Settings {
        try Settings(overrides: overrides, environment: ProcessInfo.processInfo.environment, data: try data.directory())
    }

}
