import Drawing
import Edge
import Library
import Operations
import Primitives

// The part of the owner's page *Settings* that says where problems are reported.
extension Visit {
    private static let notifyPath = "/-/settings/notify"

    /// Nil if the server's own setting takes precedence.
    private func notificationField() throws -> SettingField? {
        try site.node.operations.limits.fields.first { $0.group == .notifications }
    }

    func notificationsSection() throws -> Markup {
        let test = button("Send a test", to: Self.notifyPath)
        guard let setting = try notificationField() else {
            return .section("Notifications", "Problems are reported as the setting “notify” on the server says.", test)
        }
        let mail = [
            field("Your e-mail address", "to", #"type="email" required"#),
            field(
                "Mail server", "server",
                hint:
                    "Such as mail.example.org or mail.example.org:587. Leave it empty if this machine sends mail itself."
            ),
            field("User name there", "user", #"autocomplete="off""#),
            field("Password there", "secret", #"type="password" autocomplete="new-password""#),
        ]
        let webhook = [
            field(
                "Address", "url", hint: "Of ntfy, Slack, Mattermost, Discord, Gotify or Telegram.",
                #"inputmode="url" required"#)
        ]
        let forms = [("mail", mail), ("webhook", webhook)].map { way, fields in
            Markup.folded(
                "By \(way)", isOpen: refusal?.entered["way"] == way,
                postForm(
                    to: Self.notifyPath, "\(markup: .hidden("way", way))\(each: fields)", button: "Send a test and save"
                ))
        }
        let actions: Markup =
            #"<div class="actions">\#(markup: test)\#(markup: button("Turn off", to: Self.notifyPath, [("way", "off")]))</div>"#
        return .section(
            setting.label, setting.value.isEmpty ? setting.hint : "Problems are reported to \(setting.value).",
            "\(if: !setting.value.isEmpty, actions)\(each: forms)")
    }

    /// An address that does not work never replaces the present one.
    func changeNotifications() async throws -> WebResponse {
        let node = try site.node.operations
        guard form.has("way"), let key = try notificationField()?.key else {
            try await node.sendTestNotification()
            return .redirect(to: Self.settingsPath, .notified)
        }
        guard form["way"] != "off" else { return try await save([(key, SettingField.noText)]) }
        let address = try form["way"] == "mail" ? mailAddress() : form.url("url") ?? ""
        try await node.sendTestNotification(to: address)
        return try await save([(key, address)])
    }

    private func mailAddress() throws(AdminError) -> String {
        let (to, server) = (try form.line("to", limit: 250), try form.line("server", limit: 250))
        let user = try form.line("user", limit: 250)
        guard !server.isEmpty || !user.isEmpty else { return "mailto:" + to }
        guard let parts = server.wholeMatch(of: #/[\w.-]+(?::(\d+))?/#) else {
            throw AdminError(.unusable, "Give the mail server's name, such as mail.example.org.", field: "server")
        }
        let login =
            form["secret"].isEmpty
            ? "" : "\(PercentEncoding.encode(user.isEmpty ? to : user)):\(PercentEncoding.encode(form["secret"]))@"
        return "\(parts.1 ?? "465" == "465" ? "smtps" : "smtp")://\(login)\(server)?to=\(PercentEncoding.encode(to))"
    }
}
