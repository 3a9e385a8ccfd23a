import Claims
public import Edge
import Foundation
public import Operations
public import Primitives
import Routing
public import Storage

extension CachedFile: RemoteFile {}

// What the paths of trees and sources lead to.
extension Library: PathBackend {
    public func hasPaths(below segment: String) -> Bool {
        read { $0.trees[segment] != nil } || sources.settings[segment] != nil
    }

    /// A name such as `app.zip.torrent` means a document about `app.zip`, unless a file has it.
    public func file(at request: PathRequest) async throws(HTTPError) -> PathFile? {
        let format = FileFormat(endingOf: request.segments[request.segments.count - 1])
        var absence: HTTPError?
        do {
            if let file = try await find(request, mustBePosted: request.head.asksForHolders) { return file }
        } catch {
            absence = HTTPError(describing: error)
        }
        if let format, absence.map({ [.notFound, .forbidden].contains($0.status) }) ?? true {
            var base = request
            base.segments[base.segments.count - 1].removeLast(format.rawValue.count + 1)
            base.encodedPath =
                request.encodedPath.hasSuffix(format.rawValue)
                ? String(request.encodedPath.dropLast(format.rawValue.count + 1)) : ""
            do {
                if var file = try await find(base, mustBePosted: true) {
                    if case .posted = file.content { file.format = format } else { file.mediaType = format.mediaType }
                    return file
                }
            } catch {
                if HTTPError(describing: error).status == .unavailable { absence = HTTPError(describing: error) }
            }
        }
        if let link = await siteLink(for: request) { return PathFile(.atSite(link), modified: 0) }
        if let absence { throw absence }
        return nil
    }

    /// The link of the file at a path, which is posted if it has not been yet. Its node is empty.
    public func link(at segments: [String], for request: WebRequest) async throws -> FileLink {
        let encoded = "/" + TreePath.encoded(segments.joined(separator: "/"))
        if segments.count == 2,
            let publication = read({ $0.index.byName[StableName(account: segments[0], name: segments[1])] })
        {
            if let reason = refusal(of: publication) { throw HTTPError(reason) }
            var link = FileLink(node: "", file: publication.file, name: publication.name)
            link.account = publication.accountInLinks
            return link
        }
        guard segments.count > 1,
            let file = try await find(PathRequest(segments, encoded: encoded, for: request), mustBePosted: true),
            case .posted(let id) = file.content
        else { throw HTTPError.notFound }
        var link = FileLink(node: "", file: id, name: segments[segments.count - 1])
        link.account = file.ownerInLinks
        return link
    }

    /// The first path that a link's owner has for a file, unless its source has no index pages.
    public func listedPath(of file: FileID, by account: String?) async throws -> String? {
        try await liveClaims(on: file).lazy.filter { [sources] in
            $0.ownerInLinks == account && sources.settings[$0.owner.name ?? ""]?.index != false
        }.compactMap(\.fullPath).first
    }

    private func find(_ request: PathRequest, mustBePosted: Bool) async throws -> PathFile? {
        let name = request.segments[0]
        if let shelf = shelf(named: name, at: request.head) { return try await shelf.file(at: request) }
        guard let source = sources.settings[name] else { return try await file(inTreeAt: request) }
        var wish = try wish(for: request, in: source, mustBePosted: mustBePosted)
        let paths = try await sources.paths(of: name)
        let claim = request.head.value(of: "potluck-site")
        wish.isFromSite = claim.map(sources.isSiteSecret) == true && !mustBePosted
        wish.seenAtSite = request.head.value(of: "potluck-seen")
        // Apache with the lines of version 0.5.0 asks no question first. Requests for the node's name have another host.
        if claim == "1", request.head.hostName == "127.0.0.1" { await paths.noteOutdatedLines() }
        guard await paths.admits(wish, from: request.client) else { throw HTTPError.notFound }
        let isPlaylist = source.streamPart(at: wish.key) == .playlist
        guard !isPlaylist || !mustBePosted, var file = try await paths.file(for: wish) else { return nil }
        if isPlaylist, wish.wantsBytes { await paths.note(viewer: request.client, of: file, at: wish.key) }
        let isForAll = request.head.method == .get && [nil, "bytes=0-"].contains(request.head.value(of: "range"))
        if isForAll, !mustBePosted, !file.isBound, case .unposted(let unposted) = file.content,
            unposted.length > PathFile.smallLimit, unposted.length <= SourcePaths.longestAwaited,
            case let path = TreePath.composed(request.segments), isMirrored(path),
            Self.suitsMirrors(path, length: unposted.length)
        {
            // A mirror can be checked only against a posted file. If that takes longer, this node sends the file meanwhile.
            _ = try? await paths.id(of: file, at: wish.key, mustBePosted: true, within: .seconds(2))
            guard let later = try await paths.file(for: wish) else { return nil }
            file = later
        }
        if wish.wantsBytes, !mustBePosted,
            await paths.join(readersOf: file, at: wish.key, from: request.client, wantsAll: isForAll)
        {
            guard let later = try await paths.file(for: wish) else { return nil }
            file = later
            file.isInCrowd = true
        }
        // A link checker must not make the node fetch a file in order to measure a document about it.
        if mustBePosted, !wish.wantsBytes, source.folder == nil, case .unposted = file.content {
            return PathFile(.unmeasured, modified: 0)
        }
        if case .unposted(let unposted) = file.content,
            mustBePosted || wish.wantsBytes && mayBeDenied(length: unposted.length)
        {
            let id = try await paths.id(of: file, at: wish.key, mustBePosted: mustBePosted)
            guard !isDenied(id) else { throw HTTPError(GoneReason.blocked) }
            if mustBePosted { file = PathFile(.posted(id), modified: file.modified) }
        }
        guard case .posted(let id) = file.content else { return file }
        guard !isDenied(id) else { throw HTTPError(GoneReason.blocked) }
        file.ownerInLinks = ownerInLinks(to: id, of: name)
        return file
    }

    func wish(for request: PathRequest, in source: Source, mustBePosted: Bool) throws -> SourcePaths.Wish {
        let (head, segments) = (request.head, request.segments)
        guard (try? TreePath.checked(segments)) != nil, !request.encodedPath.isEmpty,
            segments.allSatisfy({ !$0.isEmpty && $0.utf8.count <= FileNameCheck.limit }),
            // A folder decides by the names that its links lead to.
            source.folder != nil || Privacy(ofPath: segments.dropFirst(), isFolder: false) == nil
        else { throw HTTPError.notFound }
        guard source.url == nil || head.value(of: "cdn-loop")?.contains(WebClient.loopMark) != true else {
            throw HTTPError(.badGateway, "The source hands this node's own request back to it.")
        }
        if let sites = source.embed,
            let host = head.value(of: "referer").flatMap({ URL(string: $0)?.host()?.lowercased() }),
            host != head.hostName, !Source.hosts(sites, include: host)
        {
            throw HTTPError(
                .forbidden, "The publisher of this file does not let other sites use it; open its address directly.")
        }
        let query = head.queryOfLink.flatMap { $0.isEmpty || mustBePosted ? nil : $0 }
        var key =
            source.url == nil
            ? segments.map(PercentEncoding.encode).joined(separator: "/") : Self.normal(request.encodedPath)
        if source.query == true, let query {
            guard query.utf8.count <= TreePath.limit else {
                throw HTTPError(.uriTooLong, "The link's query is too long.")
            }
            key += "?" + Self.normal(query, keeping: "/?")
        }
        return SourcePaths.Wish(
            key: key, query: source.query == true ? nil : query?.hashValue,
            wantsCheck: ["cache-control", "pragma"].contains {
                head.value(of: $0)?.lowercased().contains("no-cache") == true
            },
            wantsBytes: head.method == .get,
            wantsLaterPart: head.method == .get && head.value(of: "range")?.hasPrefix("bytes=0-") == false
        ) { [sources] in try sources.limits.admit(request.household, at: sources.clock.now()) }
    }

    /// Servers may tell a reserved character from its escape, so these stay as the reader has written them (RFC 9110,
    /// section 4.2.3). All else is written in one way. Empty segments of a path and `.` are left out.
    static func normal(_ text: String, keeping more: String = "") -> String {
        guard !more.isEmpty else {
            return text.split(separator: "/").map { normal(String($0), keeping: "@") }.filter { $0 != "." }.joined(
                separator: "/")
        }
        var (result, rest) = ("", text.utf8[...])
        while let byte = rest.popFirst() {
            let escaped =
                byte == UInt8(ascii: "%") && rest.count >= 2
                ? UInt8(String(decoding: rest.prefix(2), as: UTF8.self), radix: 16) : nil
            if escaped != nil { rest = rest.dropFirst(2) }
            let scalar = Character(Unicode.Scalar(escaped ?? byte))
            let isPlain = scalar.isASCII && (scalar.isLetter || scalar.isNumber || "-._~".contains(scalar))
            let isKept =
                escaped == nil && ("!$&'()*+,=:@" + more).contains(scalar)
                || escaped == nil && scalar == ";" && more != "@"
            result += isPlain || isKept ? String(scalar) : String(format: "%%%02X", escaped ?? byte)
        }
        return result
    }

    // MARK: Folders of sources

    /// For each entry of a folder of a tree or a source, its ID if that is known.
    public func files(among entries: [FolderEntry], at segments: [String]) async throws -> [FileID?] {
        guard sources.settings[segments[0]] != nil else { return entries.map(\.file) }
        return try await sources.paths(of: segments[0]).postedFiles(among: entries, at: Array(segments.dropFirst()))
    }

    /// Nil if the source has no index of this folder. With more than `limit` names, some may be missing.
    public func entries(ofSourceAt segments: [String], limit: Int) async throws -> [FolderEntry]? {
        let (paths, folder) = (try await sources.paths(of: segments[0]), Array(segments.dropFirst()))
        guard paths.pieces.source.index != false, await paths.site == nil, folder.allSatisfy(\.isPrintable),
            paths.pieces.source.folder != nil || Privacy(ofPath: folder, isFolder: true) == nil
        else { return nil }
        do {
            guard let entries = try await paths.pieces.origin.list(folder, limit: limit) else { return nil }
            return deniedFiles.isEmpty ? entries : await paths.withoutDenied(entries, at: folder)
        } catch let failure as OriginFailure { throw failure.refusal }
    }
}
