import Catalogue
import NIOCore
import Primitives
import Routing

// Sends the files of trees and sources at their paths, or redirects their readers to other holders.
extension Connection {
    func answer(path segments: [String], of website: any WebsiteBackend) {
        // The owner's own pages stay open, so that a block can be undone.
        if [.get, .head].contains(head.method), let name = segments.first, !["-", "robots.txt"].contains(name),
            !head.isSignedByNode,
            !isOfMember(name), refuseIfBlocked(by: services.own, isForFile: false)
        {
            return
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
        ask { () async -> Result<PathFile?, HTTPError> in
            do throws(HTTPError) { return .success(try await paths.file(at: request)) } catch {
                return isFolder && [.notFound, .gone, .forbidden].contains(error.status)
                    ? .success(nil) : .failure(error)
            }
        } then: { connection, result in
            switch result {
            case .success(var file?):
                // The links in an index are relative to its folder.
                file.isBound = file.isBound || isFolder
                connection.answer(file, named: Array(name.utf8))
            case .success(nil): connection.pass(to: website, segments: segments)
            case .failure(let error): connection.refuse(error)
            }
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
            guard !refuseIfBlocked(by: services.own) else { return }
            answerBytes(
                of: Resource(unposted, at: RequestedLink(unposted.id, name: name, from: .path(file)), head, shared))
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

    /// Programs such as pacman add an ending to the address that they were sent to, and mean a neighbour of the path
    /// that they have asked for. So a redirect's address ends with that path.
    /// - Returns: whether the request is of this kind, and has been sent back to the publisher.
    func followNeighbour(of file: RoutingFile, at link: RequestedLink) -> Bool {
        guard let path = neighbour(of: link), let url = url(of: path, by: file.publisher) else { return false }
        respond(bare: .found, contentLength: 0) {
            $0.writeStaticString("Location: ")
            $0.write(url: url.utf8)
            $0.write(encodingPath: path)
            $0.writeStaticString("\r\nCache-Control: no-store\r\nAccess-Control-Allow-Origin: *\r\n")
        }
        return true
    }

    /// The path that the request means, if it is that of a neighbour.
    func neighbour(of link: RequestedLink) -> [UInt8]? {
        guard let path = head.decodedQueryValue("at"), let name = path.split(separator: UInt8(ascii: "/")).last,
            name.count > link.name.count, name.starts(with: link.name)
        else { return nil }
        return path
    }

    private func url(of path: [UInt8], by publisher: NodeID) -> String? {
        guard publisher != services.own else { return "" }
        let name = String(decoding: path.split(separator: UInt8(ascii: "/")).first ?? [], as: UTF8.self)
        return services.paths?.networkURL(ofName: name, of: publisher)
            ?? services.routing.url(of: publisher, isSecure: isSecure)
    }

    func refuseAtPath(_ request: FileRequest, because failure: SendFailure) {
        switch failure {
        case .unreadable where request.resource.isUnposted:
            askToRetry(after: .busyPause, "This file has just changed at its source, or has not arrived from there.")
        case .unreadable: refuseUnreadable()
        case .noMemory: refuseWithoutMemory()
        case .overQuota(let reason, let pause, let sentence):
            noteRefusal(reason)
            askToRetry(.tooManyRequests, after: pause, sentence)
        case .unaffordable:
            request.resource.path?.note(.refused)
            // A reader who comes back has the file copied.
            let pause = max(.seconds(1), untilAffordable(request))
            askToRetry(
                after: request.resource.isUnposted ? min(pause, .unreachablePause) : pause,
                "Only this node can send this file now, and it has no allowance left for it.")
        }
    }
}
