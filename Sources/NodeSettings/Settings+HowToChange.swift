extension Settings {
    /// The path of `node.yaml`. Settings in this file apply at every start. A flag of `node run` applies only until the
    /// node stops.
    public var file: String { "\(data)/\(SettingsFile.name)" }

    /// The settings from the command line as lines for `node.yaml`, such as `“share: 8GB” and “private: true”`.
    /// - Parameter overrides: settings from the command line, keyed by their names in `node.yaml`.
    public static func lines(saying overrides: [String: String]) -> String {
        let overrides = inFile(overrides)
        return Key.allCases.compactMap { key in overrides[key.rawValue].map { "“\(key.line($0))”" } }.inSentence
    }

    /// The settings from the command line that are not saved in the data directory's `node.yaml`; empty if that file is
    /// missing.
    public static func unsaved(_ overrides: [String: String], in data: String) -> [String: String] {
        guard let file = try? SettingsFile(directory: data) else { return [:] }
        return inFile(overrides).filter { name, value in
            guard let key = Key(rawValue: name) else { return false }
            let said = try? SettingsFile(yaml: key.line(value), path: SettingsFile.name)
            return said?.values != file.values.filter { $0.key == key }
        }
    }

    /// The source that determines a setting at the next start.
    private enum Source {
        case flag, environment, file
    }

    /// Chooses where the operator should change a setting. If the node is joining a network, the answer is always a
    /// flag, because joining saves the flags in `node.yaml`. Otherwise, the answer is the flag or variable that the
    /// node was started with, if any, since flags and variables override the file. If a flag has the same value as
    /// `node.yaml`, the advice ignores the flag: the operator can omit it at the next start.
    private func source(of key: Key, joinsAtStart: Bool) -> Source {
        if joinsAtStart || Self.unsaved(launchOptions.overrides, in: data)[key.rawValue] != nil { return .flag }
        return launchOptions.environment[key.environmentVariable, default: ""].isEmpty ? .file : .environment
    }

    /// Says where the operator can change a setting: with a flag, with a variable or in the file. The text continues a
    /// sentence such as "set this node's public URL".
    public func whereToSet(_ key: Key, joinsAtStart: Bool = false) -> String {
        switch source(of: key, joinsAtStart: joinsAtStart) {
        case .flag: "with \(key.flag)"
        case .environment: "with \(key.environmentVariable)"
        case .file: "in \(file), as in “\(key.line(key.example))”"
        }
    }

    /// How to change a setting, as the end of a sentence.
    public func change(of key: Key, to value: String, joinsAtStart: Bool = false) -> String {
        switch source(of: key, joinsAtStart: joinsAtStart) {
        case .flag: "start the node with \(key.flag) \(value)"
        case .environment: "start the node with \(key.environmentVariable)=\(value)"
        case .file: "write “\(key.line(value))” into \(file), and start the node again"
        }
    }

    /// What to do if all addresses are private, as the end of a sentence.
    public func adviceOnPrivateAddresses(otherwise key: Key, _ what: String) -> String {
        "for a network at home, write “\(Key.isPrivate.line("true"))” into \(file), then start the node; otherwise set "
            + "\(what) there, as in “\(key.line(key.example))”"
    }
}

extension [String] {
    /// `"a, b and c"`.
    public var inSentence: String {
        count > 1 ? dropLast().joined(separator: ", ") + " and " + self[count - 1] : joined()
    }
}
