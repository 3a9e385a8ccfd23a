import Drawing
import Edge
import Operations
import Primitives

// The owner's page for the settings that can change while the node runs.
extension Visit {
    /// - Parameter notes: the node's advice after a change.
    func settingsPage(notes: [String] = []) async throws -> WebResponse {
        let fields = try site.node.operations.limits.fields.map { field in
            Markup.field(
                "\(field.label): \(field.value.replacing(" ", with: "\u{A0}"))", field.key, hint: field.hint,
                #"placeholder="unchanged""#)
        }
        return respond(
            .ok,
            Page(
                title: "Settings",
                lead:
                    "Changes apply at once, and are saved in <code>node.yaml</code>. Bytes that were sent still count.",
                content: """
                    \(each: notes.map { #"<p class="problem">\#($0)</p>"# })
                    \(markup: postForm(to: "/-/settings", "\(each: fields)", button: "Save"))
                    """, notice: notes.isEmpty ? nil : Notice.saved.markup))
    }

    func changeSettings() async throws -> WebResponse {
        let limits = try site.node.operations.limits
        let values = try limits.fields.map { ($0.key, try form.line($0.key, limit: 100)) }.filter { !$1.isEmpty }
        let notes = values.isEmpty ? [] : try await limits.change(Dictionary(uniqueKeysWithValues: values))
        site.node.forgetSnapshot()
        return notes.isEmpty ? .redirect(to: "/-/settings", .saved) : try await settingsPage(notes: notes)
    }
}
