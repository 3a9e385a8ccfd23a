import Drawing
public import Operations
import Primitives

extension SettingsFile {
    /// Adds, replaces or removes a source in `node.yaml`.
    public static func save(_ request: SourceRequest, in data: String) throws(SettingsError) {
        try edit(Settings.Key.sources, in: data) { text throws(SettingsError) in try self.text(text, after: request) }
    }

    /// See `text(_:setting:to:lines:)`.
    public static func text(_ text: String, after request: SourceRequest) throws(SettingsError) -> String? {
        var sources =
            try SettingsFile(yaml: text, path: name).nested[Settings.Key.sources.rawValue]?.value as? [String: Source]
            ?? [:]
        sources[request.name] = request.source
        guard sources.count <= Source.limit else {
            throw SettingsError(name, "there are \(Source.limit) sources; remove one first")
        }
        return try self.text(
            text, setting: Settings.Key.sources, to: sources.isEmpty ? nil : SettingValue(sources),
            lines: sources.sorted { $0.key < $1.key }.map { "\($0): {\(parts(of: $1))}" })
    }

    private static func parts(of source: Source) -> String {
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
            ("lifetime", source.lifetime.map { "\($0)s" }), ("live", source.live?.description),
            ("outside-check", source.outsideCheck?.description),
        ]
        .compactMap { word, value in value.map { "\(word): \($0)" } }.joined(separator: ", ")
    }
}
