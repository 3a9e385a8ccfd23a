import Catalogue
import Drawing
import Edge
import Library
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
        if let reason = site.library.refusal(of: publication) { throw HTTPError(reason) }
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
        if hasIndex,
            channel.key != parameters.joined(separator: "/") || records.index.byAccount[channel.account] == nil
                || redirectToSlash != nil
        {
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
                    \(markup: .notes(channel.summary))
                    <p class="actions"><a class="button" href="\(channel.feedPath)">\(text.word(.subscribe))</a>\
                    \(each: collections)</p>
                    \(markup: items.isEmpty && !hasIndex ? #"<p class="quiet">\#(text.word(.noFiles))</p>"# : .list(items))
                    \(markup: pages)\(markup: index)
                    """, language: text,
                head: head(of: channel, snapshot), isListed: true, cover: image?.path)
        }
    }

    private func item(for publication: Publication, _ snapshot: NodeSnapshot, in text: any ReaderLanguage) -> Markup? {
        guard let link = publication.link(in: snapshot) else { return nil }
        let start = Notes(publication.summary).excerpt
        return """
            <li><a href="\(link.pagePath)" dir="auto">\(publication.shownTitle)</a>\
            <small>\(text.facts(of: publication)) · <a href="\(link.path)" dir="auto">\(link.name)</a></small>\
            \(if: !start.isEmpty, #"<p dir="auto">\#(start)</p>"#)</li>
            """
    }

    func head(of channel: Channel, _ snapshot: NodeSnapshot) -> Markup {
        let preview = LinkPreview(
            title: channel.title, summary: channel.summary, site: site.settings.name,
            page: snapshot.siteURL + channel.path, image: records.imageLink(channel.image, snapshot)?.description)
        return #"<link rel="alternate" type="application/rss+xml" href="\#(channel.feedPath)">\#(markup: preview.tags)"#
    }

    /// A collection can also be opened by its title, and in capitals.
    func requestedChannel() throws(HTTPError) -> Channel {
        if let channel = records.channels[parameters.joined(separator: "/")] { return channel }
        let typed = parameters.dropFirst().joined().lowercased()
        guard
            let channel = records.collections(of: parameters[0]).first(where: {
                $0.collection == typed || $0.title.lowercased() == typed
            })
        else { throw .notFound }
        return channel
    }

    /// Leads from an account's name as people type it to the name in its links.
    var redirectToAccount: WebResponse? {
        guard let name = records.account(inPath: parameters[0]), name != parameters[0] else { return nil }
        let rest =
            request.head.pathText.drop { $0 == "/" }.drop { $0 != "/" }
            + (request.head.queryText.map { "?" + $0 } ?? "")
        return WebResponse(.found, fields: [("Location", "/\(name)\(rest)"), ("Cache-Control", "no-cache")])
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
