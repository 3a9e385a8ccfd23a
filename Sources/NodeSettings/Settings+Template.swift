import Primitives

extension Settings {
    /// The `node.yaml` for a new data directory. It explains every key. Settings from the command line are written with
    /// their values. All other settings are commented out.
    ///
    /// - Throws: if one of the overrides is invalid.
    public static func file(overrides: [String: String]) throws(SettingsError) -> String {
        let overrides = inFile(overrides)
        let layers = SettingsLayers(overrides: overrides, environment: [:], file: nil)
        _ = try Settings(layers, data: "/")
        let head = """
            # The settings of this Potluck node. A flag of “\(program) run” (such as --name) or an environment
            # variable (such as NODE_NAME) takes precedence over this file. To change a setting,
            # remove the “#” in front of it and start the node again.
            """
        // `tls` is left out, since it is only another way to write three of the other settings.
        let sections = Key.allCases.filter { $0 != Key.tlsParts }.map { key in
            let names = key.isInFileOnly ? [] : ["(\(key.flag), \(key.environmentVariable))"]
            let comment = (wrapped(key.explanation, width: 100) + names).map { "# \($0)" }.joined(separator: "\n")
            let line = overrides[key.rawValue].map { key.line($0) } ?? "#" + key.line(key.example)
            return comment + "\n" + line
        }
        return ([head] + sections).joined(separator: "\n\n") + "\n"
    }

    /// What variables have set, by the keys of `node.yaml`. `notify` is left out: a variable keeps its password out of that file.
    public var fromVariables: [String: String] {
        Key.allCases.filter { !$0.isInFileOnly && ![Key.notify, Key.notifyAddress].contains($0) }.reduce(into: [:]) {
            values, key in
            if let text = launchOptions.environment[key.environmentVariable], !text.isEmpty {
                values[key.rawValue] = text
            }
        }
    }

    static func wrapped(_ text: String, width: Int) -> [String] {
        text.split(separator: " ").reduce(into: [""]) { lines, word in
            let last = lines[lines.count - 1]
            if last.isEmpty {
                lines[lines.count - 1] = String(word)
            } else if last.count + 1 + word.count <= width {
                lines[lines.count - 1] = last + " " + word
            } else {
                lines.append(String(word))
            }
        }
    }
}
