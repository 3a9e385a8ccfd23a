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
                Self.item(for: file, checksums.map { Self.checksum($0[place], of: file.name) }, in: text)
            }
        return """
            <form class="wide index">\(markup: .list(items))</form>
            \(markup: try await notes(hasFiles: !files.isEmpty))
            """
    }

    private func notes(hasFiles: Bool) async throws -> Markup {
        let (appeal, account, text) = (try await shelf.appeal(), request.segments[0], language)
        let mirrors = site.settings.mirrorHosts(request.segments.joined(separator: "/") + "/")
        let checking: Markup = """
            <p class="take">\(text.word(.checkFolderAdvice)) \(text.word(.placeholder))</p>
            <dl class="facts">\(markup: Self.checksumCommands(for: "FILE"))</dl>
            """
        return """
            <div class="folds">\(if: hasFiles, .folded(text.word(.checkHeading), checking))\
            \(markup: appeal?.call(for: account, in: text))\
            \(markup: .thanks(to: mirrors + (appeal?.names(for: account) ?? []), in: text))</div>
            """
    }

    private static func item(for file: FolderEntry, _ checksum: Markup?, in text: any ReaderLanguage) -> Markup {
        let date = file.modified.flatMap {
            (0...WallTime.latest.milliseconds / 1000).contains($0) ? text.date(WallTime(milliseconds: $0 * 1000)) : nil
        }
        let facts = [file.length.map(text.size), date].compactMap(\.self).joined(separator: " · ")
        return """
            <li><a href="\(PercentEncoding.encode(file.name))">\(file.name)</a><small>\(facts)</small>\(markup: checksum)</li>
            """
    }

    /// A file is hashed, or looked up at other nodes, only when a person presses the button.
    private static func checksum(_ digest: Bytes32?, of name: String) -> Markup {
        if let digest { return "<p>SHA-256 <code>\(digest.hexadecimal)</code></p>" }
        return #"<p><button formaction="\#(PercentEncoding.encode(name)).sha256">SHA-256</button></p>"#
    }
}
