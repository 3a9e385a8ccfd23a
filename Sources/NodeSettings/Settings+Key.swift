import Foundation
public import Operations
import Primitives

extension Settings {
    /// A setting, whatever the type of its value.
    @dynamicMemberLookup
    public struct Key: Hashable, RawRepresentable, Sendable {
        /// How a value is written. The strings name the value in `--help`.
        public enum Shape: Equatable, Sendable {
            /// Look-alike characters are replaced with their ASCII equivalents.
            case value(String)
            /// A list in `node.yaml`, or values separated by commas in a flag or variable.
            case list(String)
            /// A text for people, which may contain any characters.
            case text
            /// A relative path starts from the data directory in `node.yaml`, and from the working directory elsewhere.
            case path
            /// Yes or no. The flag takes no value.
            case toggle
            /// A mapping in `node.yaml`, with neither a flag nor a variable.
            case parts
        }

        /// The least that makes a new value apply.
        enum Change: Sendable {
            case byRestarting
            /// SIGHUP.
            case byReloading
            /// The socket's API, or a field on the website. Sentences use `noun` in place of the key.
            case byCommand(
                _ group: SettingField.Group, _ label: String, _ hint: String, noun: String? = nil,
                choices: KeyValuePairs<String, String> = [:], shown: @Sendable (Settings) -> String)
        }

        /// The key in `node.yaml`.
        public let rawValue: String
        public let explanation: String
        public let example: String
        public let shape: Shape
        let change: Change
        let read: @Sendable (SettingSource) throws(SettingsError) -> SettingValue
        /// The value that was given, or else the default.
        let value: @Sendable (Settings) -> SettingValue

        public static let allCases = Mirror(reflecting: SettingDeclarations.all).children.compactMap {
            ($0.value as? any DeclaredSetting)?.key
        }

        public static subscript<Value>(dynamicMember name: KeyPath<SettingDeclarations, Setting<Value>>) -> Key {
            SettingDeclarations.all[keyPath: name].key
        }

        /// The setting's flag, such as `"--trusted-proxies"`.
        public var flag: String { "--" + words.joined(separator: "-") }

        /// The setting's variable, such as `"NODE_TRUSTED_PROXIES"`.
        public var environmentVariable: String { "NODE_" + words.joined(separator: "_").uppercased() }

        var isList: Bool { if case .list = shape { true } else { false } }
        public var isPath: Bool { shape == .path }
        var isInFileOnly: Bool { shape == .parts }
        public var needsRestart: Bool { if case .byRestarting = change { true } else { false } }
        public var hasCommand: Bool { if case .byCommand = change { true } else { false } }

        /// Nil unless it has a command.
        public func field(in settings: Settings) -> SettingField? {
            guard case .byCommand(let group, let label, let hint, _, let choices, let shown) = change else {
                return nil
            }
            let options = choices.map { (value: $0, text: $1) }
            let input: SettingField.Input =
                shape == .text
                ? .text : value(settings).value is Bool ? .toggle : options.isEmpty ? .value : .choice(options)
            return SettingField(
                key: rawValue, label: label, hint: hint, value: shown(settings), input: input, in: group)
        }

        /// The words of the camel-case raw value, in lower case.
        private var words: [String] {
            rawValue.reduce(into: [""]) { words, character in
                if character.isUppercase { words.append("") }
                words[words.count - 1] += character.lowercased()
            }
        }
    }
}

extension Settings.Key {
    public init?(rawValue: String) {
        guard let key = Self.allCases.first(where: { $0.rawValue == rawValue }) else { return nil }
        self = key
    }

    /// The line for `node.yaml`, such as `"name: kitchen"`. YAML reads the value back as the same text. A list is in
    /// brackets.
    public func line(_ value: String) -> String {
        guard !isInFileOnly else { return "\(rawValue): \(value)" }
        guard isList else { return "\(rawValue): \(Self.scalar(value))" }
        let items = value.split(separator: ",").map { Self.quoted($0.trimmingCharacters(in: .whitespaces)) }
        return "\(rawValue): [\(items.joined(separator: ", "))]"
    }

    /// Whether a line of YAML gives this setting a value.
    func isSet(in line: some StringProtocol) -> Bool {
        line.hasPrefix(rawValue) && line.dropFirst(rawValue.count).drop { $0 == " " }.first == ":"
    }

    /// The text as a YAML value. It gets quotes if a character in it may have a meaning in YAML.
    private static func scalar(_ text: String) -> String {
        let isPlain = text.utf8.allSatisfy { byte in
            (48...57).contains(byte) || (65...90).contains(byte) || (97...122).contains(byte)
                || ".,/_:".utf8.contains(byte)
        }
        let isSafe = text.first?.isLetter == true || text.first?.isNumber == true
        return isPlain && isSafe && !text.hasSuffix(":") && text.lowercased() != "null" ? text : quoted(text)
    }

    private static func quoted(_ text: String) -> String {
        var quoted = "\""
        for scalar in text.unicodeScalars {
            switch scalar {
            case "\"", "\\": quoted += "\\\(scalar)"
            case "\u{0}"..<" ", "\u{7F}"..<"\u{A0}":
                let digits = String(scalar.value, radix: 16)
                quoted += "\\x" + (digits.count == 1 ? "0" : "") + digits
            // An invisible character is escaped, since it could otherwise be read as part of the file's structure.
            case _ where scalar.isInvisible && !scalar.isJoining && scalar != " ":
                let digits = String(scalar.value, radix: 16)
                quoted += "\\U" + String(repeating: "0", count: 8 - digits.count) + digits
            default: quoted.unicodeScalars.append(scalar)
            }
        }
        return quoted + "\""
    }
}
