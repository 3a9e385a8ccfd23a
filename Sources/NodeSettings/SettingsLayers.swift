import Primitives

/// The sources of settings, in order of precedence.
struct SettingsLayers {
    let overrides: [String: String]
    let environment: [String: String]
    let file: SettingsFile?
    /// The settings that `node allowance` changes. Error messages about these settings mention the flags of
    /// `node allowance`, not those of `node run`.
    var changed: Set<Settings.Key> = []

    /// The text in the first layer that has the setting.
    func find(_ key: Settings.Key) -> SettingSource? {
        if let text = overrides[key.rawValue], !key.isInFileOnly {
            return SettingSource(
                key: key, texts: [text],
                place: key == Settings.Key.allowance && changed.contains(key) ? "--set" : key.flag)
        }
        if let text = environment[key.environmentVariable], !text.isEmpty, !key.isInFileOnly {
            let texts = key.isList ? text.split(separator: ",").map { SettingValueParser.trimmed(String($0)) } : [text]
            return SettingSource(key: key, texts: texts, place: key.environmentVariable)
        }
        guard let file, let texts = file.values[key] else { return nil }
        return SettingSource(key: key, texts: texts, place: file.name(of: key), isInFile: true)
    }

    func source(of key: Settings.Key) -> String? { find(key)?.place }
}

/// What somebody has written for a setting.
struct SettingSource {
    let key: Settings.Key
    /// One text, unless the setting is a list or has parts.
    let texts: [String]
    /// `"--share"`, `"NODE_SHARE"` or `"/data/node.yaml:12: share"`.
    let place: String
    var isInFile = false
    var parts: NestedSettingReader?
    var absolute: (_ path: String) -> String = { $0 }

    /// Names both meanings if the text is an amount such as 1.000GB.
    var ambiguity: String? {
        guard key.shape == .value("bytes") || key.shape == .value("bytes/period") else { return nil }
        return ByteCount.ambiguity(
            of: SettingValueParser.typed(texts.joined()).replacing(" per ", with: "/").prefix { $0 != "/" })
    }

    /// - Parameter item: an item of a list; nil for the whole text.
    func parse<Value>(_ item: String? = nil, with read: (String) -> Value?, or complaint: String) throws(SettingsError)
        -> Value
    {
        let (text, isFreeText) = (item ?? texts.joined(), key.shape == .text || key.isPath)
        if let value = read(isFreeText ? text.withoutOuterQuotes : SettingValueParser.typed(text)) { return value }
        let hidden = isFreeText ? SettingValueParser.hidden(in: text.withoutOuterQuotes) : nil
        let written = "“\(text.excerpt)”" + (hidden.map { ", with \($0.introduction), in it," } ?? "")
        throw SettingsError(place, "\(written) \(ambiguity ?? complaint)")
    }
}
