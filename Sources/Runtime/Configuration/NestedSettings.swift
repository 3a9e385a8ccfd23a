import Catalogue
import Primitives
import Yams

/// The settings in `node.yaml` that have several parts: which files are accepted or denied, the lists of nodes that
/// files can be posted for, and the certificate authority.
struct NestedSettings: Equatable {
    private(set) var policy = HoldingPolicy()
    private(set) var lists: [String: [NodeID]] = [:]
    private(set) var acme = Settings.AuthoritySettings()

    /// The maximum number of lists in `node.yaml`. It is more than anybody would write by hand.
    static let listsLimit = 64

    /// Reads the value of a key with several parts. `line` and `path` say where the key is, for error messages.
    mutating func read(_ node: Yams.Node, of key: Settings.Key, line: Int, in path: String) throws(SettingsError) {
        let reader = Reader(key: key, path: path)
        switch key.nested {
        case .accept:
            let words = ["publishers", "types", "largest", "publisherShare"]
            for (word, value) in try reader.entries(of: node, line, among: words) {
                switch word {
                case "publishers": policy.publishers = try reader.list(value) { NodeID($0) }
                case "types": policy.mediaTypes = try reader.list(value, SettingValueParser.mediaType)
                case "largest": policy.longestFile = try reader.one(value, SettingValueParser.amount)
                default:
                    policy.publisherLimit = try reader.one(
                        value, SettingValueParser.percentage, or: "is not a share of the disk; write 1 % to 100 %")
                }
            }
        case .deny:
            for (word, value) in try reader.entries(of: node, line, among: ["publishers", "types"]) {
                switch word {
                case "publishers": policy.denied = try reader.list(value) { NodeID($0) }
                default: policy.deniedMediaTypes = try reader.list(value, SettingValueParser.mediaType)
                }
            }
        case .lists:
            let entries = try reader.entries(of: node, line, among: nil)
            guard entries.count <= Self.listsLimit else {
                throw reader.error(line, "\(entries.count) lists are too many; write at most \(Self.listsLimit)")
            }
            for (name, value) in entries {
                let nodes = try reader.list(value) { NodeID($0) }
                guard (1...PermittedHolders.namedLimit).contains(nodes.count) else {
                    throw reader.error(
                        value.line,
                        "“\(name)” has \(nodes.count) nodes; write 1 to \(PermittedHolders.namedLimit) of them")
                }
                lists[name] = nodes
            }
        case .tls: _ = try reader.entries(of: node, line, among: ["certificate", "key", "authority"])
        case .acme:
            for (word, value) in try reader.entries(of: node, line, among: ["directory", "email", "agree"]) {
                switch word {
                case "directory":
                    acme.directory = try reader.one(
                        value, { $0.hasPrefix("https://") ? $0 : nil }, or: "is not the URL of an ACME directory")
                case "email":
                    acme.email = try reader.one(
                        value, { $0.contains("@") && $0.isPrintable ? $0 : nil }, or: "is not an e-mail address")
                default:
                    acme.isAgreed = try reader.one(
                        value, SettingValueParser.flag, or: "is neither yes nor no; write true or false")
                }
            }
        case nil: preconditionFailure("\(key) has only one part")
        }
    }

    /// Reads the values of one key. Errors name the line of the invalid value.
    private struct Reader {
        let key: Settings.Key
        let path: String

        func error(_ line: Int, _ sentence: String) -> SettingsError {
            SettingsError("\(path):\(line): \(key.rawValue)", sentence)
        }

        /// The entries of a mapping.
        /// - Parameter words: the allowed keys; nil allows any.
        func entries(
            of node: Yams.Node, _ line: Int, among words: [String]?
        ) throws(SettingsError) -> [(word: String, value: Yams.Node)] {
            let example = "write for example “\(key.line(key.example))”"
            guard case .mapping(let mapping) = node, !mapping.isEmpty else {
                throw error(line, "each value needs a name; \(example)")
            }
            var entries: [(word: String, value: Yams.Node)] = []
            for (wordNode, value) in mapping {
                let name = wordNode.scalar?.string
                guard let word = words == nil ? name?.withoutOuterQuotes : name?.asciiFolded,
                    words?.contains(word) ?? !word.isEmpty
                else {
                    let written = (wordNode.scalar?.string ?? "").excerpt
                    throw error(wordNode.line, "“\(written)” is not known here; \(example)")
                }
                entries.append((word, value))
            }
            return entries
        }

        func list<Value>(
            _ node: Yams.Node, _ read: (String) -> Value?
        ) throws(SettingsError) -> [Value] {
            let nodes = node.sequence.map(Array.init) ?? [node]
            guard nodes.count <= Settings.listLimit else {
                throw error(
                    node.line, "a list of \(nodes.count) is too long; write at most \(Settings.listLimit)")
            }
            return try nodes.map { node throws(SettingsError) in try one(node, read) }
        }

        /// - Parameter complaint: the end of the error message about an invalid value. If it is nil, the key's own
        ///   `complaint` is used.
        func one<Value>(
            _ node: Yams.Node, _ read: (String) -> Value?, or complaint: String? = nil
        ) throws(SettingsError) -> Value {
            guard let text = node.scalar?.string else { throw error(node.line, "this takes one value") }
            guard let value = read(SettingValueParser.typed(text)) else {
                throw error(node.line, "“\(text.excerpt)” \(complaint ?? key.complaint)")
            }
            return value
        }
    }
}

extension Yams.Node {
    /// The line on which the node begins. Yams sets `mark` for every node that it parsed.
    var line: Int { mark?.line ?? 1 }
}
