import Catalogue
import Edge
import Library
import Operations
import Primitives
import Routing
import Synchronization

// Finds the route of a request, and checks who may use it. No handler is reached in another way.
extension Website {
    func dispatch(_ request: WebRequest) async throws -> WebResponse {
        let method = request.head.methodText
        let matches = Route.all.compactMap { route in route.parameters(in: request.segments).map { (route, $0) } }
        guard !matches.isEmpty else { throw HTTPError.notFound }
        if request.head.method == .options { return .options(of: matches.map(\.0)) }
        guard
            let (route, parameters) = matches.first(where: {
                $0.0.method == method || $0.0.method == "GET" && method == "HEAD"
            })
        else { return .methodNotAllowed(allowing: matches.map(\.0.method)) }

        // A restored node may have passwords and tokens that were revoked.
        if route.access != .anyone { try await library.gate.pass() }
        if request.head.value(of: "cookie") != nil { try? await library.gate.pass() }
        let isCurrent = library.gate.isOpen
        if isCurrent { await library.releaseScheduled() }
        let records = library.records
        var visit = Visit(
            site: self, request: request, records: records, parameters: parameters,
            form: try Form(encoded: request.head.queryText ?? ""),
            user: try (route.access == .program ? program(sending: request, in: records) : nil)
                ?? (isCurrent ? user(of: request, in: records) : nil))
        if route.isOfPaths { visit.member = library.shelf(named: parameters[0], at: request.head) }
        let account = visit.user?.account.name
        let forgive = try route.mayBeOfFolder ? {} : limits.admit(request, by: account)
        var response: WebResponse
        if let refusal = try await refusal(of: visit, at: route) {
            response = refusal
        } else {
            let endForm =
                route.body == .multipart || route.hasDescription || route.access == .program
                ? try limits.admitForm(of: visit.account.name) : nil
            defer { endForm?() }
            try await readBody(of: &visit, as: route)
            let isChange = route.method != "GET"
            let (answer, remark) = try await CopiesAtMirrors.watching(isChange ? library.mirrors : []) {
                do {
                    return try await OwnersChange.perform(if: isChange) { try await respond(to: visit, at: route) }
                } catch  where route.isOfPaths && HTTPError(describing: error).status == .notFound {
                    // Package managers ask each cache for thousands of files. The public server limits what errors may cost.
                    forgive()
                    throw error
                }
            }
            response = remark.map { tell(visit.user, ofMirrors: $0, after: answer) } ?? answer
            if isChange, let user = visit.user, user.session != nil,
                await (try? node.operations)?.status.withholdsWithdrawals() == true
            {
                let both = [remark, AdminAPI.withheldWarning].compactMap(\.self).joined(separator: " ")
                remarks.withLock { $0[user.account.name] = both }
            }
        }

        if route.path.hasSuffix(":secret") || request.file?.id.isPrivate == true {
            response.replace(["Cache-Control": "no-store", "Referrer-Policy": "strict-origin"])
        }
        response = delivery.finish(response, of: visit)
        if !route.mayBeOfFolder { try limits.admit(response, to: request, by: account) }
        try charge(response, to: visit, at: route)
        if visit.user?.account.role == .owner, route.access != .program, !route.path.hasSuffix("/events") {
            response.recipient = .owner
        } else {
            response.recipient = route.access == .signingIn ? .signingIn : account == nil ? .anyone : .account
        }
        return response
    }

    /// A page counts for the account that has signed in, or else for the one whose page it is. An account at its limit
    /// still gets a few pages, to see why and to withdraw files.
    private func charge(_ response: WebResponse, to visit: Visit, at route: Route) throws(HTTPError) {
        let (request, length) = (visit.request, visit.request.head.method == .head ? 0 : response.body.count)
        let size = ByteCount(length + Self.headSize)
        if let account = visit.user?.account {
            guard !library.allowances.take(size, for: account.name, limit: account.limits.allowance),
                account.role != .owner
            else { return }
            return try limits.admitBeyondAllowance(size, by: account.name)
        }
        let name = route.path.hasPrefix("/:account") ? visit.parameters[0] : visit.linkedPublication?.account
        guard length > 0, visit.member == nil, let account = name.flatMap({ visit.records.accounts[$0] }),
            !library.allowances.take(
                size, of: size, for: account.name, limit: account.limits.allowance, by: request.household)
        else { return }
        throw HTTPError(
            .unavailable, "This publisher has no allowance left for you in this period.", pause: .seconds(3600))
    }

    /// About the length of a page's head.
    private static let headSize = 600

    /// People who have signed in see errors with their navigation, and with a way back to their form.
    private func respond(to visit: Visit, at route: Route) async throws -> WebResponse {
        do {
            if route.method == "GET", route.path.hasPrefix("/:account"), let redirect = visit.redirectToAccount {
                return redirect
            }
            if let member = visit.member { return try await visit.respond(by: member, at: route) }
            return try await route.respond(visit)
        } catch let error as AdminError where visit.user != nil && visit.request.head.acceptsHTML {
            return visit.respond(HTTPStatus(error.kind), Page(failure: error.sentence))
        }
    }

    /// A person reads the remark on the next page, and a program gets it with the response.
    private func tell(_ user: Visit.User?, ofMirrors remark: String, after answer: WebResponse) -> WebResponse {
        if let user, user.session != nil {
            remarks.withLock { $0[user.account.name] = ($0[user.account.name].map { $0 + " " } ?? "") + remark }
        }
        var response =
            answer.status == .noContent
            ? WebResponse(
                .ok, contentType: "text/plain; charset=utf-8", body: Array("\(remark)\n".utf8), fields: answer.fields)
            : answer
        response.fields.append((CopiesAtMirrors.field, remark))
        return response
    }

    // MARK: Who asks

    /// Whether passwords and cookies are safe on this connection. They are not at the network's name, since any member
    /// may answer there.
    func allowsSigningIn(_ request: WebRequest) -> Bool {
        let host = request.head.hostName.map { $0.hasSuffix(".") ? String($0.dropLast()) : $0 }
        return request.protection != .none && (host == nil || host != settings.networkName?.lowercased())
    }

    /// Cookies belong to a host and not to a port, so the name is different for each node. With the prefix, other hosts
    /// of the same domain cannot set the cookie.
    func cookieName(for request: WebRequest) -> String {
        (request.protection == .encrypted ? "__Host-" : "") + "potluck-\(settings.node.description.prefix(8))"
    }

    private func user(of request: WebRequest, in records: Records) -> Visit.User? {
        guard let cookies = request.head.value(of: "cookie"), allowsSigningIn(request) else { return nil }
        let prefix = cookieName(for: request) + "="
        guard let cookie = cookies.split(whereSeparator: { "; ,".contains($0) }).first(where: { $0.hasPrefix(prefix) }),
            let session = records.sessions[Secret.hash(String(cookie.dropFirst(prefix.count)))],
            session.expires > now(), let account = records.accounts[session.account]
        else { return nil }
        return Visit.User(account: account, session: session)
    }

    private func program(sending request: WebRequest, in records: Records) throws(HTTPError) -> Visit.User? {
        guard let words = request.head.value(of: "authorization")?.split(separator: " "),
            words.first?.lowercased() == "bearer"
        else { return nil }
        guard allowsSigningIn(request) else {
            throw HTTPError(
                .forbidden,
                "Others can read a token at this address; revoke it, and use a new one with the node's own https address."
            )
        }
        guard let token = records.tokens[Secret.hash(words.dropFirst().joined())],
            let account = records.accounts[token.account]
        else {
            throw HTTPError(.forbidden, "This token is revoked or incomplete; ask the node's owner for a new one.")
        }
        return Visit.User(account: account, session: nil, token: token.key)
    }

    /// The response for somebody who may not use the route; nil for those who may.
    private func refusal(of visit: Visit, at route: Route) async throws -> WebResponse? {
        if route.body != .none, isFromOtherSite(visit.request.head) {
            throw HTTPError(.forbidden, "Another site has sent this request; use the forms on this node's own pages.")
        }
        switch route.access {
        case .anyone: return nil
        case .signingIn:
            guard !allowsSigningIn(visit.request) else { return nil }
            return visit.respond(.forbidden, Page(signingInOnlyAt: try await node.recent().signInURL))
        case .program:
            guard visit.user == nil else { return nil }
            throw HTTPError(.forbidden, "You are not signed in; sign in, or send “Authorization: Bearer <token>”.")
        case .publisher, .owner:
            guard let user = visit.user else {
                guard route.method == "GET", visit.request.head.acceptsHTML else {
                    throw HTTPError(.forbidden, "You are not signed in; sign in, and try again.")
                }
                return .redirect(to: "/-/sign-in")
            }
            guard route.access == .owner, user.account.role != .owner else { return nil }
            throw HTTPError(.forbidden, "Only the owner of this node may do this.")
        }
    }

    /// Browsers say where a request comes from. This also protects the forms for signing in, which have no token yet.
    private func isFromOtherSite(_ head: HTTPRequestHead) -> Bool {
        if let site = head.value(of: "sec-fetch-site") { return site != "same-origin" && site != "none" }
        guard let origin = head.value(of: "origin")?.lowercased() else { return false }
        // Proxies often leave the port out of `Host`.
        let host = origin.split(separator: "//").last ?? ""
        let name = host.hasPrefix("[") ? host.dropFirst().prefix { $0 != "]" } : host.prefix { $0 != ":" }
        return String(name) != head.hostName
    }

    // MARK: The body

    /// Reads a form, or the beginning of one with files, and checks the session's token.
    private func readBody(of visit: inout Visit, as route: Route) async throws(HTTPError) {
        let (head, body) = (visit.request.head, visit.request.body)
        let token: String
        switch route.body {
        case .none: return
        case .bytes: token = head.value(of: "potluck-token") ?? ""
        case .form:
            // Only one form has a description, whose bytes may all be percent-encoded.
            let limit = route.hasDescription ? 3 * PublishedText.byteLimit : Form.byteLimit
            guard head.contentLength <= limit else {
                throw HTTPError(.contentTooLarge, "The form is longer than \(ByteCount(limit)).")
            }
            var bytes: [UInt8] = []
            while let part = try await body.next() { bytes += part }
            guard let text = String(validating: bytes, as: UTF8.self) else { throw Form.notUTF8 }
            visit.form = try Form(encoded: text)
            token = visit.form["token"]
        case .multipart:
            var parts = try MultipartReader(
                body, length: head.contentLength, contentType: head.value(of: "content-type"))
            token = try await parts.nextPart()?.name == "token" ? try await parts.text() : ""
            visit.parts = parts
        }
        guard route.access != .signingIn else { return }
        guard let user = visit.user, user.session.map({ Secret.isEqual(token, $0.token) }) ?? true else {
            throw HTTPError(.forbidden, "This page is out of date; reload it, and try again.")
        }
    }
}

extension Route {
    /// Whether it shows what an account or a source has published.
    fileprivate var isOfPaths: Bool { path.hasPrefix("/:account") && access == .anyone }
    /// Listing a folder is part of downloading it, and has the limits of files. So these handlers limit their other answers themselves.
    fileprivate var mayBeOfFolder: Bool { isOfPaths && !path.hasSuffix(StableName.feed) }
}
