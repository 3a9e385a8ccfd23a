import Claims
import Drawing
import Edge
import Foundation
import Library
import Operations
import Primitives
import Storage
import Synchronization

// Publishing by programs with a token, and folders from the upload page.
extension Visit {
    /// Lists up to this many bytes never have to wait for others.
    private static let shortList = 1 << 20

    func changeTree() async throws -> WebResponse {
        try checkOwn(TreeFolder(checking: form["folder"]).account)
        guard request.head.contentLength <= TreeChange.bodyLimit else { throw TreeChange.tooLarge }
        let length = request.head.contentLength
        defer { site.library.trees.listed.subtract(length, ordering: .relaxed) }
        guard
            site.library.trees.listed.add(length, ordering: .relaxed).newValue <= TreeChange.bodyLimit
                || length <= Self.shortList
        else {
            throw HTTPError(
                .unavailable, "This node is reading other long lists of files; try again in a minute.",
                pause: .seconds(60))
        }
        var view = try await FolderChoices(of: site.library).apply(TreeChange(wholeBody()) { form[$0] })
        view.staying = view.staying.map(visible)
        return try json(view)
    }

    func stageFiles() async throws -> WebResponse {
        guard !form.has("path") else { return try await stageUnlessSecret() }
        guard form["name"].isEmpty else {
            return try await json([stageBody(named: form["name"])])
        }
        guard request.head.contentLength <= PostBatch.bodyLimit.bytes else {
            throw AdminError(.tooLarge, "The files of a batch can have \(PostBatch.contentLimit) together.")
        }
        let files = try PostBatch.files(in: await wholeBody()).map {
            (try postRequest($0.item.name, length: $0.item.length), $0.content)
        }
        return try await json(site.library.stage(.many(files), for: account.name))
    }

    /// The upload page says where a file will be, so that a secret is held back before other nodes learn of it.
    private func stageUnlessSecret() async throws -> WebResponse {
        let path = try TreeFolder(checking: account.name).path(of: form["path"])
        let (name, length) = (TreePath.segments(of: path).last ?? path, request.head.contentLength)
        let (post, body) = (try postRequest(name, length: length), paidBody)
        var (head, rest) = ([UInt8](), body.makeAsyncIterator())
        let wanted = SecretName(name).headLength(ofFileWith: Int64(length))
        while head.count < wanted, let bytes = try await rest.next() { head += bytes }
        let choice = FolderChoices(of: site.library).includes(StableName(account: account.name, name: path))
        let secret = Privacy(ofFile: name, length: post.length) { Array(head.prefix($0)) }
        if let reason = choice == false ? .excluded : choice == nil ? secret : nil {
            // A browser takes an early answer for a lost connection.
            while try await rest.next() != nil {}
            return try json(["heldBack": reason.rawValue])
        }
        let unsent = Mutex<[UInt8]?>(head.isEmpty ? nil : head)
        let whole = AsyncThrowingStream<[UInt8], any Error> { [self] in
            if let head = unsent.withLock({ $0.take() }) { return head }
            var rest = paidBody.makeAsyncIterator()
            return try await rest.next()
        }
        return try await json(site.library.stage(.one(post, whole), for: account.name))
    }

    /// The downloads of each path, or with `folders` their sums. An owner gets those of all accounts and sources.
    func pathDownloadsTable() async throws -> WebResponse {
        try await site.saveDownloads()
        let paths = try await site.library.statisticsIDs(ofPathsOf: account.role == .owner ? nil : account.name)
        let totals = try await site.downloadTotals(of: Array(paths.values.joined()))
        var sums: [String: DownloadTotals] = [:]
        for (path, ids) in paths {
            guard case let own = ids.compactMap({ totals[$0] }), !own.isEmpty else { continue }
            let segments = TreePath.segments(of: path)
            let folders = segments.indices.dropFirst().map { segments[..<$0].joined(separator: "/") + "/" }
            for name in form.has("folders") ? folders : [path] { sums[name] = own.reduce(sums[name] ?? .zero, +) }
        }
        let rows = sums.sorted { $0.key < $1.key }.map {
            "\($0.csvCell),\($1.complete),\($1.partial),\($1.bytes.bytes)\r\n"
        }
        return .csv("path,complete,partial,bytes\r\n" + rows.joined(), named: "downloads")
    }

    /// What other accounts have published is for the owner alone.
    func visible(among claims: [ClaimView]) -> [ClaimView] {
        claims.filter { account.role == .owner || $0.account == account.name }
    }

    /// For the first page after signing in.
    var foldersSection: Markup? {
        var folders = (account.role == .owner ? site.library.sources.settings : [:]).map { (name: $0, facts: $1.place) }
            .sorted { $0 < $1 }
        let tree = records.trees[account.name].flatMap { $0.paths > 0 ? $0 : nil }
        if let tree { folders.insert((account.name, "\(English().files(tree.paths)) · \(tree.stored.shown)"), at: 0) }
        let hasSources = account.role == .owner && !site.library.sources.settings.isEmpty
        if account.role == .owner {
            // Commands and build jobs publish for accounts without a password, and nobody signs in to see it.
            let others = records.accounts.all.filter {
                $0.name != account.name && ($0.password == nil || records.trees[$0.name] != nil)
            }.map(\.name).sorted()
            folders += others.compactMap { name in
                let count = (records.trees[name]?.paths ?? 0) + (records.index.byAccount[name]?.count ?? 0)
                return count > 0 ? (name, English().files(count)) : nil
            }
        }
        guard !folders.isEmpty else { return nil }
        let items: [Markup] = folders.map {
            #"<li><a href="/\#($0.name)/">\#($0.name)/</a><small>\#($0.facts)</small></li>"#
        }
        let path = Markup.field(
            "Folder or file", "path", hint: "Its path below \(account.name)/. It is deleted at once.", "required")
        let deletion: Markup =
            "<details><summary>Delete</summary>\(markup: postForm(to: "/-/trees/delete", path, button: "Delete"))</details>"
        let changed = Markup.field(
            "Source, folder or file", "path", hint: "Such as downloads/1.0/. Readers then get what the source has now.",
            "required")
        let purge = Markup.folded("Purge changed files", postForm(to: "/-/purge", changed, button: "Purge"))
        return .section(
            "Folders", nil,
            #"\#(markup: .list(items))<p><a href="/-/trees/downloads.csv">Downloads of each path as CSV</a> · <a href="/-/trees/downloads.csv?folders">Sums by folder</a></p>\#(if: tree != nil, deletion)\#(if: hasSources, purge)"#
        )
    }

    /// Sources belong to the node, so only an owner may purge them.
    func purgeSource() async throws -> WebResponse {
        guard account.role == .owner else { throw HTTPError(.forbidden, "Only an owner's token may purge a source.") }
        return try await json(site.library.purge(form["path"]))
    }

    func purgeFromForm() async throws -> WebResponse {
        let view = try await site.library.purge(form.line("path", limit: 2000))
        guard view.files > 0 else {
            throw AdminError(
                .unusable,
                "The node remembers no file that begins with “\(view.path.excerpt)”, so there is nothing to purge.")
        }
        return .redirect(to: "/", .purged)
    }

    func deletePath() async throws -> WebResponse {
        var change = TreeChange(try TreeFolder(checking: "\(account.name)/\(form["path"])"))
        (change.deletes, change.keeps) = (true, .zero)
        guard !change.folder.path.isEmpty, case let view = try await site.library.apply(change), view.deleted > 0 else {
            throw AdminError(.unusable, "You have no folder or file “\(form["path"].excerpt)”.")
        }
        if case let names = visible(among: view.staying ?? []).map(\.shownName), !names.isEmpty {
            let remark =
                "The same content stays as \(HumanReadable.list(names.prefix(100).map(\.self), of: names.count))."
            site.remarks.withLock { $0[account.name] = remark }
        }
        return .redirect(to: "/", .removed)
    }

    func checkOwn(_ name: String) throws(HTTPError) {
        guard name == account.name else { throw HTTPError(.forbidden, "You may publish only below /\(account.name)/.") }
    }

    func upload(named name: String) throws -> TreeUpload {
        .one(try postRequest(name, length: request.head.contentLength), paidBody)
    }

    func postRequest(_ name: String, length: Int) throws -> PostRequest {
        _ = try TreePath.checked([name])
        try FileNameCheck.check(name)
        return PostRequest(
            name: name, mediaType: MediaType.of(name: name), length: ByteCount(length),
            replicas: try form.number("copies", in: 0...PublishingOptions.replicasLimit(for: account)))
    }

    var paidBody: AsyncThrowingStream<[UInt8], any Error> {
        AsyncThrowingStream { [site, account, user, body = request.body] in
            let bytes = try await body.next()
            try user?.checkAccess(in: site.library)
            guard let bytes else { return nil }
            try site.library.payForReceiving(bytes.count, by: account)
            return bytes
        }
    }

    private func wholeBody() async throws -> [UInt8] { try await paidBody.reduce(into: []) { $0 += $1 } }

    private func json(_ value: some Encodable) throws -> WebResponse {
        WebResponse(
            .ok, contentType: "application/json", body: Array(try JSONEncoder().encode(value)),
            fields: [("Cache-Control", "no-store")])
    }
}
