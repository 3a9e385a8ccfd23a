import Operations

/// The declaration of one setting. See `SettingDeclarations`.
public struct Setting<Value: Equatable & Sendable>: DeclaredSetting, Sendable {
    let key: Settings.Key

    /// - Parameter explanation: what the setting does, and its default, for somebody who does not know Potluck.
    init(
        _ name: String, example: String, _ syntax: SettingSyntax<Value>,
        default defaultValue: @escaping @Sendable (Settings) -> Value, change: Settings.Key.Change = .byRestarting,
        _ explanation: String
    ) {
        key = Settings.Key(
            rawValue: name, explanation: explanation, example: example, shape: syntax.shape, change: change,
            read: { source throws(SettingsError) in SettingValue(try syntax.read(source)) },
            value: { $0.given[name] ?? SettingValue(defaultValue($0)) })
    }

    /// A setting that is nil by default.
    init(
        _ name: String, example: String, _ syntax: SettingSyntax<Value>, change: Settings.Key.Change = .byRestarting,
        _ explanation: String
    ) where Value: ExpressibleByNilLiteral {
        self.init(name, example: example, syntax, default: { _ in nil }, change: change, explanation)
    }
}

protocol DeclaredSetting {
    var key: Settings.Key { get }
}

/// The value of any setting.
struct SettingValue: Equatable, Sendable {
    let value: any Equatable & Sendable

    init(_ value: some Equatable & Sendable) { self.value = value }

    static func == (one: Self, other: Self) -> Bool {
        func isSame<Value: Equatable>(_ value: Value) -> Bool { other.value as? Value == value }
        return isSame(one.value)
    }
}

/// How people write a value. A parser returns nil for invalid text, which an error then quotes before the `complaint`.
struct SettingSyntax<Value>: Sendable {
    let shape: Settings.Key.Shape
    let read: @Sendable (SettingSource) throws(SettingsError) -> Value

    static func value(_ name: String, _ parse: @escaping @Sendable (String) -> Value?, or complaint: String) -> Self {
        Self(shape: .value(name)) { source throws(SettingsError) in try source.parse(with: parse, or: complaint) }
    }

    /// - Parameter word: stands for nil, such as `auto`.
    static func optional<Wrapped>(
        _ name: String, _ parse: @escaping @Sendable (String) -> Wrapped?, unless word: String? = nil,
        or complaint: String
    ) -> Self where Value == Wrapped? {
        value(name, { $0.lowercased() == word ? .some(nil) : parse($0).map { .some($0) } }, or: complaint)
    }

    static func text(_ parse: @escaping @Sendable (String) -> Value?, or complaint: String) -> Self {
        Self(shape: .text) { source throws(SettingsError) in try source.parse(with: parse, or: complaint) }
    }

    static func list<Item>(_ name: String, _ parse: @escaping @Sendable (String) -> Item?, or complaint: String) -> Self
    where Value == [Item] {
        Self(shape: .list(name)) { source throws(SettingsError) in
            let items = source.texts.flatMap { $0.split { [",", "，", "、"].contains($0) }.map(String.init) }
            guard items.count <= Settings.listLimit else {
                throw SettingsError(
                    source.place, "a list of \(items.count) is too long; write at most \(Settings.listLimit)")
            }
            return try items.map { item throws(SettingsError) in try source.parse(item, with: parse, or: complaint) }
        }
    }

    static func parts(_ read: @escaping @Sendable (NestedSettingReader) throws(SettingsError) -> Value) -> Self {
        Self(shape: .parts) { source throws(SettingsError) in
            guard let parts = source.parts else { preconditionFailure("only node.yaml has settings with parts") }
            return try read(parts)
        }
    }
}

extension SettingSyntax<Bool> {
    static func yesOrNo(_ shape: Settings.Key.Shape = .value("yes|no")) -> Self {
        Self(shape: shape) { source throws(SettingsError) in
            try source.parse(with: SettingValueParser.flag, or: "is neither yes nor no; write true or false")
        }
    }
}

extension SettingSyntax<String?> {
    static func optionalText(_ parse: @escaping @Sendable (String) -> String?, or complaint: String) -> Self {
        text({ $0 == SettingField.noText ? .some(nil) : parse($0).map { .some($0) } }, or: complaint)
    }

    static let readerText = optionalText(
        SettingValueParser.readerText,
        or: "cannot be shown to readers; write 1 to \(Settings.readerTextLimit) bytes of text on one line")

    static func hostName(like example: String) -> Self {
        optional(
            "name", SettingValueParser.domain,
            or: "is not a host name; write for example \(example), without http:// and port")
    }

    /// An absolute path; nil for `auto`.
    static func path(of what: String) -> Self {
        Self(shape: .path) { source throws(SettingsError) in
            let path = try source.parse(with: { $0.isEmpty ? nil : $0 }, or: "is not a path; write the path of \(what)")
            return path.lowercased() == "auto" ? nil : source.absolute(path)
        }
    }
}
