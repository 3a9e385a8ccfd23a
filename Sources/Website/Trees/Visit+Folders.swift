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
        guard try await shelf.isFolder(segments) else { throw HTTPError.notFound }
        if let redirect = redirectToSlash { return redirect }
        return try await respond(caching: "index \(segments.map(PercentEncoding.encode))") {
            Page(title: segments.joined(separator: "/") + "/", content: try await index(), language: language)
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
        let (entries, text) = (try await shelf.entries(in: request.segments, limit: Self.indexLimit), language)
        guard entries.count <= Self.indexLimit else { throw Self.indexTooLong }
        let items: [Markup] = (entries.filter { $0.length == nil } + entries.filter { $0.length != nil }).map { entry in
            let (slash, size) = (
                entry.length == nil ? "/" : "", entry.length.map { "<small>\(text.size($0))</small>" as Markup }
            )
            return
                #"<li><a href="\#(PercentEncoding.encode(entry.name) + slash)">\#(entry.name + slash)</a>\#(markup: size)</li>"#
        }
        return items.isEmpty ? "" : .list(up + items)
    }
}
