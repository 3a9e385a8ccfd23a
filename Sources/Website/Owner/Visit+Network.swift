import Drawing
import Edge
import Foundation
import Library
import Operations
import Primitives

// The owner's page for invites, for all files at this node, and for denials.
extension Visit {
    static let networkPath = "/-/network"

    /// - Parameter invite: an invite that was just made. It is shown only once.
    func networkPage(invite: String? = nil, result: Markup? = nil) async throws -> WebResponse {
        let snapshot = try await site.node.current()
        let url = URL(web: snapshot.facts.url)
        let reach =
            url?.isPrivate != true
            ? nil
            : "This invite works only \(url?.isLoopback == true ? "on this machine (localhost)" : "within your local network"), since "
                + "the node’s address is \(snapshot.facts.url). Set “url” in node.yaml to its public address, and make a new one."
        let notice: Markup? = invite.map {
            .section(
                "Your new invite", "Send it privately. It lets one node join within a week.",
                .copyable("Command for the other machine", "sudo potluck join \($0)"))
        }
        return respond(
            .ok,
            Page(
                title: "Network",
                content: """
                    \(markup: notice ?? result)\(markup: invite == nil ? nil : .warning(reach))\(markup: try await membersSection(snapshot))
                    \(markup: requests(snapshot.facts.applications))\(markup: supporters(snapshot.facts.support))
                    \(markup: mirrors(snapshot.facts.support.mirrors ?? []))
                    \(markup: invites(try await site.node.operations.members.invites()))\(markup: inviteForm(snapshot))
                    \(markup: files(snapshot))\(markup: denials(snapshot.denials()))
                    """, hasScript: true))
    }

    func action(_ label: String, _ action: String, on what: String, asking question: String? = nil) -> Markup {
        button(label, to: Self.networkPath, [("action", action), ("what", what)], asking: question)
    }

    private func invites(_ invites: [InviteUsageView]) -> Markup {
        let items: [Markup] = invites.prefix(100).map { invite in
            """
            <li><code>\(invite.id.prefix(8))</code><small>\(invite.purpose.map { "for \($0), " } ?? "")\(invite.usesLeft) of \(invite.uses) left, until \
            \(invite.expires.shownTime)</small>\(markup: action("Revoke", "revoke", on: invite.id))</li>
            """
        }
        return .section(
            "Invites for other nodes", id: "invites",
            "Members hold copies of each other’s files, and serve each other’s readers.",
            #"\#(markup: action("Make an invite", "invite", on: ""))\#(markup: .list(items))"#
        )
    }

    /// Reported files come first.
    private func files(_ snapshot: NodeSnapshot) -> Markup {
        let list = snapshot.storedFileList()
        let reports = snapshot.facts.reports
        let (files, pages) = paginate(list.ids.filter { reports[$0] != nil } + list.ids.filter { reports[$0] == nil })
        let items: [Markup] = list.views(of: files).map { file in
            let publication = records.index.byFile[file.id]?.first
            let path = publication.map { "/-/files/\($0.id)" } ?? FileLink(file.link)?.pagePath
            let name: Markup =
                path.map { #"<a href="\#($0)" dir="auto">\#(file.name)</a>"# } ?? "<bdi>\(file.name)</bdi>"
            let publisher = publication?.account ?? (file.isOwn ? "this node" : snapshot.name(of: file.publisher).shown)
            let change =
                snapshot.posting(here: file.id) != nil
                ? withdrawal(of: file.id, named: file.name)
                : action("Deny", "deny", on: "\(file.id)", asking: "Stop holding and serving “\(file.name)”?")
            let adoption = publication == nil && file.isOwn ? adoption(of: file.id, named: file.name) : nil
            let complaints: [Markup] = (reports[file.id] ?? []).prefix(3).map {
                #"<p class="problem"><bdi>\#($0.reporter.shown)</bdi> reports: <bdi>\#($0.reason)</bdi></p>"#
            }
            return """
                <li>\(markup: name)<small>\(file.length.shown)\(if: publication?.replacedIn != nil, " · replaced") · by <bdi>\(publisher)</bdi></small>\
                \(markup: adoption)\(markup: change)\(each: complaints)</li>
                """
        }
        return .section(
            "Files at this node", id: "files",
            items.isEmpty ? "There are none yet." : "Those posted here, and copies held for others.",
            "\(markup: .list(items))\(markup: pages)")
    }

    private func denials(_ denials: [DenialView]) -> Markup {
        let items: [Markup] = denials.prefix(500).map { denial in
            let kind =
                (denial.kind == .file ? "a file" : "all files of a node")
                + (denial.forLegalReasons == true ? ", for legal reasons" : "")
            return """
                <li><bdi>\(denial.name ?? denial.id)</bdi><small>\(kind)</small>\
                \(markup: action("Allow", "allow", on: denial.id))</li>
                """
        }
        let fields: Markup = """
            \(markup: .hidden("action", "deny"))
            \(markup: .field("A file’s link, or a member’s name", "what", "required"))
            \(markup: .checkbox("Tell readers that this is for legal reasons", "legal", isOn: false))
            """
        return .section(
            "Denials", "This node neither holds nor serves what you deny. Other nodes decide for themselves.",
            """
            \(markup: .list(items))\
            \(markup: postForm(to: Self.networkPath, fields, button: "Deny"))
            """)
    }

    func changeNetwork() async throws -> WebResponse {
        let (node, what) = (try site.node.operations, try form.line("what", limit: 2000))
        defer { site.node.forgetSnapshot() }
        switch form["action"] {
        case "invite":
            return try await networkPage(invite: node.members.invite(uses: 1, lifetime: AccessLink.lifetime, for: nil))
        case "revoke": _ = try await node.members.revoke([what])
        case "requests": _ = try await node.applications.change(ApplicationsChange(isOn: what == "on"))
        case "accept": _ = try await node.applications.change(ApplicationsChange(accept: what))
        case "decline": _ = try await node.applications.change(ApplicationsChange(decline: what))
        case "help": _ = try await node.support.change(SupportChange(wantsHelp: what == "on"))
        case "remove-supporter": _ = try await node.support.change(SupportChange(remove: what))
        case "stop-support": _ = try await node.support.change(SupportChange(stop: what))
        case "add-mirror": return try await networkPage(result: addMirror(at: what))
        case "remove-mirror": _ = try await node.mirrors.remove(MirrorRemoval(what))
        case "pause-mirror", "resume-mirror":
            _ = try await node.mirrors.perform(MirrorPause(what, isPaused: form["action"] == "pause-mirror"))
        case "join":
            try await join(with: what)
            return .redirect(to: Self.networkPath, .joined)
        case "deny", "allow":
            _ = try await node.deny(
                DenialRequest(what: what, isUndone: form["action"] == "allow", forLegalReasons: !form["legal"].isEmpty))
        case "adopt":
            guard let file = FileID(what) else { throw HTTPError.notFound }
            return .redirect(to: "/-/files/\(try await site.library.adopt(file, into: account.name).id)", .saved)
        case "withdraw":
            guard let file = FileID(what) else { throw HTTPError.notFound }
            _ = try await site.library.withdraw(file, as: WithdrawalRequest(file: what))
            return .redirect(to: Self.networkPath, .withdrawn)
        default: throw HTTPError.unknownAction
        }
        return .redirect(to: Self.networkPath, .saved)
    }
}

extension HTTPError {
    static let unknownAction = HTTPError(.badRequest, "The form names no action that this page has.")
}
