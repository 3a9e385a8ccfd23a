import Catalogue
public import Operations
import Primitives

extension SettingsFile {
    /// A list without nodes is removed. See `text(_:setting:to:lines:)`.
    public static func text(_ text: String, after change: ListChange) throws(SettingsError) -> String? {
        var lists =
            try SettingsFile(yaml: text, path: name).nested[Settings.Key.lists.rawValue]?.value as? [String: [NodeID]]
            ?? [:]
        var nodes = (lists[change.name] ?? []).filter { !change.removed.contains($0) }
        for node in change.added where !nodes.contains(node) { nodes.append(node) }
        lists[change.name] = nodes.isEmpty ? nil : nodes
        guard nodes.count <= PermittedHolders.namedLimit, lists.count <= NestedSettingReader.listsLimit else {
            throw SettingsError(
                name,
                "there can be \(NestedSettingReader.listsLimit) lists, each of up to \(PermittedHolders.namedLimit) nodes; remove some first"
            )
        }
        return try self.text(
            text, setting: Settings.Key.lists, to: lists.isEmpty ? nil : SettingValue(lists),
            lines: lists.sorted { $0.key < $1.key }.map {
                "\(quoted($0)): [\($1.map(\.description).joined(separator: ", "))]"
            })
    }
}
