import Foundation
import Operations
import Primitives
import Transport

/// Finds the file that a stable name or a stable link leads to, so that commands accept them like other links.
enum StableNameLookup {
    /// The ID of the file, if the text is a stable name or link of the running node.
    static func file(named text: String, at daemon: DaemonClient?) async -> FileID? {
        let (name, isLink) = ((try? StableName(checking: text))?.description, StableName(link: text) != nil)
        guard name != nil || isLink, let names: [StableNameView] = try? await daemon?.ask(AdminAPI.Path.names) else {
            return nil
        }
        let published = names.first { view in
            view.name == name
                || isLink && StableName(link: view.link) == StableName(link: text) && host(view.link) == host(text)
        }?.file
        guard published == nil, let name else { return published }
        return try? await daemon?.ask(AdminAPI.Path.treeFiles, ["name": name]) as FileID?
    }

    /// The link that a stable link of any node redirects to; nil if the text is no stable link.
    /// - Parameter authority: a PEM file with a certificate authority to trust as well.
    static func link(behind text: String, trusting authority: String? = nil) async throws -> FileLink? {
        guard FileLink(text) == nil, let name = StableName(link: text) else { return nil }
        let node = text.prefix { $0 != ":" } + "://" + host(text)
        var request = HTTPClientRequest("HEAD", node + name.path)
        request.usesProxy = true
        request.authority = authority ?? ProcessInfo.processInfo.environment["NODE_TLS_AUTHORITY"]
        request.timeLimit = FileMetadataClient.timeLimit
        guard let answer = try? await HTTPClient().send(request) else {
            throw CommandError("The server \(node.printable) does not answer as a node does; check the link.")
        }
        guard ![429, 503].contains(answer.status) else {
            throw CommandError(
                "The server \(node.printable) cannot send “\(name.description.excerpt)” now; try again later.")
        }
        let fields = answer.head.fields
        // A file of a tree or a source is sent or redirected at its path. A source's tag is not the file's ID.
        if let tag = fields.value(of: "etag").flatMap({ FileID($0.filter { $0 != "\"" }) }) {
            let stated = fields.value(of: "potluck-file").flatMap { FileID($0) }
            let file =
                stated ?? fields.value(of: "location").flatMap { FileLink($0) ?? FileLink(node + $0) }?.file ?? tag
            guard answer.status == 302 || fields.value(of: "repr-digest") != nil else {
                throw CommandError(
                    "The node has not hashed “\(name.description.excerpt)” yet; download it once with curl or a browser."
                )
            }
            var link = FileLink(node: node, file: file, name: TreePath.segments(of: name.name).last ?? "")
            // The plain link may have been somebody else's, and have ended.
            request.url = link.description
            if (try? await HTTPClient().send(request))?.status == 410 { link.account = name.account }
            return link
        }
        guard answer.status == 302, let link = answer.head.fields.value(of: "location").flatMap({ FileLink(node + $0) })
        else {
            throw CommandError(
                answer.status == 410
                    ? "The latest file named “\(name.description.excerpt)” was withdrawn; ask for another link."
                    : "The server \(node.printable) knows no file named “\(name.description.excerpt)”; check the link.")
        }
        return link
    }

    /// The ID of the file that the text leads to, if it is a stable name or link. Otherwise the text itself.
    static func resolve(_ text: String, at daemon: DaemonClient?) async throws -> String {
        if let file = await file(named: text, at: daemon) { return file.description }
        if let daemon, let path = await pathInSource(text, at: daemon) {
            if let file = await file(named: path.description, at: daemon) { return file.description }
            // A link also shows the ID of a file that is not posted. A path's last part would be taken for the name of another file.
            guard StableName(link: text) != nil else {
                throw CommandError(
                    "The source “\(path.account)” has no posted file “\(path.name.excerpt)”; it posts a file when somebody has downloaded it."
                )
            }
        }
        return try await link(behind: text)?.description ?? text
    }

    /// Nil unless the text is a path or a link below a source of the running node.
    private static func pathInSource(_ text: String, at daemon: DaemonClient) async -> StableName? {
        let linked = text.contains("?") ? nil : StableName(link: text)
        guard let path = linked ?? (try? StableName(checking: text)),
            let sources: [SourceView] = try? await daemon.ask(AdminAPI.Path.sources)
        else { return nil }
        return sources.contains { $0.name == path.account && (linked == nil || host($0.link) == host(text)) }
            ? path : nil
    }

    /// For drafts and private episodes, which only their claims tell from files with the same name.
    static func file(claimedAs path: StableName, at daemon: DaemonClient) async throws -> FileID? {
        let namesakes = try await daemon.files(
            matching: FileSearch(names: Array(TreePath.segments(of: path.name).suffix(1))))
        var claimed: [FileID] = []
        for file in namesakes where file.isPostedHere {
            let detail: FileDetailView = try await daemon.ask("\(AdminAPI.Path.files)/\(file.id)")
            if detail.claims?.contains(where: { $0.name == path.description }) == true { claimed.append(file.id) }
        }
        return claimed.count == 1 ? claimed[0] : nil
    }

    private static func host(_ link: String) -> String { link.split(separator: "/")[1].lowercased() }
}
