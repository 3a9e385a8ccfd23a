/// Values that commands have set, but could not write to `node.yaml`. They stay in force when the file is read again.
/// Otherwise a lowered share would go up again without a warning.
public struct UnsavedSettings: Sendable {
    private var entries: [Settings.Key: (value: String, inFile: String?)] = [:]

    public init() {}

    public var isEmpty: Bool { entries.isEmpty }

    /// - Parameter file: the present `node.yaml`, which lacks these values.
    public mutating func add(_ values: [Settings.Key: String], missingFrom file: SettingsFile?) {
        for (key, value) in values { entries[key] = (value, file?.text(of: key)) }
    }

    /// The unsaved values. A value is left out if the operator has since edited the same setting in the file.
    public func values(beside file: SettingsFile?) -> [Settings.Key: String] {
        entries.filter { file?.text(of: $0.key) == $0.value.inFile }.mapValues(\.value)
    }
}
