import Catalogue
import Operations
import Primitives
import Yams

/// Reads a setting in `node.yaml` that has several parts. Errors name the line of the invalid value.
struct NestedSettingReader {
    let key: Settings.Key
    let node: Yams.Node
    /// Where the key is.
    let line: Int
    let path: String

    /// The maximum number of lists in `node.yaml`. It is more than anybody would write by hand.
    static let listsLimit = 64

    static func accepted(_ reader: Self) throws(SettingsError) -> HoldingPolicy {
        var policy = HoldingPolicy()
        let words = ["publishers", "types", "largest", "publisherShare"]
        for (word, value) in try reader.entries(among: words) {
            switch word {
            case "publishers": policy.publishers = try reader.list(value) { NodeID($0) }
            case "types": policy.mediaTypes = try reader.list(value, SettingValueParser.mediaType)
            case "largest": policy.longestFile = try reader.one(value, SettingValueParser.amount)
            default:
                policy.publisherLimit = try reader.one(
                    value, SettingValueParser.percentage, or: "is not a share of the disk; write 1 % to 100 %")
            }
        }
        return policy
    }

    static func denied(_ reader: Self) throws(SettingsError) -> HoldingPolicy {
        var policy = HoldingPolicy()
        for (word, value) in try reader.entries(among: ["publishers", "types"]) {
            switch word {
            case "publishers": policy.denied = try reader.list(value) { NodeID($0) }
            default: policy.deniedMediaTypes = try reader.list(value, SettingValueParser.mediaType)
            }
        }
        return policy
    }

    static func lists(_ reader: Self) throws(SettingsError) -> [String: [NodeID]] {
        var lists: [String: [NodeID]] = [:]
        let entries = try reader.entries(among: nil)
        guard entries.count <= Self.listsLimit else {
            throw reader.error(reader.line, "\(entries.count) lists are too many; write at most \(Self.listsLimit)")
        }
        for (name, value) in entries {
            let nodes = try reader.list(
                value, { NodeID($0) }, or: "is not a node; write its full ID, as `\(program) peers --json` shows it")
            guard (1...PermittedHolders.namedLimit).contains(nodes.count) else {
                throw reader.error(
                    value.line,
                    "“\(name)” has \(nodes.count) nodes; write 1 to \(PermittedHolders.namedLimit) of them")
            }
            lists[name] = nodes
        }
        return lists
    }

    static func sources(_ reader: Self) throws(SettingsError) -> [String: Source] {
        var sources: [String: Source] = [:]
        for (name, node) in reader.node.mapping?.isEmpty == true ? [] : try reader.entries(among: nil) {
            let source = try Self(key: reader.key, node: node, line: node.line, path: reader.path).source(
                among: [
                    "folder", "url", "index", "cookies", "follow", "query", "embed", "lifetime", "live",
                    "outside-check",
                ]
                    + bucketParts)
            if let complaint = source.complaint(as: name) { throw reader.error(node.line, complaint) }
            sources[name] = source
            guard sources.count <= Source.limit else {
                throw reader.error(node.line, "there are too many; write at most \(Source.limit)")
            }
        }
        return sources
    }

    static func store(_ reader: Self) throws(SettingsError) -> BucketSettings? {
        let parts = bucketParts + ["keep"]
        var bucket = try reader.source(among: parts).bucket ?? BucketSettings("")
        for (word, value) in try reader.entries(among: parts) where word == "keep" {
            bucket.keep = try reader.one(
                value, { $0 == "0" ? 0 : Duration($0)?.components.seconds }, or: "is not a time; write for example 30d")
        }
        if let complaint = bucket.complaint { throw reader.error(reader.line, complaint) }
        return bucket
    }

    private static let bucketParts = ["s3", "endpoint", "region", "keys", "cache", "free"]

    private func flag(_ value: Yams.Node) throws(SettingsError) -> Bool {
        try one(value, SettingValueParser.flag, or: "is neither yes nor no; write true or false")
    }

    private func source(among words: [String]) throws(SettingsError) -> Source {
        var source = Source()
        for (word, value) in try entries(among: words) {
            switch word {
            case "folder": source.folder = try one(value) { _ in value.scalar?.string.withoutOuterQuotes }
            case "url": source.url = try one(value) { $0 }
            case "s3": source.s3 = try one(value) { _ in value.scalar?.string.withoutOuterQuotes }
            case "keys": source.keys = try one(value) { _ in value.scalar?.string.withoutOuterQuotes }
            case "endpoint": source.endpoint = try one(value) { $0 }
            case "region": source.region = try one(value) { $0 }
            case "free": source.free = try flag(value)
            case "live": source.live = try flag(value)
            case "outside-check": source.outsideCheck = try flag(value)
            case "cache":
                source.cache = try one(
                    value, { ByteCount($0) }, or: "is not an amount; write for example 2GB")
            case "cookies":
                source.cookies = try one(
                    value, { Source.Cookies(rawValue: $0.lowercased()) }, or: "is neither “ignore” nor “refuse”")
            case "follow": source.follow = try list(value, Source.host)
            case "embed": source.embed = try list(value, Source.host)
            case "query": source.query = try flag(value)
            case "lifetime":
                source.lifetime = try one(
                    value, { Int64($0) ?? Duration($0)?.components.seconds }, or: "is not a time; write for example 1h")
            case "index": source.index = try flag(value)
            default: continue
            }
        }
        return source
    }

    /// Only checks the names of the parts, which `SettingsFile` stores as settings of their own.
    static func certificate(_ reader: Self) throws(SettingsError) -> Bool? {
        _ = try reader.entries(among: ["certificate", "key", "authority"])
        return nil
    }

    static func authority(_ reader: Self) throws(SettingsError) -> Settings.AuthoritySettings {
        var acme = Settings.AuthoritySettings()
        for (word, value) in try reader.entries(among: ["directory", "email", "agree"]) {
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
        return acme
    }

    private func error(_ line: Int, _ sentence: String) -> SettingsError {
        SettingsError("\(path):\(line): \(key.rawValue)", sentence)
    }

    /// The entries of a mapping.
    /// - Parameter words: the allowed keys; nil allows any.
    private func entries(among words: [String]?) throws(SettingsError) -> [(word: String, value: Yams.Node)] {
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

    private func list<Value>(
        _ node: Yams.Node, _ read: (String) -> Value?, or complaint: String? = nil
    ) throws(SettingsError) -> [Value] {
        let nodes = node.sequence.map(Array.init) ?? [node]
        guard nodes.count <= Settings.listLimit else {
            throw error(
                node.line, "a list of \(nodes.count) is too long; write at most \(Settings.listLimit)")
        }
        return try nodes.map { node throws(SettingsError) in try one(node, read, or: complaint) }
    }

    /// - Parameter complaint: the end of the error message about an invalid value.
    private func one<Value>(
        _ node: Yams.Node, _ read: (String) -> Value?, or complaint: String? = nil
    ) throws(SettingsError) -> Value {
        guard let text = node.scalar?.string else { throw error(node.line, "this takes one value") }
        guard let value = read(SettingValueParser.typed(text)) else {
            let complaint = complaint ?? "is not valid here; write for example “\(key.line(key.example))”"
            throw error(node.line, "“\(text.excerpt)” \(complaint)")
        }
        return value
    }
}

extension Yams.Node {
    /// The line on which the node begins. Yams sets `mark` for every node that it parsed.
    var line: Int { mark?.line ?? 1 }
}
