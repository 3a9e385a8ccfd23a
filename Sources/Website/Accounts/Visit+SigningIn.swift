import Drawing
import Edge
import Library
import Operations
import Primitives

// Signing in and out, new accounts, and passwords.
extension Visit {
    func signInPage(problem: String? = nil) -> WebResponse {
        let fields: Markup = """
            \(markup: .field("Name", "name", value: form["name"], Self.nameAttributes))
            \(markup: .field("Password", "password", Self.passwordAttributes))
            """
        let advice: Markup =
            records.hasOwner
            ? "If you have forgotten your password, ask the owner of this node for a new link."
            : "There is no owner yet. Run <code>\(program) account add --owner &lt;name&gt;</code> on the node’s machine."
        let page = Page(
            title: "Sign in",
            content: """
                \(markup: Self.markup(of: problem))\(markup: postForm(to: "/-/sign-in", fields, button: "Sign in"))
                <p class="quiet">\(markup: advice)</p>
                """)
        return respond(problem == nil ? .ok : .forbidden, page)
    }

    func signIn() async throws -> WebResponse {
        let name = (try? StableName.account(typed: form["name"])) ?? ""
        let password = records.accounts[name]?.password
        guard try await isRight(form["password"], for: name) else {
            return signInPage(problem: "The name or the password is wrong.")
        }
        let now = site.now()
        let secret = try await site.library.change { records in
            guard records.accounts[name]?.password == password else {
                throw AdminError(.conflict, "The password has just been changed; sign in again.")
            }
            return records.addSession(of: name, at: now)
        }
        return redirect(to: .redirect(to: "/"), settingCookie: secret)
    }

    func signOut() async throws -> WebResponse {
        let session = user?.session?.key ?? ""
        try await site.library.change { $0.sessions[session] = nil }
        return redirect(to: .redirect(to: "/"), settingCookie: nil)
    }

    private func isRight(_ password: String, for name: String) async throws -> Bool {
        let forgive = try site.limits.admitGuess(
            of: name, request, proof: user?.account.name == name ? "session of \(name)" : nil)
        guard try await site.passwords.isRight(password, for: records.accounts[name]?.password) else { return false }
        forgive()
        return true
    }

    /// - Parameter secret: nil to delete the cookie.
    private func redirect(to response: WebResponse, settingCookie secret: String?) -> WebResponse {
        let age = secret == nil ? 0 : Session.lifetime.components.seconds
        let attributes =
            "Path=/; Max-Age=\(age); HttpOnly; SameSite=Lax" + (request.protection == .encrypted ? "; Secure" : "")
        var response = response
        response.fields.append(("Set-Cookie", "\(site.cookieName(for: request))=\(secret ?? ""); \(attributes)"))
        return response
    }

    // MARK: New accounts

    /// The form behind a link for a password or an invite, and for open registration.
    func welcomePage() throws -> WebResponse {
        let link: AccessLink?
        do {
            link = try Self.accessLink(parameters.first, in: records, at: site.now())
        } catch {
            return respond(
                HTTPStatus(error.kind), Page(title: "You need a new link", lead: "\(error.sentence)", content: ""))
        }
        let name: Markup =
            link?.account.map { .field("Name", "name", value: $0, #"readonly autocomplete="username""#) }
            ?? field(
                "Name", "name", hint: "It becomes part of your links: “Radio Zürich” gets /radio-zurich/.",
                Self.nameAttributes)
        let title = link?.account == nil ? "Create your account" : "Choose your password"
        let content = postForm(
            to: request.head.pathText, "\(markup: name)\(markup: newPasswordField("Password"))", button: "Continue"
        )
        return respond(.ok, Page(title: title, content: content))
    }

    func welcome() async throws -> WebResponse {
        do {
            return redirect(to: .redirect(to: "/"), settingCookie: try await admit())
        } catch let error as AdminError {
            guard ![.gone, .unknown].contains(error.kind) else { return try welcomePage() }
            return try refused(AdminError(.unusable, error.sentence, field: error.field), form).welcomePage()
        }
    }

    /// - Returns: the secret of a new session.
    private func admit() async throws -> String {
        let (secret, now, url) = (parameters.first, site.now(), try await site.node.recent().siteURL(of:))
        let name = try Self.accessLink(secret, in: records, at: now)?.account ?? StableName.account(typed: form["name"])
        if records.accounts[name] == nil { try site.library.refuseSourceName(name) }
        let forgive = try site.limits.admitGuess(of: name, request, proof: secret.map(Secret.hash))
        let password = try await site.passwords.hash(new: form["password"])
        if secret == nil, records.accounts[name] == nil { try site.limits.admitRegistration(request) }
        let typed = form["name"]
        let session = try await site.library.change { records in
            let link = try Self.accessLink(secret, in: records, at: now)
            if link?.isForOwner == true, records.accounts[name] != nil, records.accounts[name]?.password == nil,
                !records.tokens.all.contains(where: { $0.account == name })
            {
                // `post --as` has made the account before the owner came.
                records.endAccess(of: name)
                records.accounts[name]?.role = .owner
            } else if link?.account == nil {
                guard !records.registration.retiredNames.contains(name) else {
                    throw AdminError(.conflict, "The name “\(name)” was in use before; choose another.", field: "name")
                }
                let limits = link?.limits ?? records.registration.limits
                try records.add(
                    Account(name: name, role: link?.isForOwner == true ? .owner : .publisher, limits: limits),
                    typedAs: typed, at: url(name))
            }
            if let link { records.accessLinks[link.key] = nil }
            records.accounts[name]?.password = password
            return records.addSession(of: name, at: now)
        }
        forgive()
        return session
    }

    /// The link with this secret. Without a secret, returns nil if registration is open.
    private static func accessLink(
        _ secret: String?, in records: Records, at now: WallTime
    ) throws(AdminError) -> AccessLink? {
        guard let secret else {
            guard !records.registration.isOpen else { return nil }
            throw AdminError(.unknown, "Accounts at this node need an invite; ask its owner for one.")
        }
        guard let link = records.accessLink(secret: secret, at: now) else {
            throw AdminError(.gone, "This link was used already, has expired or is incomplete; ask for a new one.")
        }
        return link
    }

    // MARK: The own account

    func ownAccountPage() async throws -> WebResponse {
        let view = site.view(of: account, records, try await site.node.recent())
        let fields: Markup = """
            \(markup: field("Current password", "current", Self.passwordAttributes))
            \(markup: newPasswordField("New password"))
            """
        let password = Markup.section(
            "Password", "A new password signs you out in all other browsers.",
            postForm(to: "/-/account", fields, button: "Change password"))
        let figures = [
            (view.stored.shown, view.limits.disk.map { "stored, of \($0.shown)" } ?? "stored"),
            (
                view.sent.shown,
                "sent by this node in this period" + (view.limits.allowance.map { ", of \($0.shown)" } ?? "")
            ),
        ]
        return respond(
            .ok,
            Page(
                title: account.name, lead: account.role == .owner ? "You own this node." : "You publish at this node.",
                content: """
                    <div class="actions"><a class="button plain" href="/-/tokens">Tokens</a>\(markup: button("Sign out", to: "/-/sign-out"))</div>
                    \(markup: .figures(figures))\(markup: password)
                    """))
    }

    func changePassword() async throws -> WebResponse {
        let (name, now) = (account.name, site.now())
        guard try await isRight(form["current"], for: name) else {
            throw AdminError(.unusable, "Your current password is wrong.", field: "current")
        }
        let (old, new) = (account.password, try await site.passwords.hash(new: form["password"]))
        let secret = try await site.library.change { records in
            guard records.accounts[name]?.password == old else {
                throw AdminError(.conflict, "The password has just been changed; sign in again.")
            }
            records.endAccess(of: name)
            records.accounts[name]?.password = new
            return records.addSession(of: name, at: now)
        }
        return redirect(to: .redirect(to: "/-/account", .saved), settingCookie: secret)
    }

    // MARK: Fields

    private static let nameAttributes: Markup = """
        required autocomplete="username" autocapitalize="none" spellcheck="false"
        """

    private static let passwordAttributes: Markup = #"type="password" required autocomplete="current-password""#

    private func newPasswordField(_ label: String) -> Markup {
        let least = PasswordHasher.lengths.lowerBound
        return field(
            label, "password", hint: "At least \(least) characters.",
            #"type="password" required minlength="\#(least)" autocomplete="new-password""#)
    }

    private static func markup(of problem: String?) -> Markup? {
        problem.map { #"<p class="problem" role="alert">\#($0)</p>"# }
    }
}

extension Page {
    /// Explains where people can sign in, if they cannot on this connection.
    init(signingInOnlyAt url: String) {
        let tunnel: Markup = """
            <p>This node has no certificate for https yet. On its own machine, open <a href="\(url)/">\(url)/</a>. \
            From another machine, forward that port with <code>ssh -L</code> first.</p>
            """
        self.init(
            title: "Signing in is not safe here", lead: "At this address, others could read your password.",
            content: url.hasPrefix("https:")
                ? #"<p class="actions"><a class="button" href="\#(url)/-/sign-in">Sign in at \#(url)</a></p>"# : tunnel)
    }
}
