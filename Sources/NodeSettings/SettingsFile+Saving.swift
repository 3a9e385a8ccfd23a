import Foundation
import Storage

extension Settings {
    /// Writes settings from the command line into the `node.yaml` of a data directory. Comments, order and other
    /// settings stay as they are.
    /// - Returns: whether the settings were saved. They are not saved if the file cannot be written, or if the value to
    ///   replace spans several lines.
    public static func save(_ overrides: [String: String], in data: String) -> Bool {
        let (manager, path) = (FileManager.default, data + "/" + SettingsFile.name)
        guard !manager.fileExists(atPath: path) || manager.isWritableFile(atPath: path) else { return false }
        // One new line would make a file that has lost its allowance look complete.
        guard let text = SettingsFile.text(atPath: path),
            overrides[Key.allowance.rawValue] != nil || !hasEmptyFile(in: data),
            let changed = SettingsFile.text(text, saying: inFile(overrides))
        else { return false }
        return changed == text || (try? SettingsFile.replace(text, in: data, with: changed)) == true
    }
}

extension SettingsFile {
    /// Replaces the file as a whole, so that a full disk cannot leave half of it, and keeps it from other users. If its
    /// path is a symbolic link, the file that the link leads to is replaced.
    /// - Returns: false, without a change, if the file no longer has the text `old`, because somebody has edited it.
    static func replace(_ old: String, in data: String, with new: String) throws(SettingsError) -> Bool {
        let path = URL(filePath: data + "/" + name).resolvingSymlinksInPath().path(percentEncoded: false)
        let draft = "\(path).\(getpid())"
        defer { unlink(draft) }
        do throws(StorageError) {
            // The wait for the disk comes before the comparison, so that hardly any time is left for an edit after it.
            try DataDirectory(named: data).write(configuration: new, asDraft: draft)
            guard text(atPath: path) == old else { return false }
            guard rename(draft, path) == 0 else { throw StorageError(code: errno, path: path) }
            return true
        } catch .noPermission {
            throw SettingsError(path, "the file cannot be written; check its owner and permissions")
        } catch .system(_, EBUSY) {
            throw SettingsError(path, "the file cannot be replaced, since it is mounted by itself; edit it by hand")
        } catch {
            throw SettingsError(sentence: "\(error.at(path))")
        }
    }

    /// Whether a file has a place for notifications, or a URL with a user or a query.
    public static func mayHaveSecrets(atPath path: String) -> Bool {
        text(atPath: path)?.contains(#/(?m)^[^#\n]*(?:\bnotify(?:Address)?["']?\s*:|://\S*[@?])/#) == true
    }

    /// Returns the text of the file. A missing file counts as empty. Nil if reading or decoding as UTF-8 fails.
    public static func text(atPath path: String) -> String? {
        guard FileManager.default.fileExists(atPath: path) else { return "" }
        return FileManager.default.contents(atPath: path).flatMap { String(validating: $0, as: UTF8.self) }
    }

    /// The text of a file with new values for some keys. As a check, the new text is parsed again. Returns nil unless
    /// it differs from the old text in exactly these values.
    /// - Parameter isAlone: whether a node must be able to start with this file alone, without the present flags and
    ///   variables.
    public static func text(_ text: String, saying overrides: [String: String], isAlone: Bool = true) -> String? {
        var lines = text.unicodeScalars.split(separator: "\n", omittingEmptySubsequences: false).map(String.init)
        var expected = values(in: text)
        for key in Settings.Key.allCases {
            guard let value = overrides[key.rawValue] else { continue }
            let line = key.line(value)
            put(line, for: key, into: &lines)
            guard let said = values(in: line) else { return nil }
            expected?.merge(said) { _, new in new }
        }
        let changed = lines.joined(separator: "\n")
        guard let before = try? SettingsFile(yaml: text, path: name),
            let after = try? SettingsFile(yaml: changed, path: name), after.values == expected,
            after.nested == before.nested, !isAlone || isComplete(after)
        else { return nil }
        return changed
    }

    private static func isComplete(_ file: SettingsFile) -> Bool {
        (try? Settings(SettingsLayers(overrides: [:], environment: [:], file: file), data: "/")) != nil
    }

    /// Replaces the line that sets the key. If there is none, inserts the new line after the last commented-out line
    /// for the key, or else at the end.
    private static func put(_ line: String, for key: Settings.Key, into lines: inout [String]) {
        if let index = lines.firstIndex(where: key.isSet) {
            lines[index] = line + remark(behind: lines[index])
        } else if let index = lines.lastIndex(where: { line in
            line.hasPrefix("#") && key.isSet(in: line.dropFirst().drop { $0 == " " })
        }) {
            lines.insert(line + end(of: lines[index]), at: index + 1)
            if index + 2 == lines.count { lines.append("") }
        } else {
            let end = lines.first.map(end(of:)) ?? ""
            if lines.last?.isEmpty == false { lines.append("") }
            lines.insert(line + end, at: lines.count - 1)
        }
    }

    /// The comment at the end of a line, with the space before it. A `#` begins a comment if cutting the line off at
    /// the `#` does not change the setting's value.
    private static func remark(behind line: String) -> String {
        let all = values(in: line)
        for index in line.indices where line[index] == "#" {
            let value = line[..<index]
            guard value.last?.isWhitespace == true, values(in: String(value)) == all else { continue }
            return String(line[(value.lastIndex { !$0.isWhitespace }.map(line.index(after:)) ?? index)...])
        }
        return end(of: line)
    }

    /// The carriage return at the end of a line; empty unless the file was saved on Windows.
    private static func end(of line: String) -> String { line.hasSuffix("\r") ? "\r" : "" }

    private static func values(in text: String) -> [Settings.Key: [String]]? {
        (try? SettingsFile(yaml: text, path: name))?.values
    }
}
