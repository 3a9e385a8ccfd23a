import Drawing
import Edge
import Library
import Operations
import Primitives

// The owner's page for the settings that can change while the node runs.
extension Visit {
    static let settingsPath = "/-/settings"

    func settingsPage(after change: LimitChange? = nil) async throws -> WebResponse {
        // The page's other forms send none of these fields.
        var own = self
        if request.head.pathText != Self.settingsPath { own.refusal = nil }
        let all = try site.node.operations.limits.fields
        let groups = SettingField.Group.allCases.compactMap { group in
            own.markup(of: group, all.filter { $0.group == group })
        }
        let question: Markup = refusal?.error.field == "anyway" ? .checkbox("Save anyway", "anyway", isOn: false) : ""
        let elsewhere = Markup.section(
            "More", nil,
            """
            <p><a href="/-/tokens">Tokens</a> let build jobs publish.</p>
            <p class="take">Addresses, ports, sources and the recovery key can be changed or read only on the server, so that a stolen \
            password does not open the machine.</p>
            """)
        return respond(
            .ok,
            Page(
                title: "Settings", lead: "Changes apply at once, and are saved in <code>node.yaml</code>.",
                content: """
                    \(each: (change?.notes ?? []).map { #"<p class="problem">\#($0)</p>"# })
                    \(markup: postForm(to: Self.settingsPath, "\(each: groups)\(markup: question)", button: "Save"))
                    \(markup: try notificationsSection())\(markup: elsewhere)
                    """, notice: change?.isSaved == true ? Notice.saved.markup : nil))
    }

    private func markup(of group: SettingField.Group, _ settings: [SettingField]) -> Markup? {
        let (fields, isOpen): (Markup, Bool) = (
            "\(each: settings.map(input))",
            refusal?.error.kind == .conflict || settings.contains { $0.key == refusal?.error.field }
        )
        return switch group {
        case .allowance: .section("How much to send", nil, fields)
        case .readers: .section("Readers", nil, fields)
        case .provider: .folded("How your provider counts", isOpen: isOpen, fields)
        case .limits: .folded("Further limits", isOpen: isOpen, fields)
        case .notifications: nil
        }
    }

    private func input(for setting: SettingField) -> Markup {
        var (value, input) = (setting.value, Markup())
        switch setting.input {
        case .value:
            // A value with a clause describes a default, and cannot be typed.
            if value.contains(", ") { value = "" }
            input = field(
                setting.label, setting.key, value: value, hint: setting.hint, #"placeholder="\#(setting.value)""#)
        case .text: input = field(setting.label, setting.key, value: value, hint: setting.hint)
        case .toggle: input = checkbox(setting.label, setting.key, isOn: value == "yes", hint: setting.hint)
        case .choice(let options):
            let written = options.contains { $0.value == value } ? [] : [(value: value, text: value)]
            input = choice(setting.label, setting.key, written + options, chosen: value, hint: setting.hint)
        }
        return
            "\(markup: input)\(markup: .hidden("was-" + setting.key, refusal?.entered["was-" + setting.key] ?? value))"
    }

    func changeSettings() async throws -> WebResponse {
        let limits = try site.node.operations.limits
        let values = try limits.fields.compactMap { field in try newValue(of: field).map { (field.key, $0) } }
        // On the node's machine, pages cost nothing, so any limit can be undone there.
        let isLocal = request.protection == .loopback
        guard isLocal && form.has("anyway") || !limits.wouldSilence(Dictionary(uniqueKeysWithValues: values)) else {
            let allowance = try await site.node.current().allowance()
            let remedy =
                isLocal
                ? "tick “Save anyway”"
                : "leave more room, since this page could not be sent either. `\(program) allowance` on the server takes any limit"
            throw AdminError(
                .conflict,
                "Nothing was saved. With these values, the node would soon answer nobody; it has used "
                    + "\(allowance.spent + allowance.reserved) in this period, with the downloads in progress. Check the units, or \(remedy).",
                field: isLocal ? "anyway" : nil)
        }
        return try await save(values)
    }

    /// Nil unless it was changed, since shown values are rounded, or follow from others.
    private func newValue(of setting: SettingField) throws(AdminError) -> String? {
        var (value, old) = (try form.line(setting.key, limit: 1000), form["was-" + setting.key])
        guard value != old else { return nil }
        switch setting.input {
        case .toggle: value = value.isEmpty ? "no" : value == "on" ? "yes" : value
        case .text: if value.isEmpty { value = SettingField.noText }
        case .value, .choice: if value.isEmpty { throw AdminError(.unusable, "Enter a value.", field: setting.key) }
        }
        return value == old ? nil : value
    }

    func save(_ values: [(key: String, value: String)]) async throws -> WebResponse {
        let change: LimitChange
        let limits = try site.node.operations.limits
        do {
            change = values.isEmpty ? LimitChange() : try await limits.change(Dictionary(uniqueKeysWithValues: values))
        } catch let error as AdminError {
            // The sentence begins with the flag of the command that does the same.
            let flag = error.sentence.prefixMatch(of: #/--([a-z-]+): /#)
            let cause =
                values.first { key, _ in key.lowercased() == flag?.1.filter { $0 != "-" } }
                ?? values.first { error.sentence.contains($0.value) }
            let sentence = error.sentence.dropFirst(flag?.0.count ?? 0).replacing(#/\swith --[a-z-]+/#, with: "")
            throw AdminError(
                error.kind, sentence.prefix(1).uppercased() + sentence.dropFirst(), field: (cause ?? values[0]).key)
        }
        site.node.forgetSnapshot()
        return change.notes.isEmpty ? .redirect(to: Self.settingsPath, .saved) : try await settingsPage(after: change)
    }
}
