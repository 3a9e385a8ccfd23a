import Foundation
import Primitives
import Yams

/// A `node.yaml` that was checked: it has only known keys, each with a value of the right shape. The line of each key
/// is kept for error messages. Values stay text here: YAML would read the country `NO` as false, and the name `1e3` as
/// a number.
public struct SettingsFile {
    public let path: String
    /// The text of each value, or of each item of a list.
    public private(set) var values: [Settings.Key: [String]] = [:]
    private var lines: [Settings.Key: Int] = [:]
    /// The values of the settings with several parts.
    private(set) var nested: [String: SettingValue] = [:]

    /// The size limit of the file in bytes. Settings never need more.
    static let sizeLimit = 256 << 10
    static let name = "node.yaml"

    /// Nil if the data directory has no such file.
    public init?(directory: String) throws(SettingsError) {
        let path = directory + "/" + Self.name
        guard FileManager.default.fileExists(atPath: path) else { return nil }
        let bytes: Data
        do {
            let handle = try FileHandle(forReadingFrom: URL(filePath: path))
            defer { try? handle.close() }
            bytes = try handle.read(upToCount: Self.sizeLimit + 1) ?? Data()
        } catch {
            throw SettingsError(path, "the file cannot be read; check its owner and permissions")
        }
        guard bytes.count <= Self.sizeLimit else {
            throw SettingsError(
                path, "the file is larger than \(Self.sizeLimit >> 10) KiB; it should hold settings only")
        }
        let text: String
        do throws(UnknownEncoding) {
            text = try TextFileReader.read(bytes)
        } catch {
            throw SettingsError("\(path):\(error.line)", "the file is not text in UTF-8; save it as such")
        }
        try self.init(yaml: text, path: path)
    }

    public init(yaml: String, path: String) throws(SettingsError) {
        self.path = path
        let yaml = TextFileReader.yaml(yaml)
        guard let root = try Self.compose(yaml, path: path) else { return }
        if root.null != nil { return }
        guard case .mapping(let mapping) = root else {
            throw SettingsError("\(path):\(root.line)", "write one setting per line, such as “name: kitchen”")
        }
        for (keyNode, valueNode) in mapping {
            let place = "\(path):\(keyNode.line)"
            guard let word = keyNode.scalar?.string, let key = Settings.Key(rawValue: word.asciiFolded) else {
                throw SettingsError(place, Self.unknown(keyNode.scalar?.string))
            }
            guard values[key] == nil else {
                throw SettingsError(place, "“\(word)” is here twice; keep one of them")
            }
            if key.isInFileOnly {
                guard valueNode.null == nil else {
                    throw SettingsError(
                        "\(place): \(word)", "a value is missing; write for example “\(key.line(key.example))”")
                }
                let parts = NestedSettingReader(key: key, node: valueNode, line: keyNode.line, path: path)
                nested[key.rawValue] = try key.read(SettingSource(key: key, texts: [], place: place, parts: parts))
                if key == Settings.Key.tlsParts { try readCertificate(valueNode, place) }
                (values[key], lines[key]) = ([], keyNode.line)
                continue
            }
            (values[key], lines[key]) = (try Self.content(of: valueNode, key, place), keyNode.line)
        }
    }

    /// Reads the keys that are nested under `tls`. Each is stored as the equivalent top-level setting, such as
    /// `tlsKey`.
    private mutating func readCertificate(_ node: Yams.Node, _ place: String) throws(SettingsError) {
        for (word, value) in node.mapping.map(Array.init) ?? [] {
            let parts: [String: Settings.Key] = [
                "certificate": Settings.Key.tlsCertificate, "key": Settings.Key.tlsKey,
                "authority": Settings.Key.tlsAuthority,
            ]
            guard let key = word.scalar.flatMap({ parts[$0.string.asciiFolded] }) else { continue }
            guard values[key] == nil else {
                throw SettingsError(place, "“\(key.rawValue)” is here twice; keep one of them")
            }
            (values[key], lines[key]) = (try Self.content(of: value, key, place), value.line)
        }
    }

    /// The text of a value; nil for a list, and if there is no value.
    public func text(of key: Settings.Key) -> String? { key.isList ? nil : values[key]?.first }

    /// Says where a key is in the file, such as `"/data/node.yaml:12: share"`.
    func name(of key: Settings.Key) -> String {
        lines[key].map { "\(path):\($0): \(key.rawValue)" } ?? "\(path): \(key.rawValue)"
    }

    private static func content(
        of node: Yams.Node, _ key: Settings.Key, _ place: String
    ) throws(SettingsError) -> [String] {
        let place = "\(place): \(key.rawValue)"
        switch node {
        case .scalar(let scalar) where scalar.string.isEmpty || node.null != nil:
            throw SettingsError(place, "a value is missing; write for example “\(key.line(key.example))”")
        case .scalar(let scalar):
            return [scalar.string]
        case .sequence(let items) where key.isList || key == Settings.Key.interface:
            let texts = items.compactMap(\.scalar?.string)
            guard texts.count == items.count else {
                throw SettingsError(
                    place, "every item of the list must be a single value; write “\(key.line(key.example))”")
            }
            return key.isList ? texts : [texts.joined(separator: ",")]
        case .sequence, .mapping, .alias:
            throw SettingsError(place, "this takes one value; write for example “\(key.line(key.example))”")
        }
    }

    private static func compose(_ yaml: String, path: String) throws(SettingsError) -> Yams.Node? {
        if let (character, line) = TextFileReader.unusable(in: yaml) {
            throw SettingsError("\(path):\(line)", "\(character.introduction), is not allowed in settings; remove it")
        }
        do {
            return try Yams.compose(yaml: yaml)
        } catch YamlError.scanner(_, let problem, let mark, _), YamlError.parser(_, let problem, let mark, _),
            YamlError.composer(_, let problem, let mark, _)
        {
            let problem = problem + suspect(before: mark.line, in: yaml)
            throw SettingsError(
                "\(path):\(mark.line)", "this is not YAML (\(problem)); write “key: value”, one per line")
        } catch YamlError.duplicatedKeysInMapping(let duplicates, let context) {
            let word = duplicates.first ?? ""
            let line = lineOfSecond(word, in: yaml) ?? context.mark.line
            throw SettingsError(
                "\(path):\(line)", "“\(word.excerpt)” is here twice; keep one of them")
        } catch {
            throw SettingsError(path, "this is not YAML; write “key: value”, one per line")
        }
    }

    /// Names an invisible character that may have caused an error. Yams sometimes reports the error one line too late.
    private static func suspect(before end: Int, in yaml: String) -> String {
        let lines = yaml.split(omittingEmptySubsequences: false, whereSeparator: \.isNewline).enumerated()
        for (index, line) in lines.prefix(end).suffix(2).reversed() {
            guard let character = line.invisibleCharacter else { continue }
            return "; there is \(character == "\t" ? "a tab" : character.introduction), in line \(index + 1)"
        }
        return ""
    }

    /// The line where a key is set for the second time. Yams names the duplicate key, but gives only the position where
    /// the mapping begins.
    private static func lineOfSecond(_ key: String, in yaml: String) -> Int? {
        yaml.split(omittingEmptySubsequences: false, whereSeparator: \.isNewline).enumerated()
            .filter { $0.element.hasPrefix(key + ":") }.dropFirst().first.map { $0.offset + 1 }
    }

    private static func unknown(_ word: String?) -> String {
        guard let word else { return "a key is one word; see the comments that “\(program) init” writes" }
        let written = "there is no setting “\(word.excerpt)”"
        if let nearest = SpellingSuggestion.word(to: word, of: Settings.Key.allCases.map(\.rawValue)) {
            return "\(written); did you mean “\(nearest)”?"
        }
        return "\(written); there are \(Settings.Key.allCases.map(\.rawValue).joined(separator: ", "))"
    }
}

extension Settings {
    /// The settings from the command line, as they are written into `node.yaml`. A relative path becomes absolute,
    /// because paths in `node.yaml` are relative to the data directory, not to the working directory.
    static func inFile(_ overrides: [String: String]) -> [String: String] {
        var overrides = overrides
        for key in Key.allCases.filter(\.isPath).map(\.rawValue) {
            guard let path = overrides[key]?.withoutOuterQuotes, !path.isEmpty, path.lowercased() != "auto" else {
                continue
            }
            overrides[key] = SettingValueParser.absolute(
                path, in: FileManager.default.currentDirectoryPath, home: ProcessInfo.processInfo.environment["HOME"])
        }
        return overrides
    }
}
