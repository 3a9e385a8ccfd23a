/// Changes single settings in a `node.yaml` and leaves everything else as it is, including comments and order.
public struct SettingsEdit {
    /// The whole file, with the changes.
    public let text: String
    /// The resulting settings. Unchanged ones may have values from the command line or the environment.
    public let settings: Settings
    private let before: String

    /// - Parameter launchOptions: the settings that the node was started with, from the command line and the
    ///   environment.
    /// - Throws: a sentence about a value that is invalid, or that cannot be changed in this file.
    public init(_ wishes: [Settings.Key: String], in data: String, _ launchOptions: Settings.LaunchOptions)
        throws(SettingsError)
    {
        let path = data + "/" + SettingsFile.name
        let names = Dictionary(uniqueKeysWithValues: wishes.map { ($0.key.rawValue, $0.value) })
        // If the file cannot be read, this line throws an error that gives the reason.
        _ = try SettingsFile(directory: data)
        guard let before = SettingsFile.text(atPath: path),
            let text = SettingsFile.text(before, saying: names, isAlone: false)
        else {
            let settings = wishes.keys.map { "“\($0.rawValue)”" }.sorted().joined(separator: " and ")
            throw SettingsError(
                path, "the file's layout keeps commands from changing \(settings); edit the file by hand")
        }
        var layers = SettingsLayers(
            overrides: launchOptions.overrides.merging(names) { _, wish in wish },
            environment: launchOptions.environment,
            file: try SettingsFile(yaml: text, path: path))
        layers.changed = Set(wishes.keys)
        settings = try Settings(layers, data: data)
        (self.text, self.before) = (text, before)
    }

    /// Returns false, without a change, if somebody has edited the file since it was read.
    public func write() throws(SettingsError) -> Bool {
        try SettingsFile.replace(before, in: settings.data, with: text)
    }
}

extension Settings.LaunchOptions {
    /// Tells the operator how to keep a new value after a restart. Nil if the node was started without a flag or
    /// variable for this setting.
    public func advice(on key: Settings.Key) -> String? {
        let start: String
        if let value = overrides[key.rawValue] {
            start = "with `\(key.flag) \(value)`"
        } else if let value = environment[key.environmentVariable], !value.isEmpty {
            start = "with `\(key.environmentVariable)=\(value)` in its environment"
        } else {
            return nil
        }
        let what = if case .byCommand(_, _, _, let noun?, _, _) = key.change { noun } else { key.rawValue }
        return "The new \(what) applies until the node is started \(start) again; to keep it, remove that from the "
            + "command or service that starts the node."
    }

    /// Leaves out each flag whose value equals that of the same setting in `node.yaml`. When a node joins a network, it
    /// saves its flags in the file. These flags must not override later changes to the file.
    public func without(_ file: SettingsFile?) -> Self {
        var rest = self
        for key in Settings.Key.allCases where key.hasCommand && file?.text(of: key) == overrides[key.rawValue] {
            rest.overrides[key.rawValue] = nil
        }
        return rest
    }

    /// Removes the flags and variables for these settings, since a command has set newer values.
    public mutating func forget(_ keys: some Sequence<Settings.Key>) {
        for key in keys {
            overrides[key.rawValue] = nil
            environment[key.environmentVariable] = nil
        }
    }
}
