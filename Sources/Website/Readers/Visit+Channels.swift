import Catalogue
import Drawing
import Edge
import Operations
import Primitives

// The public pages, feeds and stable names of accounts.
extension Visit {
    /// A collection or a folder may have the same name as a file. A slash at the end then means the former.
    func followName() async throws -> WebResponse {
        let isCollection = try await isFolder() || records.channels[parameters.joined(separator: "/")] != nil
        let publication = records.index.byName[StableName(account: parameters[0], name: parameters[1])]
        guard let publication, !isCollection || !request.head.pathText.hasSuffix("/") else {
            try site.limits.admit(request, by: user?.account.name)
            return try await channelPage()
        }
        guard !publication.isWithdrawn else { throw HTTPError(.gone, "The publisher has withdrawn this file.") }
        var link = FileLink(node: "", file: publication.file, name: publication.name)
        link.account = publication.accountInLinks
        var path = link.path
        let postedAt = try? await site.node.recent().posting(here: publication.file)?.postedAt
        if let since = records.namedFile(publication).since(ifPostedAt: postedAt) {
            path += (link.account == nil ? "?" : "&") + "since=\(since)"
        }
        return WebResponse(
            .found, fields: [("Location", path), ("Cache-Control", "no-cache"), ("Access-Control-Allow-Origin", "*")])
    }

    func channelPage() async throws -> WebResponse {
        guard let channel = try? requestedChannel() else { return try await folderPage() }
        let hasIndex = try await isFolder()
        if hasIndex, records.index.byAccount[channel.account] == nil || redirectToSlash != nil {
            return try await folderPage()
        }
        return try await respondToVisitor { snapshot in
            let (text, index) = (language, hasIndex ? try await index() : nil)
            let (publications, pages) = paginate(records.listed(in: channel, snapshot), in: text)
            let items = publications.compactMap { item(for: $0, snapshot, in: text) }
            let collections: [Markup] = (channel.collection == nil ? records.collections(of: channel.account) : []).map
            {
                #"<a class="button plain" href="\#($0.path)" dir="auto">\#($0.title)</a>"#
            }
            let image = records.imageLink(channel.image, snapshot)
            return Page(
                title: channel.title,
                content: """
                    \(markup: image.map { #"<img class="cover" src="\#($0.path)" alt="">"# })
                    \(markup: .paragraph(channel.summary))
                    <p class="actions"><a class="button" href="\(channel.feedPath)">\(text.word(.feed))</a>\
                    \(each: collections)</p>
                    \(markup: items.isEmpty && !hasIndex ? #"<p class="quiet">\#(text.word(.noFiles))</p>"# : .list(items))
                    \(markup: pages)\(markup: index)
                    """, language: text,
                head: #"<link rel="alternate" type="application/rss+xml" href="\#(channel.feedPath)">"#, isListed: true)
        }
    }

    private func item(for publication: Publication, _ snapshot: NodeSnapshot, in text: any ReaderLanguage) -> Markup? {
        guard let link = publication.link(in: snapshot) else { return nil }
        let start = publication.summary.prefix(200) + (publication.summary.count > 200 ? "…" : "")
        return """
            <li><a href="\(link.pagePath)" dir="auto">\(publication.shownTitle)</a>\
            <small>\(text.date(publication.postedAt)) · \(text.size(publication.length))</small>\
            \(if: !start.isEmpty, #"<p dir="auto">\#(start)</p>"#)</li>
            """
    }

    /// Podcast apps ask for a feed many times a day. If it has not changed, they get only a head.
    func feed() async throws -> WebResponse {
        let channel = try requestedChannel()
        let response = try await site.cache.response(for: channel.feedPath, version: records.version) {
            let xml = Feed(of: channel, records, try await site.node.recent()).xml.text
            return WebResponse(
                .ok, contentType: "application/rss+xml; charset=utf-8", body: Array(xml.utf8),
                fields: [
                    ("ETag", "\"\(Secret.hash(xml).prefix(20))\""), ("Cache-Control", "no-cache"),
                    ("Access-Control-Allow-Origin", "*"), ("Content-Security-Policy", "sandbox; default-src 'none'"),
                ])
        }
        let isKnown = request.head.value(of: "if-none-match")?.contains(response.fields[0].value) == true
        return isKnown ? WebResponse(.notModified, fields: response.fields) : response
    }

    private func requestedChannel() throws(HTTPError) -> Channel {
        guard let channel = records.channels[parameters.joined(separator: "/")] else { throw .notFound }
        return channel
    }
}

extension Records {
    func namedFile(_ publication: Publication) -> NamedFile {
        NamedFile(
            publication.file, name: publication.name, account: publication.accountInLinks,
            namedAt: publication.postedAt,
            earlierNaming: publication.stableName.flatMap { index.earlierNamings[$0] })
    }
}
