import Catalogue
import Primitives
import Routing

extension Connection {
    /// Sends a reader from a stable name straight to another holder, or refuses to resume an earlier file of that name. Returns false in
    /// all other cases: the website then redirects to the file's link at this node, which has all the other answers.
    func followStableName(hasWaited: Bool) -> Bool {
        guard head.method == .get || head.method == .head, !head.isSignedByNode, let named = namedFile,
            !PathFile.isBound(named.name), let file = services.routing.file(named.file), file.publisher == services.own,
            !file.id.isPrivate
        else { return false }
        noteProxy()
        guard !refuseOtherVersion(atStableNameOf: file) else { return true }
        // The command `get` of version 0.2 needs the link at this node. It is known by not having a `User-Agent`.
        guard head.method == .get, head.queryOfLink == nil, head.has("user-agent"), !head.has("if-none-match"),
            !head.has("if-modified-since")
        else { return false }
        let link = RequestedLink(file.id, name: Array(named.name.utf8), from: .stableName(named))
        let resource = Resource(file, at: link, head, shared)
        guard resource.budgetRenewal(shared) == nil, !mayHaveMirrors(resource) else { return false }
        guard !refuseIfBlocked(by: file.publisher) else { return true }
        guard !tryRedirectOnWget() else { return true }
        let request = FileRequest(head, for: resource, from: client, isResolved: hasWaited)
        guard request.range != .unsatisfiable, head.precondition(for: resource.tag, modified: resource.modified) == .met
        else { return false }
        let (action, _, notes) = route(request, limit(on: request), isOnlyForRedirect: true)
        switch action {
        case .redirect(let node, let url): redirect(request, to: node, at: url, after: [], notes)
        case .wait:
            ask { [backend = services.backend] in
                await backend.resolve(file.id)
            } then: { connection, _ in
                connection.answer(hasWaited: true)
            }
        case .serve, .notFound, .gone, .exhausted, .retry: return false
        }
        return true
    }

    private var namedFile: NamedFile? {
        let slash = UInt8(ascii: "/")
        guard let middle = decodedPath.firstIndex(of: slash), head.bytes[head.path].last != slash else { return nil }
        let account = String(decoding: decodedPath[..<middle], as: UTF8.self)
        guard !isOfMember(account) else { return nil }
        return services.website?.file(named: String(decoding: decodedPath[(middle + 1)...], as: UTF8.self), of: account)
    }
}
