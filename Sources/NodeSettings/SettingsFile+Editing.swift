// Changes a setting that has named parts.
extension SettingsFile {
    /// - Parameter change: gets the file's text, and returns nil if it cannot change the setting there.
    public static func edit(_ key: Settings.Key, in data: String, _ change: (String) throws(SettingsError) -> String?)
        throws(SettingsError)
    {
        let path = data + "/" + name
        while true {
            guard let before = text(atPath: path), let after = try change(before) else {
                throw SettingsError(
                    path, "the file's layout keeps commands from changing “\(key.rawValue)”; edit the file by hand")
            }
            if try replace(before, in: data, with: after) { return }
        }
    }

    /// Writes the setting anew, with a line for each part. Comments on lines of their own stay. Nil if the result
    /// would say something else.
    static func text(_ text: String, setting key: Settings.Key, to value: SettingValue?, lines entries: [String])
        throws(SettingsError) -> String?
    {
        let before = try SettingsFile(yaml: text, path: name)
        var lines = text.unicodeScalars.split(separator: "\n", omittingEmptySubsequences: false).map(String.init)
        if lines.last?.isEmpty == false { lines.append("") }
        let start = lines.firstIndex(where: key.isSet)
        let block =
            start.map { $0..<(lines[($0 + 1)...].firstIndex { $0.first?.isLetter == true } ?? lines.count) }
            ?? lines.count - 1..<lines.count
        let comments = lines[block].filter { [nil, "#"].contains($0.first { !$0.isWhitespace }) }
        let written = (value == nil ? [] : ["\(key.rawValue):"]) + entries.map { "  " + $0 }
        let end = lines[0].hasSuffix("\r") ? "\r" : ""
        lines.replaceSubrange(block, with: written.map { $0 + end } + comments)

        var expected = before.nested
        expected[key.rawValue] = value
        let changed = lines.joined(separator: "\n")
        guard let after = try? SettingsFile(yaml: changed, path: name), after.nested == expected,
            after.values.filter({ $0.key != key }) == before.values.filter({ $0.key != key })
        else { return nil }
        return changed
    }

    static func quoted(_ text: String) -> String { "'\(text.replacing("'", with: "''"))'" }
}
