internal import Primitives
internal import Yams

/// A value in a topology file, with its position in the file. Values are read strictly, and errors give the line
/// number.
struct YAMLValue {
    let node: Yams.Node
    let file: String
    /// The keys that lead to the value, for error messages: `"links.loss"`.
    let key: String

    /// The most entries in one list or mapping.
    private static let limit = 100_000

    var line: Int { node.mark?.line ?? 1 }

    func complaint(_ sentence: String) -> TopologyError {
        TopologyError(file, line, key.isEmpty ? sentence : "\(key): \(sentence)")
    }

    /// An error about an unknown word. It suggests the most similar of the known words, or gives `advice` if none is
    /// similar.
    func complaint(_ sentence: String, _ word: String, among words: [String], advice: String) -> TopologyError {
        let meant = SpellingSuggestion.word(to: word, of: words).map { "did you mean “\($0)”?" }
        return complaint("\(sentence); \(meant ?? advice)")
    }

    // MARK: Single values

    /// The text of a single value, without spaces around it.
    func text() throws(TopologyError) -> String {
        guard case .scalar(let scalar) = node else {
            throw complaint("expected a single value; write for example “\(leaf): …” on a line of its own")
        }
        let text = TopologyValueParsers.trimmed(scalar.string)
        let isNull = scalar.style == .plain && ["", "~", "null"].contains(text.lowercased())
        guard !isNull else { throw complaint("the value is missing; write one after the colon, or remove the key") }
        return text
    }

    func read<Value>(_ unit: TopologyValueParsers.Unit<Value>) throws(TopologyError) -> Value {
        let text = try text()
        guard let value = unit.read(text) else { throw complaint("“\(text.excerpt)” \(unit.wanted)") }
        return value
    }

    /// Reads one line of printable text, of at most `limit` bytes.
    func words(limit: Int) throws(TopologyError) -> String {
        let text = try text()
        guard text.isPrintable, text.utf8.count <= limit else {
            throw complaint("“\(text.excerpt)” is not valid here; write at most \(limit) bytes of text on one line")
        }
        return text
    }

    // MARK: Lists and mappings

    var isList: Bool { node.sequence != nil }
    var isMapping: Bool { node.mapping != nil }

    /// The items of a list. If `orOne` is true, a single value counts as a list.
    func items(orOne: Bool = false) throws(TopologyError) -> [YAMLValue] {
        guard case .sequence(let sequence) = node else {
            guard orOne else {
                throw complaint("expected a list; write one item per line, each after “- ”")
            }
            return [self]
        }
        guard sequence.count <= Self.limit else {
            throw complaint("\(sequence.count) items are too many; write at most \(Self.limit)")
        }
        return sequence.map { YAMLValue(node: $0, file: file, key: key) }
    }

    /// The keys and values of a mapping that has no fixed set of keys, such as one with the names of places.
    func pairs() throws(TopologyError) -> [(name: YAMLValue, value: YAMLValue)] {
        guard case .mapping(let mapping) = node else {
            throw complaint("expected “key: value”, one per line; topology/README.md lists the keys")
        }
        guard mapping.count <= Self.limit else {
            throw complaint("\(mapping.count) entries are too many; write at most \(Self.limit)")
        }
        var pairs: [(name: YAMLValue, value: YAMLValue)] = []
        for (name, value) in mapping {
            let name = YAMLValue(node: name, file: file, key: key)
            let word = try name.words(limit: 200)
            pairs.append((name, YAMLValue(node: value, file: file, key: key.isEmpty ? word : "\(key).\(word)")))
        }
        return pairs
    }

    /// The values of a mapping by key. Keys that are not in `keys` are errors.
    func entries(among keys: [String]) throws(TopologyError) -> YAMLMapping {
        var values: [String: YAMLValue] = [:]
        for (name, value) in try pairs() {
            let word = try name.text()
            guard keys.contains(word) else {
                throw name.complaint(
                    "there is no key “\(word.excerpt)” here", word, among: keys,
                    advice: "write \(TopologyValueParsers.alternatives(keys))")
            }
            guard values[word] == nil else {
                throw name.complaint("“\(word)” appears twice here; keep one of them")
            }
            values[word] = value
        }
        return YAMLMapping(whole: self, values: values)
    }

    private var leaf: Substring { key.split(separator: ".").last ?? "key" }
}

/// A mapping whose keys have been checked.
struct YAMLMapping {
    let whole: YAMLValue
    fileprivate let values: [String: YAMLValue]

    subscript(_ key: String) -> YAMLValue? { values[key] }

    func required(_ key: String, example: String) throws(TopologyError) -> YAMLValue {
        guard let value = values[key] else {
            throw whole.complaint("“\(key)” is missing; write for example “\(key): \(example)”")
        }
        return value
    }

    /// Reads the value of a key. Returns nil if the key is missing.
    func read<Value>(
        _ key: String, _ read: (YAMLValue) throws(TopologyError) -> Value
    ) throws(TopologyError) -> Value? {
        guard let value = values[key] else { return nil }
        return try read(value)
    }

    func read<Value>(_ key: String, _ unit: TopologyValueParsers.Unit<Value>) throws(TopologyError) -> Value? {
        try read(key) { (value) throws(TopologyError) in try value.read(unit) }
    }
}

extension YAMLValue {
    /// The size limit of a topology file, in bytes.
    static let sizeLimit = 4 << 20

    /// Parses a document and returns its root.
    init(yaml: String, file: String) throws(TopologyError) {
        guard yaml.utf8.count <= Self.sizeLimit else {
            throw TopologyError(file, nil, "the file is larger than \(Self.sizeLimit >> 20) MiB; use groups of nodes")
        }
        let root: Yams.Node?
        do {
            root = try Yams.compose(yaml: yaml)
        } catch YamlError.scanner(_, let problem, let mark, _), YamlError.parser(_, let problem, let mark, _),
            YamlError.composer(_, let problem, let mark, _)
        {
            throw TopologyError(
                file, mark.line,
                "this is not YAML (\(problem)); write “key: value”, one per line, and indent with spaces"
            )
        } catch YamlError.reader(let problem, let offset, _, _) {
            let line = offset.map { yaml.prefix($0).count(where: \.isNewline) + 1 }
            throw TopologyError(file, line, "this is not YAML (\(problem)); write plain UTF-8 text")
        } catch YamlError.duplicatedKeysInMapping(let duplicates, let context) {
            let word = duplicates.first ?? ""
            throw TopologyError(
                file, Self.lineOfSecond(word, in: yaml, from: context.mark),
                "“\(word.excerpt)” appears twice here; keep one of them")
        } catch {
            throw TopologyError(file, nil, "this is not YAML; write “key: value”, one per line")
        }
        guard let root, root.mapping != nil else {
            throw TopologyError(
                file, root?.mark?.line ?? 1, "expected “key: value”, one per line; begin with “nodes:”")
        }
        self.init(node: root, file: file, key: "")
    }

    /// Finds the line of a key's second occurrence, because Yams reports only the first. The second occurrence is below
    /// the first and has the same indentation. Keys that are indented further belong to other mappings.
    private static func lineOfSecond(_ key: String, in yaml: String, from first: Mark) -> Int {
        let lines = yaml.split(omittingEmptySubsequences: false, whereSeparator: \.isNewline)
        let found = lines.enumerated().dropFirst(first.line - 1).filter { line in
            let indentation = line.element.prefix { $0 == " " || $0 == "-" }
            let rest = line.element[indentation.endIndex...].filter { $0 != "\"" && $0 != "'" }
            return indentation.count == first.column - 1 && rest.hasPrefix(key + ":")
        }
        return found.dropFirst().first.map { $0.offset + 1 } ?? first.line
    }
}
