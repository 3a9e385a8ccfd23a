import Foundation

extension Settings {
    /// A full disk or a crash can leave `node.yaml` empty. The default allowance may be more than the owner has.
    /// - Throws: if that has happened at an existing node whose allowance comes from nowhere else.
    public func refuseEmptyFile() throws(SettingsError) {
        let (path, key) = (data + "/" + SettingsFile.name, Key.allowance)
        guard launchOptions.overrides[key.rawValue] == nil,
            launchOptions.environment[key.environmentVariable]?.isEmpty ?? true, Self.hasEmptyFile(in: data)
        else { return }
        throw SettingsError(
            path,
            "the file is empty, so this node does not know its allowance; restore the file, or write your settings into "
                + "it, such as “allowance: 10GB/month”")
    }

    static func hasEmptyFile(in data: String) -> Bool {
        FileManager.default.fileExists(atPath: data + "/identity.key")
            && FileManager.default.contents(atPath: data + "/" + SettingsFile.name)?.allSatisfy {
                $0 <= UInt8(ascii: " ")
            } == true
    }
}
