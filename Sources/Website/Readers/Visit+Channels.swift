import Drawing
import Edge
import Library
import Operations

// The public pages, feeds and stable names of accounts.
extension Visit {
    /// A collection or a folder may have the same name as a file. A slash at the end then means the former.
    func followName() async throws -> WebResponse {
        let shelf = shelf
        guard let target = try await shelf.target(of: parameters[1]), try await !meansCollection else {
            return try await channelPage()
        }
        try site.limits.admitStableName(from: request.household)
        var link = try target.get()
        if request.head.asksForHolders { link += link.contains("?") ? "&mirrorlist" : "?mirrorlist" }
        return WebResponse(
            .found,
            fields: [
                ("Location", link), ("Cache-Control", "no-cache"), ("Access-Control-Allow-Origin", "*"),
            ])
    }

    private var meansCollection: Bool {
        get async throws {
            guard request.head.pathText.hasSuffix("/") else { return false }
            if try await shelf.isFolder(request.segments) { return true }
            return try await shelf.channel(parameters[1]) != nil
        }
    }

    func channelPage() async throws -> WebResponse {
        let shelf = shelf
        guard let channel = try await requestedChannel() else { return try await folderPage() }
        guard !form.has("format") || parameters.count > 1 else { return try await folderList() }
        let hasIndex = try await shelf.isFolder(request.segments)
        if hasIndex,
            channel.key != parameters.joined(separator: "/") || !shelf.hasPublications || redirectToSlash != nil
                || form.has("format")
        {
            return try await folderPage()
        }
        try site.limits.admit(request, by: user?.account.name)
        let response = try await respond(caching: "\(request.head.pathText) \(form["page"])") {
            let (text, index, listing) = try await (language, hasIndex ? index() : nil, shelf.listing(of: channel))
            let companions = Companions(among: listing.items.map(\.publication))
            let byEpisode = Dictionary(grouping: listing.items) { companions.episode(of: $0.publication)?.id }
            let (shown, pages) = paginate(byEpisode[nil] ?? [], in: text)
            let items = shown.map { item(for: $0, with: byEpisode[$0.publication.id] ?? [], in: text) }
            let collections: [Markup] = listing.collections.map {
                #"<a class="button plain" href="\#($0.path)" dir="auto">\#($0.title)</a>"#
            }
            let names = channel.collection == nil ? try await stableNames(in: listing, text) : nil
            return Page(
                title: channel.title,
                content: """
                    \(markup: .notes(channel.summary))
                    <p class="actions"><a class="button" href="\(channel.feedPath)">\(text.word(.subscribe))</a>\
                    \(each: collections)</p>
                    \(markup: items.isEmpty && !hasIndex ? #"<p class="quiet">\#(text.word(.noFiles))</p>"# : .list(items))
                    \(markup: pages)\(markup: index)\(markup: names)
                    """, language: text,
                head: head(of: listing), isListed: true,
                hasScript: shown.count { PlayerKind($0.publication.shownType) != nil } > 1, cover: listing.cover?.path)
        }
        try site.limits.admit(response, to: request, by: user?.account.name)
        return response
    }

    /// Programs that copy a folder take the links directly below its address, and do not turn pages.
    private func stableNames(in listing: Listing, _ text: any ReaderLanguage) async throws -> Markup? {
        let listed = listing.items.compactMap(\.publication.stableName?.name)
        let names = try await shelf.stableNames().intersection(listed).sorted()
        let links: [Markup] = names.map {
            #"<a href="\#(StableName(account: listing.channel.account, name: $0).path)" dir="auto">\#($0)</a><br>"#
        }
        return names.isEmpty ? nil : .folded(text.files(names.count), "<p>\(each: links)</p>")
    }

    private func item(for item: Listing.Item, with companions: [Listing.Item], in text: any ReaderLanguage) -> Markup {
        let (publication, link, start) = (item.publication, item.link, Notes(item.publication.summary).excerpt)
        let files: [Markup] = ([item] + companions).map {
            #" · <a href="\#($0.link.path)" dir="auto">\#($0.link.name)</a>"#
        }
        let player = PlayerKind(publication.shownType)?.markup(inList: link.path, titled: publication.shownTitle)
        return """
            <li><a href="\(link.pagePath)" dir="auto">\(publication.shownTitle)</a>\
            <small>\(text.facts(of: publication))\(each: files)</small>\
            \(if: !start.isEmpty, #"<p dir="auto">\#(start)</p>"#)\(markup: player)</li>
            """
    }

    func head(of listing: Listing) -> Markup {
        let channel = listing.channel
        let preview = LinkPreview(
            title: channel.title, summary: channel.summary, site: site.settings.name,
            page: listing.site + channel.path, image: listing.cover?.description)
        return #"<link rel="alternate" type="application/rss+xml" href="\#(channel.feedPath)">\#(markup: preview.tags)"#
    }

    /// A collection can also be opened by its title, and in capitals.
    func requestedChannel() async throws -> Channel? {
        if let channel = try await shelf.channel(parameters.dropFirst().first) { return channel }
        let typed = parameters.dropFirst().joined().lowercased()
        return try await shelf.collections().first { $0.collection == typed || $0.title.lowercased() == typed }
    }

    /// Leads from an account's name as people type it to the name in its links.
    var redirectToAccount: WebResponse? {
        guard let name = member?.name ?? records.account(inPath: parameters[0]), name != parameters[0] else {
            return nil
        }
        let rest =
            request.head.pathText.drop { $0 == "/" }.drop { $0 != "/" }
            + (request.head.queryText.map { "?" + $0 } ?? "")
        return WebResponse(.found, fields: [("Location", "/\(name)\(rest)"), ("Cache-Control", "no-cache")])
    }
}
