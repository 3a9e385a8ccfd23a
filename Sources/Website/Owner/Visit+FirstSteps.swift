import Drawing
import Edge
import Library
import Operations
import Primitives
import Routing

// The list on an owner's first page of what a new node still lacks.
extension Visit {
    private static let firstStepsPath = "/-/first-steps"

    /// Nil once all are done.
    func firstSteps(_ snapshot: NodeSnapshot, _ status: StatusView) -> Markup? {
        guard account.role == .owner, account.hidesFirstSteps != true else { return nil }
        let support = snapshot.facts.support
        let hasFile = status.files.own > 0 || !site.library.sources.settings.isEmpty
        let hasHelp =
            snapshot.facts.history.hadMembers || !support.supporters.isEmpty || support.mirrors?.isEmpty == false
        let help: Markup = """
            <p>So far, this server sends everything itself. <a href="/-/network#invites">Invite a friend’s node or join one</a>, \
            or <a href="/-/network#mirrors">add a mirror</a>.</p>
            """
        let steps: [(title: String, missing: Markup?)] = [
            ("Let readers reach this node", obstacle(snapshot).map { "<p>\($0)</p>" }),
            ("Save the recovery key", account.savedKeyOf == snapshot.facts.id ? nil : keyAdvice(snapshot)),
            (
                "Publish a file",
                hasFile
                    ? nil
                    : ##"<p><a href="#upload">Upload one below</a>, or <a href="/-/import">import a podcast</a>.</p>"##
            ),
            ("Add a friend or a mirror", hasHelp ? nil : help),
        ]
        guard steps.contains(where: { $0.missing != nil }) else { return nil }
        let items: [Markup] = steps.map { title, missing in
            missing.map { "<li><b>\(title)</b>\(markup: $0)</li>" }
                ?? #"<li class="done">\#(title) <small>✓ done</small></li>"#
        }
        return """
            <section class="month steps"><h2>First steps</h2><ol>\(each: items)</ol>\
            \(markup: button("Hide this list", to: Self.firstStepsPath, [("step", "all")]))</section>
            """
    }

    /// Nil if this very request has come as a reader's would.
    private func obstacle(_ snapshot: NodeSnapshot) -> String? {
        let alert = snapshot.facts.troubles.first { $0.kind.breaksLinks || [.certificate, .links].contains($0.kind) }
        if let alert { return alert.sentence }
        guard snapshot.signInURL.hasPrefix("https:") else {
            return
                "Its links begin with \(snapshot.facts.url), without https. To mend that, \(ReaderGap.https.remedy())."
        }
        return request.protection == .encrypted
            ? nil
            : "Sign in at \(snapshot.signInURL) from another machine. If that fails, open the port in your firewall."
    }

    private func keyAdvice(_ snapshot: NodeSnapshot) -> Markup {
        let confirmation = button("I have saved it", to: Self.firstStepsPath, [("step", "key")])
        return """
            <p>If the disk dies, this key brings your node back from your friends’ nodes. <code>sudo \(program) recovery-key</code> \
            prints it on the server. Keep it elsewhere, for example in a password manager.</p>\
            \(if: snapshot.facts.recovery?.isKeyShown != false, confirmation)
            """
    }

    func confirmFirstStep() async throws -> WebResponse {
        let (name, node, isKey) = (account.name, site.settings.node, form["step"] == "key")
        try await site.library.change {
            if isKey { $0.accounts[name]?.savedKeyOf = node } else { $0.accounts[name]?.hidesFirstSteps = true }
        }
        return .redirect(to: "/")
    }
}
