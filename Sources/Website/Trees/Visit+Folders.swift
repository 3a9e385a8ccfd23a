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
    /// Checksums cannot be compressed, so a folder with more files only says where they are.
    static let checksumLimit = 200
    static let indexTooLong = HTTPError(
        .forbidden,
        "This folder has more than \(indexLimit) names, too many for an index; open its files by their paths.")

    func folderPage() async throws -> WebResponse {
        let segments = request.segments
        guard try await shelf.isFolder(segments) else { throw HTTPError.notFound }
        if let redirect = redirectToSlash { return redirect }
        guard !form.has("format") else { return try await folderList() }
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
                (
                    "Location",
                    "/\(TreePath.encoded(request.segments.joined(separator: "/")))/"
                        + (request.head.queryText.map { "?" + $0 } ?? "")
                ),
                ("Cache-Control", "no-cache"),
            ])
    }

    /// Empty if the requested path has no files below it. Programs fetch all links of an index, so only its entries are links.
    func index() async throws -> Markup {
        let (shelf, segments, text) = (shelf, request.segments, language)
        let entries = try await shelf.entries(in: segments, limit: Self.indexLimit)
        guard entries.count <= Self.indexLimit else { throw Self.indexTooLong }
        guard !entries.isEmpty else { return "" }
        let keys = entries.map { VersionOrder($0.name) }
        let ordered = entries.indices.sorted { keys[$0] < keys[$1] }.map { entries[$0] }
        let files = ordered.filter { $0.length != nil }
        let checksums = files.count > Self.checksumLimit ? nil : try await shelf.checksums(of: files, in: segments)
        let folders = (segments.count > 1 ? [".."] : []) + ordered.filter { $0.length == nil }.map(\.name)
        let items: [Markup] =
            folders.map { #"<li><a href="\#(PercentEncoding.encode($0))/">\#($0)/</a></li>"# }
            + files.enumerated().map { place, file in
                let hasPage = checksums != nil || PlayerKind(MediaType.of(name: file.name)) != nil
                return Self.item(
                    for: file, page: hasPage ? page(of: file) : nil,
                    checksums.map { Self.checksum($0[place], of: file.name) }, in: text)
            }
        return """
            <form class="wide index">\(markup: .list(items))</form>
            \(markup: try await notes())
            """
    }

    /// A button, unless a browser asks for a tree. A program would fetch the file twice, and a crawler would have a source's hashed.
    private func page(of file: FolderEntry) -> Markup {
        let path = (request.segments + [file.name]).joined(separator: "/")
        let word = language.word(PlayerKind(MediaType.of(name: file.name)) == nil ? .details : .play)
        return file.file == nil || !request.head.acceptsHTML
            ? #" · <button formaction="/-/page" name="path" value="\#(path)">\#(word)</button>"#
            : #" · <a rel="nofollow" href="/-/page?path=\#(TreePath.encoded(path))">\#(word)</a>"#
    }

    private func notes() async throws -> Markup {
        let (appeal, account, text) = (try await shelf.appeal(), request.segments[0], language)
        let mirrors = site.settings.mirrorHosts(request.segments.joined(separator: "/") + "/")
        let snapshot = try await site.node.recent()
        let node = member?.site ?? snapshot.siteURL(of: account)
        let hasSums = site.library.sources.settings[account]?.s3 == nil
        let whole: Markup = """
            <p class="take">\(text.word(.wholeFolderAdvice))</p>
            <p><code>potluck get \(node)/\(TreePath.encoded(request.segments.joined(separator: "/")))/</code></p>
            <p class="take">\(text.word(hasSums ? .checkListAdvice : .checkFolderAdvice))</p>
            <form class="actions">\(if: hasSums, #"<button class="plain" name="format" value="sha256">SHA256SUMS</button>"#)\
            <button class="plain" name="format" value="json">JSON</button></form>
            """
        return """
            <div class="folds">\(markup: .folded(text.word(.wholeFolder), whole))\
            \(markup: appeal?.call(for: account, in: text))\
            \(markup: .thanks(to: mirrors + (appeal?.names(for: account) ?? []), in: text))</div>
            """
    }

    private static func item(for file: FolderEntry, page: Markup?, _ checksum: Markup?, in text: any ReaderLanguage)
        -> Markup
    {
        let date = file.modified.flatMap {
            (0...WallTime.latest.milliseconds / 1000).contains($0) ? text.date(WallTime(milliseconds: $0 * 1000)) : nil
        }
        let facts = [file.length.map(text.size), date].compactMap(\.self).joined(separator: " · ")
        return """
            <li><a href="\(PercentEncoding.encode(file.name))">\(file.name)</a><small>\(facts)\(markup: page)</small>\(markup: checksum)</li>
            """
    }

    /// A file is hashed, or looked up at other nodes, only when a person presses the button.
    private static func checksum(_ digest: Bytes32?, of name: String) -> Markup {
        if let digest { return "<p>SHA-256 <code>\(digest.hexadecimal)</code></p>" }
        return #"<p><button formaction="\#(PercentEncoding.encode(name)).sha256">SHA-256</button></p>"#
    }
}
