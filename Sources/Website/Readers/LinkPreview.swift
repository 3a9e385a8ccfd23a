import Catalogue
import Drawing
import Edge
import Foundation
import Library
import Operations

/// What other sites show for a link to a page (Open Graph and oEmbed).
struct LinkPreview {
    var title: String
    var summary: String
    var site: String
    var page: String
    var image: String?
    var imageFacts: ImageFacts?
    var media: (kind: PlayerKind, link: FileLink)?
    /// Set for a file of a tree or a source.
    var path: [String]?
    var subtitles: [Subtitle] = []

    var tags: Markup {
        var values = [
            ("type", "website"), ("title", title), ("description", summary.isEmpty ? site : Notes(summary).excerpt),
            ("site_name", site), ("url", page),
        ]
        if let image { values.append(("image", image)) }
        // With `og:audio` or `og:video`, messengers would fetch the whole file.
        return
            #"\#(each: values.map { #"<meta property="og:\#($0)" content="\#($1)">"# })<meta name="twitter:card" content="summary">"#
    }

    func oEmbed(maxWidth: Int?, maxHeight: Int?) throws -> [UInt8] {
        var values: [String: Any] = [
            "version": "1.0", "type": "link", "title": title, "author_name": site, "provider_name": "Potluck",
        ]
        if let image, let size = imageFacts, size.width <= maxWidth ?? .max, size.height <= maxHeight ?? .max {
            values.merge(["thumbnail_url": image, "thumbnail_width": size.width, "thumbnail_height": size.height]) {
                $1
            }
        }
        if let (kind, link) = media {
            let width = min(
                PlayerKind.usualWidth, maxWidth ?? .max, kind == .video ? maxHeight.map { $0 * 16 / 9 } ?? .max : .max)
            values["type"] = kind == .video ? "video" : "rich"
            values["html"] = kind.frame(playing: link, at: path, title: title, width: width).text
            (values["width"], values["height"]) = (width, kind.height(forWidth: width))
        }
        return Array(
            try JSONSerialization.data(withJSONObject: values, options: [.sortedKeys, .withoutEscapingSlashes]))
    }
}

extension Records {
    /// A publication's own image, or else that of its show.
    func cover(of publication: Publication?, _ snapshot: NodeSnapshot) -> Publication? {
        guard let publication else { return nil }
        return [publication.image, channel(of: publication)?.image, channels[publication.account]?.image]
            .compactMap { $0.flatMap { publications[$0] } }.first { $0.posting(in: snapshot) != nil }
    }
}

extension Visit {
    /// - Parameter link: with the file's name.
    func preview(of link: FileLink, type: String, _ description: FileDescription?, at path: [String]? = nil) async
        -> LinkPreview
    {
        var preview = LinkPreview(
            title: description?.publication.shownTitle ?? link.name, summary: description?.publication.summary ?? "",
            site: description?.channel?.title ?? site.settings.name, page: link.page,
            image: description?.cover?.description,
            imageFacts: description?.coverFacts?.image, media: PlayerKind(type).map { ($0, link) },
            path: path, subtitles: description?.subtitles ?? [])
        guard let kind = preview.media?.kind, description == nil || path != nil || form.has("path") else {
            return preview
        }
        if path == nil { preview.path = await self.path(of: link) }
        if kind == .video, let path = preview.path { preview.subtitles += await subtitles(besideFileAt: path) }
        return preview
    }

    func embedding() async throws -> WebResponse {
        guard ["", "json"].contains(form["format"]) else {
            throw HTTPError(.notImplemented, "Only the format json is supported.")
        }
        let body = try await requestedPreview().oEmbed(
            maxWidth: form.number("maxwidth", in: 1...100_000), maxHeight: form.number("maxheight", in: 1...100_000))
        return WebResponse(
            .ok, contentType: "application/json", body: body,
            fields: [("Cache-Control", "no-store"), ("Access-Control-Allow-Origin", "*")])
    }

    /// The only page that other sites may put into a frame. Its URL may contain the key of a private link.
    func embeddedPlayer() async throws -> WebResponse {
        let shown = try await requestedPreview()
        guard let (kind, link) = shown.media else { throw HTTPError.notFound }
        let page: Markup = """
            <!doctype html>
            <html lang="\(language.tag)"><meta charset="utf-8"><meta name="robots" content="noindex">
            <title>\(shown.title)</title>\(markup: Asset.player.scriptElement)
            <style>audio,video{position:fixed;inset:0;width:100%;height:100%}video{background:#000}</style>
            \(markup: kind.markup(playing: link.path, poster: shown.image, tracks: Subtitle.tracks(shown.subtitles, in: language)))
            </html>

            """
        let policy = """
            default-src 'none'; script-src '\(Asset.player.integrity)'; style-src 'unsafe-inline'; \
            connect-src http: https:; img-src http: https:; media-src http: https: blob:; form-action 'none'; base-uri 'none'
            """
        return WebResponse(
            .ok, contentType: "text/html; charset=utf-8", body: Array(page.text.utf8),
            fields: [
                ("Content-Security-Policy", policy), ("Referrer-Policy", "no-referrer"), ("Cache-Control", "no-store"),
            ])
    }

    /// The preview of the link or path in the parameter `url`.
    private func requestedPreview() async throws -> LinkPreview {
        var given = FileLink(form["url"])
        let path = given == nil ? StableName(link: form["url"]).map { TreePath.segments(of: "\($0)") } : nil
        if let path { given = try await site.library.link(at: path, for: request) }
        guard var link = given, !link.file.isPrivate else { throw HTTPError.notFound }
        var snapshot = try await site.node.recent()
        if path != nil, snapshot.posting(of: link.target) == nil { snapshot = try await site.node.current() }
        if path == nil, let next = site.library.successor(of: link.target, account: link.account)?.link(in: snapshot) {
            link = next
        }
        guard let posting = snapshot.posting(of: link.target) else { throw HTTPError.notFound }
        let permit = site.library.permit(
            for: link.target, of: posting.publisher, linkedAs: Array(link.name.utf8), by: link.account,
            isClaimedByMember: snapshot.isPostedByMember(link.target))
        guard permit.access.refusal == nil else { throw HTTPError.notFound }
        let publication = permit.publication(for: nil).flatMap { records.publications[$0] }
        let description = await description(
            of: link.target, from: posting.publisher, as: publication, by: link.account, snapshot)
        (link.node, link.name) = (
            description?.site ?? snapshot.siteURL, permit.name ?? description?.publication.name ?? posting.name
        )
        return await preview(
            of: publication?.link(in: snapshot) ?? link, type: description?.publication.shownType ?? posting.mediaType,
            description, at: path)
    }
}
