import Drawing
import Edge
import Library
import Operations
import Primitives

// The owner's page for the settings that can change while the node runs.
extension Visit {
    /// - Parameter notes: the node's advice after a change.
    func settingsPage(notes: [String] = []) async throws -> WebResponse {
        let fields = try site.node.operations.limits.fields.map { setting -> Markup in
            // A value with a clause describes a default, and cannot be typed.
            let value = setting.value.contains(", ") ? "" : setting.value
            let input = field(
                setting.label, setting.key, value: value, hint: setting.hint, #"placeholder="\#(setting.value)""#)
            return "\(markup: input)\(markup: .hidden("was-" + setting.key, value))"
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
                    <h2>Notifications</h2>
                    <p>The node reports its problems to the address that <code>notify</code> in <code>node.yaml</code> names.</p>
                    \(markup: postForm(to: "/-/settings/notify", "", button: "Send a test"))
                    """, notice: notes.isEmpty ? nil : Notice.saved.markup))
    }

    func sendTestNotification() async throws -> WebResponse {
        try await site.node.operations.sendTestNotification()
        return .redirect(to: "/-/settings", .notified)
    }

    func changeSettings() async throws -> WebResponse {
        let limits = try site.node.operations.limits
        if let emptied = limits.fields.first(where: { form[$0.key].trimmed.isEmpty && !form["was-" + $0.key].isEmpty })
        {
            throw AdminError(.unusable, "Enter a value.", field: emptied.key)
        }
        // Shown values are rounded, or follow from others, so only changed ones are saved.
        let values = try limits.fields.map { ($0.key, try form.line($0.key, limit: 100)) }.filter {
            !$1.isEmpty && $1 != form["was-" + $0]
        }
        let notes: [String]
        do {
            notes = values.isEmpty ? [] : try await limits.change(Dictionary(uniqueKeysWithValues: values))
        } catch let error as AdminError {
            // The sentence begins with the flag of the command that does the same.
            let flag = error.sentence.prefixMatch(of: #/--([a-z-]+): /#)
            let cause =
                values.first { key, _ in key.lowercased() == flag?.1.filter { $0 != "-" } }
                ?? values.first { error.sentence.contains($0.1) }
            let sentence = error.sentence.dropFirst(flag?.0.count ?? 0).replacing(#/\swith --[a-z-]+/#, with: "")
            throw AdminError(
                error.kind, sentence.prefix(1).uppercased() + sentence.dropFirst(), field: (cause ?? values[0]).0)
        }
        site.node.forgetSnapshot()
        return notes.isEmpty ? .redirect(to: "/-/settings", .saved) : try await settingsPage(notes: notes)
    }
}
