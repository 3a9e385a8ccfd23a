import Drawing
import Edge
import Foundation
import Library
import Operations
import Synchronization

/// A request that may use its route. The handlers of the routes are its methods.
struct Visit {
    struct User: Sendable {
        let account: Account
        /// Nil for a program with a token.
        let session: Session?
        /// The key of a program's token.
        var token: String?

        /// A long request must not outlast the token or the session with which it began.
        func checkAccess(in library: Library) throws(HTTPError) {
            guard library.read({ $0.tokens[token ?? ""] == nil && $0.sessions[session?.key ?? ""] == nil }) else {
                return
            }
            throw HTTPError(
                .forbidden, token == nil ? "You are no longer signed in." : "This token has just been revoked.")
        }
    }

    let site: Website
    var request: WebRequest
    /// The records when the request arrived.
    let records: Records
    /// The segments of the path that take the place of the route's variables.
    let parameters: [String]
    /// The fields of the form; if the request has no such body, those of the query.
    var form: Form
    /// The rest of a form with files, after its token.
    var parts: MultipartReader?
    let user: User?
    /// Set if the path's account or source is another node's.
    var member: MemberShelf?
    /// Set if a form is shown again, with what was entered.
    var refusal: (error: AdminError, entered: Form)?

    /// The account that has signed in. Only for routes that require one.
    var account: Account {
        guard let user else { preconditionFailure("the route requires an account") }
        return user.account
    }

    var language: any ReaderLanguage { preferredLanguage(in: request.head.value(of: "accept-language")) }

    /// The field that each form needs, before all others.
    var tokenField: Markup { #"<input type="hidden" name="token" value="\#(user?.session?.token ?? "")">"# }

    /// A page that no cache may keep, with the navigation of the user, if there is one.
    func respond(_ status: HTTPStatus = .ok, _ page: Page) -> WebResponse {
        var page = page
        if user != nil {
            page.navigation = navigation
            page.notice = page.notice ?? Notice(rawValue: form["done"])?.markup
            if let remark = site.remarks.withLock({ $0.removeValue(forKey: account.name) }) {
                page.notice = "\(markup: page.notice) \(remark)"
            }
            if site.library.gate.isOverruled {
                let warning =
                    "The records of another copy of this node are in service. Until its owner decides, changes may not last or reach readers."
                page.content = #"<p class="problem" role="alert">\#(warning)</p>\#(markup: page.content)"#
            }
        }
        if let error = refusal?.error {
            let isAtField = page.content.text.contains(#"id="refusal""#)
            page.content =
                #"<p class="problem" role="alert">\#(isAtField ? "Nothing was saved. Correct the marked field." : error.sentence)</p>\#(markup: page.content)"#
        }
        var response = page.response(refusal.map { HTTPStatus($0.error.kind) } ?? status, at: site.settings)
        response.replace(["Cache-Control": "no-store"])
        return response
    }

    /// A page that is the same for all visitors with the same language.
    func respondToVisitor(_ make: (NodeSnapshot) async throws -> Page) async throws -> WebResponse {
        let key = "\(language.tag) \(request.head.pathText) \(form["page"])"
        return try await site.cache.response(for: key, version: records.version) {
            try await make(site.node.recent()).response(.ok, at: site.settings)
        }
    }

    private var navigation: Markup {
        var links = [("/", "Files"), ("/-/feeds", "Feeds"), ("/-/statistics", "Statistics")]
        if account.role == .owner {
            links += [
                ("/-/node", "Node"), ("/-/readers", "Readers"), ("/-/network", "Network"), ("/-/accounts", "Accounts"),
                ("/-/settings", "Settings"),
            ]
        }
        links.append(("/-/account", account.name))
        let section = request.segments.dropFirst().first.flatMap { $0 == "files" ? nil : "/-/\($0)" } ?? "/"
        let items: [Markup] = links.map { path, name in
            #"<a href="\#(path)"\#(if: path == section, #" aria-current="page""#)>\#(name)</a>"#
        }
        return #"<nav aria-label="Main">\#(each: items)</nav>"#
    }
}

/// The confirmation on the page that follows a change. The link names it, so that no text from a link is ever shown.
enum Notice: String {
    case saved, posted, withdrawn, shared, removed, notified, joined, purged

    var markup: Markup {
        switch self {
        case .saved: "Your changes are saved."
        case .posted: "Your upload is published."
        case .withdrawn: "The file is withdrawn. Any copies on other nodes are deleted."
        case .shared: "The file is off your pages. Its copies stay, since the same content is also published here."
        case .removed: "It is removed."
        case .joined: "This node is now a member of that network."
        case .purged: "The node reads these files from their source again."
        case .notified: "The test notification was delivered."
        }
    }
}

extension WebResponse {
    /// Changes the values of those of these fields that the response has.
    mutating func replace(_ values: [String: String]) { fields = fields.map { ($0.name, values[$0.name] ?? $0.value) } }

    static func redirect(to path: String, _ notice: Notice? = nil) -> WebResponse {
        let query = notice.map { "?done=\($0.rawValue)" } ?? ""
        return WebResponse(.seeOther, fields: [("Location", path + query), ("Cache-Control", "no-store")])
    }

    static func methodNotAllowed(allowing methods: [String]) -> WebResponse {
        let allowed = Set(methods + (methods.contains("GET") ? ["HEAD"] : [])).sorted().joined(separator: ", ")
        return WebResponse(
            .methodNotAllowed, contentType: "text/plain; charset=utf-8",
            body: Array("This address supports only \(allowed).\n".utf8), fields: [("Allow", allowed)])
    }
}
