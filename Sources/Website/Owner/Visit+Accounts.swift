import Drawing
import Edge
import Library
import Operations
import Primitives

// The owner's page for accounts.
extension Visit {
    private static let accountsPath = "/-/accounts"
    /// The most invites that wait to be used.
    private static let inviteLimit = 100
    private static let onlyLocal =
        "This link works only on the node’s own machine (localhost). Others can sign in once the node has https."

    /// - Parameter link: a link that was just made. It is shown only once.
    func accountsPage(showing link: (title: String, url: String)? = nil, ended: [String]? = nil) async throws
        -> WebResponse
    {
        let (records, snapshot) = (site.library.records, try await site.node.recent())
        let (accounts, pages) = paginate(records.accounts.all.sorted { $0.name < $1.name })
        let items = accounts.map { item(for: site.view(of: $0, records, snapshot)) }
        let new: Markup? = link.map {
            .section(
                $0.title, "Send it privately. It works once, within a week.",
                "\(markup: .copyable("Link", $0.url))\(markup: .warning($0.url.hasPrefix("https:") ? nil : Self.onlyLocal))\(markup: .warning(ended?.joined(separator: " ")))"
            )
        }
        let waiting = records.accessLinks.all.count { $0.account == nil && $0.expires > site.now() }
        let revocation = button(
            "Revoke \(NumberFormat.count(waiting, "unused invite", "unused invites"))", to: Self.accountsPath,
            [("action", "revoke")])
        let invite = Markup.section(
            "Invite a publisher", "The person who opens the link chooses a name and a password.",
            """
            \(markup: form("invite", fields(for: Self.usualLimits(snapshot), in: "invite"), button: "Make a link"))\
            \(if: waiting > 0, revocation)
            """
        )
        let isOpen = Markup.checkbox("Everybody may create an account", "open", isOn: records.registration.isOpen)
        let registration = Markup.section(
            "Open registration", "You answer for what strangers publish here, and members hold copies of it.",
            form(
                "registration",
                "\(markup: isOpen)\(markup: fields(for: records.registration.limits, in: "registration"))",
                button: "Save"))
        return respond(
            .ok,
            Page(
                title: "Accounts",
                content: """
                    \(markup: new)\(markup: .list(items))\(markup: pages)
                    <div class="columns">\(markup: invite)\(markup: registration)</div>
                    """, hasScript: true))
    }

    private func item(for view: AccountView) -> Markup {
        let facts = [
            view.role.rawValue, English().files(view.files),
            view.stored.shown + (view.limits.disk.map { " of \($0.shown)" } ?? "") + " stored",
            view.sent.shown + (view.limits.allowance.map { " of \($0.shown)" } ?? "") + " sent",
            view.hasPassword ? nil : "no password yet",
        ]
        func action(_ label: String, _ action: String, _ question: String) -> Markup {
            button(label, to: Self.accountsPath, [("action", action), ("name", view.name)], asking: question)
        }
        let reset = action(
            "Reset the password", "reset", "End the password, the sessions and the tokens of \(view.name)?")
        let remove = action(
            "Remove", "remove", "Remove \(view.name) with its tokens, pages, feeds and paths? Its files stay posted.")
        let others: Markup = #"<div class="actions">\#(each: [reset, remove])</div>"#
        let limits: Markup =
            "\(markup: .hidden("name", view.name))\(markup: fields(for: view.limits, in: "limits", of: view.name))"
        return """
            <li><a href="/\(view.name)/">\(view.name)</a>\
            <small>\(facts.compactMap(\.self).joined(separator: " · "))</small>
            <details\(if: refusal?.entered["name"] == view.name, " open")><summary>Change \(view.name)</summary>\(markup: form("limits", limits, button: "Save"))\
            \(if: view.name != account.name, others)</details></li>
            """
    }

    private func form(_ action: String, _ fields: Markup, button: String) -> Markup {
        postForm(to: Self.accountsPath, "\(markup: .hidden("action", action))\(markup: fields)", button: button)
    }

    /// About a quarter of the free disk and of the share, so that one guest cannot take all of either.
    private static func usualLimits(_ snapshot: NodeSnapshot) -> AccountLimits {
        func quarter(_ size: ByteCount) -> ByteCount {
            var step: Int64 = 1
            while size.bytes / 4 / step >= 10 { step *= 10 }
            return min(size / 4 / step * step, .gigabytes(1000))
        }
        return AccountLimits(disk: quarter(snapshot.facts.freeDisk), allowance: quarter(snapshot.facts.share))
    }

    private func fields(for limits: AccountLimits, in action: String, of name: String = "") -> Markup {
        // Several forms of the page have these fields.
        var own = self
        if form["action"] != action || form["name"] != name { own.refusal = nil }
        // The usual way to write a size rounds it, and saving the form again must not change a limit.
        func text(_ limit: ByteCount?) -> String {
            limit.map { ByteCount(NumberFormat.size($0)) == $0 ? NumberFormat.size($0) : "\($0.bytes) B" } ?? ""
        }
        let empty: Markup = #"placeholder="unlimited""#
        let hint = "What this node sends for the account’s files in a period."
        return """
            \(markup: own.field("Disk", "disk", value: text(limits.disk), hint: "For example 5 GB.", empty))
            \(markup: own.field("Allowance", "allowance", value: text(limits.allowance), hint: hint, empty))
            """
    }

    func changeAccounts() async throws -> WebResponse {
        let (name, limits, now) = (form["name"], try form.limits(), site.now())
        switch form["action"] {
        case "invite":
            let limits =
                form.has("disk") || form.has("allowance") ? limits : Self.usualLimits(try await site.node.recent())
            let path = try await site.library.change { records in
                guard records.accessLinks.all.count(where: { $0.account == nil }) < Self.inviteLimit else {
                    throw AdminError(.conflict, "\(Self.inviteLimit) invites are unused; revoke them first.")
                }
                return records.addAccessLink(for: nil, limits: limits, at: now)
            }
            return try await accountsPage(showing: ("Your new invite", site.node.recent().signInURL + path))
        case "revoke": try await site.library.change { $0.accessLinks.removeAll { $0.account == nil } }
        case "registration":
            let isOpen = !form["open"].isEmpty
            try await site.library.change { ($0.registration.isOpen, $0.registration.limits) = (isOpen, limits) }
        case "limits":
            try await site.library.change { records in
                let name = try records.account(named: name).name
                records.accounts[name]?.limits = limits
            }
        case "reset":
            let view = try await site.perform(AccountRequest(.reset, name: other(name)))
            return try await accountsPage(
                showing: ("A link for \(view.name) to choose a password", view.link ?? ""), ended: view.ended)
        case "remove":
            _ = try await site.perform(AccountRequest(.remove, name: other(name)))
            return .redirect(to: Self.accountsPath, .removed)
        default: throw HTTPError.unknownAction
        }
        return .redirect(to: Self.accountsPath, .saved)
    }

    /// Keeps owners from locking themselves out.
    private func other(_ name: String) throws(AdminError) -> String {
        guard try records.account(named: name).name == account.name else { return name }
        throw AdminError(.conflict, "This is your own account; use `\(program) account` on the node’s machine.")
    }
}
