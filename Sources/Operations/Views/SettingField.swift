/// A setting that can change while the node runs, as a form shows it.
public struct SettingField: Sendable {
    /// In the order of the page.
    public enum Group: CaseIterable, Sendable { case allowance, readers, provider, limits, notifications }

    public enum Input: Sendable {
        case value
        /// It may be empty.
        case text
        /// Its values are `yes` and `no`.
        case toggle
        case choice([(value: String, text: String)])
    }

    /// The value of a text that is empty.
    public static let noText = "none"

    /// In `node.yaml`.
    public let key: String
    public let label: String
    public let hint: String
    public let value: String
    public let input: Input
    public let group: Group

    public init(key: String, label: String, hint: String, value: String, input: Input = .value, in group: Group) {
        (self.key, self.label, self.hint) = (key, label, hint)
        (self.value, self.input, self.group) = (value, input, group)
    }
}
