import Drawing
import Edge
import Library
import Operations
import Primitives
import Storage

// The index pages of trees and sources.
extension Visit {
    /// Programs would take a part of a longer index for the whole, so such a folder has none.
    static let indexLimit = 20_000
    static let indexTooLong = HTTPError(
        .forbidden,
        "This folder has more than \(indexLimit) names, too many for an index; open its files by their paths.")

    func folderPage() async throws -> WebResponse {
        let segments = request.segments
        guard segments.count == 1 || site.library.hasPaths(below: segments[0]), try await isFolder() else {
            throw HTTPError.notFound
        }
        if let redirect = redirectToSlash { return redirect }
        let key = "\(language.tag) index \(segments.map(PercentEncoding.encode))"
        return try await site.cache.response(for: key, version: records.version) {
            Page(title: segments.joined(separator: "/") + "/", content: try await index(), language: language).response(
                .ok, at: site.settings)
        }
    }

    /// The links of an index are relative, so its own path has to end with a slash.
    var redirectToSlash: WebResponse? {
        guard !request.head.pathText.hasSuffix("/") else { return nil }
        return WebResponse(
            .found,
            fields: [
                ("Location", "/\(TreePath.encoded(request.segments.joined(separator: "/")))/"),
                ("Cache-Control", "no-cache"),
            ])
    }

    /// Empty if the requested path has no files below it.
    func index() async throws -> Markup {
        let up: [Markup] = request.segments.count > 1 ? [#"<li><a href="../">../</a></li>"#] : []
        let (entries, text) = (try await entries(), language)
        let items: [Markup] = (entries.filter { $0.length == nil } + entries.filter { $0.length != nil }).map { entry in
            let (slash, size) = (
                entry.length == nil ? "/" : "", entry.length.map { "<small>\(text.size($0))</small>" as Markup }
            )
            return
                #"<li><a href="\#(PercentEncoding.encode(entry.name) + slash)">\#(entry.name + slash)</a>\#(markup: size)</li>"#
        }
        return items.isEmpty ? "" : .list(up + items)
    }

    private var isSource: Bool { site.library.sources.settings[request.segments[0]] != nil }

    func isFolder() async throws -> Bool {
        isSource
            ? try await site.library.entries(ofSourceAt: request.segments, limit: 0) != nil
            : try await !treeEntries(limit: 1).isEmpty
    }

    private func entries() async throws -> [FolderEntry] {
        guard !isSource else {
            guard let entries = try await site.library.entries(ofSourceAt: request.segments, limit: Self.indexLimit)
            else {
                throw HTTPError.notFound
            }
            if site.library.sources.settings[request.segments[0]]?.s3 != nil {
                site.limits.chargeListing(of: entries.count, to: request)
            }
            guard entries.count <= Self.indexLimit else { throw Self.indexTooLong }
            return entries
        }
        let (entries, snapshot) = (try await treeEntries(limit: Self.indexLimit + 1), try await site.node.recent())
        guard entries.count <= Self.indexLimit else { throw Self.indexTooLong }
        return entries.filter { entry in
            guard let file = entry.file else { return true }
            let name = StableName(
                account: request.segments[0], name: TreePath.composed(request.segments.dropFirst() + [entry.name]))
            return site.library.permit(for: file, at: name).access.refusal == nil && snapshot.posting(here: file) != nil
        }
    }

    private func treeEntries(limit: Int) async throws -> [FolderEntry] {
        let (account, folder) = (request.segments[0], TreePath.composed(request.segments.dropFirst()))
        guard records.trees[account] != nil else { return [] }
        let now = site.now()
        return try await site.library.trees.read { try $0.entries(in: folder, of: account, limit: limit, at: now) }
    }
}
