import Drawing
import Operations
import Primitives

extension SettingsFile {
    /// Adds, replaces or removes a source in `node.yaml`.
    static func save(_ request: SourceRequest, in data: String) throws(SettingsError) {
        let path = data + "/" + name
        guard let before = text(atPath: path), let after = try text(before, after: request) else {
            throw SettingsError(path, "the file's layout keeps commands from changing “sources”; edit the file by hand")
        }
        try replace(in: data, with: after)
    }

    /// Writes the setting anew, with a line for each source. Comments on lines of their own stay. Nil if the result
    /// would say something else.
    static func text(_ text: String, after request: SourceRequest) throws(SettingsError) -> String? {
        let (key, before) = (Settings.Key.sources, try SettingsFile(yaml: text, path: name))
        var sources = before.nested[key.rawValue]?.value as? [String: Source] ?? [:]
        sources[request.name] = request.source
        guard sources.count <= Source.limit else {
            throw SettingsError(name, "there are \(Source.limit) sources; remove one first")
        }
        var lines = text.unicodeScalars.split(separator: "\n", omittingEmptySubsequences: false).map(String.init)
        if lines.last?.isEmpty == false { lines.append("") }
        let start = lines.firstIndex(where: key.isSet)
        let block =
            start.map { $0..<(lines[($0 + 1)...].firstIndex { $0.first?.isLetter == true } ?? lines.count) }
            ?? lines.count - 1..<lines.count
        let comments = lines[block].filter { [nil, "#"].contains($0.first { !$0.isWhitespace }) }
        let written =
            (sources.isEmpty ? [] : ["\(key.rawValue):"])
            + sources.sorted { $0.key < $1.key }.map { "  \($0): {\(parts(of: $1))}" }
        let end = lines[0].hasSuffix("\r") ? "\r" : ""
        lines.replaceSubrange(block, with: written.map { $0 + end } + comments)

        var expected = before.nested
        expected[key.rawValue] = sources.isEmpty ? nil : SettingValue(sources)
        let changed = lines.joined(separator: "\n")
        guard let after = try? SettingsFile(yaml: changed, path: name), after.nested == expected,
            after.values.filter({ $0.key != key }) == before.values.filter({ $0.key != key })
        else { return nil }
        return changed
    }

    private static func parts(of source: Source) -> String {
        func quoted(_ text: String) -> String { "'\(text.replacing("'", with: "''"))'" }
        func list(_ hosts: [String]) -> String { "[\(hosts.map(quoted).joined(separator: ", "))]" }
        let cache = source.cache.map {
            ByteCount(NumberFormat.size($0)) == $0 ? NumberFormat.size($0) : "\($0.bytes) B"
        }
        return [
            ("folder", source.folder.map(quoted)), ("url", source.url.map(quoted)), ("s3", source.s3.map(quoted)),
            ("endpoint", source.endpoint.map(quoted)), ("region", source.region.map(quoted)),
            ("keys", source.keys.map(quoted)), ("free", source.free?.description), ("cache", cache),
            ("index", source.index?.description), ("cookies", source.cookies?.rawValue),
            ("follow", source.follow.map(list)),
            ("query", source.query?.description), ("embed", source.embed.map(list)),
            ("lifetime", source.lifetime.map { "\($0)s" }),
        ]
        .compactMap { word, value in value.map { "\(word): \($0)" } }.joined(separator: ", ")
    }
}
