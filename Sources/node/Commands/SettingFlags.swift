import ArgumentParser
import NodeSettings
import Runtime

/// A flag for each declared setting. The argument parser finds flags in a type's mirror, and decodes their values by the
/// labels there, so they need not be properties.
struct SettingFlags: Decodable {
    /// The flags that were given, by the keys of `node.yaml`.
    var values: [String: String] = [:]

    struct Label: CodingKey {
        let stringValue: String
        var intValue: Int? { nil }

        init(stringValue: String) { self.stringValue = stringValue }
        init?(intValue: Int) { nil }
    }

    private static let keys = Settings.Key.allCases.filter { $0.shape != .parts || $0 == Settings.Key.acme }
    /// The flags with their labels, for a mirror.
    static let declarations = keys.map { (label: $0.rawValue, flag: flag(for: $0)) }

    init() {}

    init(from decoder: any Decoder) throws {
        let container = try decoder.container(keyedBy: Label.self)
        for key in Self.keys {
            let label = Label(stringValue: key.rawValue)
            switch key.shape {
            case .value, .text, .path:
                values[key.rawValue] = try container.decode(Option<String?>.self, forKey: label).wrappedValue
            case .list:
                let items = try container.decode(Option<[String]>.self, forKey: label).wrappedValue
                values[key.rawValue] = items.isEmpty ? nil : items.joined(separator: ",")
            case .toggle, .parts:
                guard try container.decode(Flag<Bool>.self, forKey: label).wrappedValue else { continue }
                values[key.rawValue] = key == Settings.Key.acme ? Settings.decliningAuthority : "true"
            }
        }
    }

    private static func flag(for key: Settings.Key) -> any Sendable {
        func help(_ valueName: String?) -> ArgumentHelp {
            ArgumentHelp("\(key.explanation) [\(key.environmentVariable)]", valueName: valueName)
        }
        return switch key.shape {
        case .value(let name): Option<String?>(help: help(name))
        case .text: Option<String?>(help: help("text"))
        case .path: Option<String?>(help: help("path"))
        case .list(let name): Option<[String]>(wrappedValue: [], parsing: .upToNextOption, help: help(name))
        case .toggle: Flag<Bool>(wrappedValue: false, help: help(nil))
        case .parts:
            Flag<Bool>(
                wrappedValue: false, name: .customLong("no-certificate"),
                help: "Do not agree to a certificate authority's terms, and ask for no certificate.")
        }
    }
}
