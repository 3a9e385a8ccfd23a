import Catalogue
import Primitives
import Routing
import Serving
import Transport

// Sends the files of trees and sources at their paths, or redirects their readers to other holders.
extension Connection {
    /// A reader is sent from a stable name straight to another holder. Nil if the website has to redirect to the file's link at this
    /// node, which has all the other answers.
    var requestByStableName: FileRequest? {
        let slash = UInt8(ascii: "/")
        guard head.method == .get, !head.isSignedByNode, head.queryOfLink == nil, !head.has("if-none-match"),
            !head.has("if-modified-since"), let middle = decodedPath.firstIndex(of: slash),
            head.bytes[head.path].last != slash,
            case let account = String(decoding: decodedPath[..<middle], as: UTF8.self), !isOfMember(account),
            let named = services.website?.file(
                named: String(decoding: decodedPath[(middle + 1)...], as: UTF8.self), of: account),
            !PathFile.isBound(named.name), let file = services.routing.file(named.file), file.publisher == services.own,
            !file.id.isPrivate
        else { return nil }
        let link = RequestedLink(file.id, name: Array(named.name.utf8), from: .stableName(named))
        let resource = Resource(file, at: link, head, shared)
        let request = FileRequest(head, for: resource, from: client, isResolved: current.waits > 0)
        let isMet = head.precondition(for: resource.tag, modified: resource.modified) == .met
        return isMet && request.range != .unsatisfiable && !mayHaveMirrors(resource) ? request : nil
    }

    func answer(stableName request: FileRequest) {
        noteProxy()
        if gate.isBlocked(head, by: services.own) { refuse(Refusal(.blocked)) } else { serveReader(request) }
    }

    func passToWebsite() {
        guard let (website, segments) = websiteTarget else {
            return refuse(HTTPError(.notFound, "There is nothing at this address."))
        }
        answer(by: website, at: segments)
    }

    func answer(by website: any WebsiteBackend, at segments: [String]) {
        // The owner's own pages stay open, so that a block can be undone.
        if [.get, .head].contains(head.method), let name = segments.first, !["-", "robots.txt"].contains(name),
            !head.isSignedByNode,
            !isOfMember(name), gate.isBlocked(head, by: services.own, isForFile: false)
        {
            return refuse(Refusal(.blocked))
        }
        let isFolder = head.bytes[head.path].last == UInt8(ascii: "/")
        let index = isFolder && head.wantsOwnIndex ? ["index.html"] : []
        let names = isFolder ? segments.filter { !$0.isEmpty } + index : segments
        guard names.count > 1, !isFolder || !index.isEmpty, !head.isSignedByNode, let name = names.last,
            [.get, .head, .options].contains(head.method), let paths = services.paths,
            paths.hasPaths(below: names[0]) || PathFile.isBound(name) || isOfMember(names[0])
        else { return pass(to: website, segments: segments) }
        guard head.method != .options else { return answerPreflight() }
        noteProxy()
        let request = PathRequest(
            segments: names, encodedPath: head.pathText + index.joined(), head: head, client: client,
            connection: isFromProxy ? 0 : number)
        ask(isOftenAtHand: true) { () async -> Result<PathFile?, HTTPError> in
            do throws(HTTPError) { return .success(try await paths.file(at: request)) } catch {
                return isFolder && [.notFound, .gone, .forbidden].contains(error.status)
                    ? .success(nil) : .failure(error)
            }
        } then: { connection, result in
            switch result {
            case .success(var file?):
                // The links in an index are relative to its folder.
                file.isBound = file.isBound || isFolder
                // Caddy has set some fields already, and browsers refuse those of CORS if they come twice.
                file.siteFields?.removeAll { connection.head.value(of: "potluck-has-" + $0.name)?.isEmpty == false }
                let asked = file.siteFields == nil ? name : connection.head.nameAtSite ?? name
                connection.answer(file, named: Array(asked.utf8))
            case .success(nil): connection.pass(to: website, segments: segments)
            case .failure(let error): connection.refuse(error)
            }
        }
    }

    func answerSiteQuestion() {
        let request = PathRequest(
            segments: (try? head.segments()) ?? [], encodedPath: head.pathText, head: head, client: client,
            connection: 0)
        ask(isOftenAtHand: true) { [paths = services.paths] in
            request.head.asksIfRunning ? .node : await paths?.sender(of: request) ?? SiteAnswer.unknown
        } then: { connection, answer in
            if connection.isOnThisMachine { connection.waivePageCost() }
            connection.respond(answer.response)
        }
    }

    func isOfMember(_ segment: String) -> Bool {
        services.networkNameAnswers != nil && services.paths?.isOfMember(segment, at: head) == true
    }

    private func answer(_ file: PathFile, named name: [UInt8]) {
        var file = file
        if currentReader.isCrawler { file.note = { _ in } }
        switch file.content {
        case .posted(let id): answerFile(RequestedLink(id, name: name, from: .path(file)), outcome: nil)
        case .unposted(let unposted):
            guard !gate.isBlocked(head, by: services.own) else { return refuse(Refusal(.blocked)) }
            answerBytes(
                of: Resource(unposted, at: RequestedLink(unposted.id, name: name, from: .path(file)), head, shared))
        case .atSite(let link): redirect(to: link)
        case .unmeasured:
            respond(bare: .ok) {
                $0.writeContent(
                    ContentHeaders(name: String(decoding: name, as: UTF8.self), mediaType: file.mediaType ?? ""))
                $0.write(field: "Cache-Control: ", "no-cache")
                $0.writeSharing()
            }
        }
    }

    /// Sends an object of a bucket to a member that has the same source.
    func answer(object name: String, to member: NodeID) {
        guard let object = Base32.decode(name).flatMap({ services.buckets?.object($0, for: member) }),
            case .unposted(let file) = object.content
        else { return refuse(HTTPError(.notFound, "This node does not share this bucket with your node.")) }
        answerBytes(
            of: Resource(file, at: RequestedLink(file.id, name: [], from: .path(object)), for: member, head, shared))
    }

    /// Where a path of this publisher is.
    func url(of path: [UInt8], by publisher: NodeID) -> String? {
        guard publisher != services.own else { return "" }
        let name = String(decoding: path.split(separator: UInt8(ascii: "/")).first ?? [], as: UTF8.self)
        return services.paths?.networkURL(ofName: name, of: publisher)
            ?? services.routing.url(of: publisher, isSecure: isSecure)
    }
}
