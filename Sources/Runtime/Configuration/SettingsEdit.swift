import Foundation

/// Changes single settings in a `node.yaml` and leaves everything else as it is, including comments and order.
struct SettingsEdit {
    /// The whole file, with the changes.
    let text: String
    /// The resulting settings. Unchanged ones may have values from the command line or the environment.
    let settings: Settings

    /// The settings that a command can change while a node runs.
    static let keys: [Settings.Key] = [.allowance, .share, .keep, .daily, .rate]

    /// - Parameter launchOptions: the settings that the node was started with, from the command line and the
    ///   environment.
    /// - Throws: a sentence about a value that is invalid, or that cannot be changed in this file.
    init(_ wishes: [Settings.Key: String], in data: String, _ launchOptions: Settings.LaunchOptions)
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
        self.text = text
    }

    /// Replaces the file as a whole and keeps its permissions. If its path is a symbolic link, the file that the link
    /// leads to is replaced.
    func write() throws(SettingsError) {
        let url = URL(filePath: settings.data + "/" + SettingsFile.name).resolvingSymlinksInPath()
        let path = url.path(percentEncoded: false)
        let mode = (try? FileManager.default.attributesOfItem(atPath: path))?[.posixPermissions] ?? 0o644
        do {
            try Data(text.utf8).write(to: url, options: .atomic)
            try FileManager.default.setAttributes([.posixPermissions: mode], ofItemAtPath: path)
        } catch {
            throw SettingsError(path, "the file cannot be written; check its owner and permissions")
        }
    }
}

extension Settings.LaunchOptions {
    /// Tells the operator how to keep a new value after a restart. Nil if the node was started without a flag or
    /// variable for this setting.
    func advice(on key: Settings.Key) -> String? {
        let names: [Settings.Key: String] = [.keep: "amount to keep", .daily: "daily limit", .rate: "speed limit"]
        let start: String
        if let value = overrides[key.rawValue] {
            start = "with `\(key.flag) \(value)`"
        } else if let value = environment[key.environmentVariable], !value.isEmpty {
            start = "with `\(key.environmentVariable)=\(value)` in its environment"
        } else {
            return nil
        }
        let what = names[key] ?? key.rawValue
        return "The new \(what) applies until the node is started \(start) again; to keep it, remove that from the "
            + "command or service that starts the node."
    }

    /// Leaves out each flag whose value equals that of the same setting in `node.yaml`. When a node joins a network, it
    /// saves its flags in the file. These flags must not override later changes to the file.
    func without(_ file: SettingsFile?) -> Self {
        var rest = self
        for key in SettingsEdit.keys where file?.text(of: key) == overrides[key.rawValue] {
            rest.overrides[key.rawValue] = nil
        }
        return rest
    }

    /// Removes the flags and variables for these settings, since a command has set newer values.
    mutating func forget(_ keys: some Sequence<Settings.Key>) {
        for key in keys {
            overrides[key.rawValue] = nil
            environment[key.environmentVariable] = nil
        }
    }
}
