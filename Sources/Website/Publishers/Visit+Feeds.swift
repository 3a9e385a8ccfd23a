import Drawing
import Edge
import Foundation
import Library
import Operations
import Primitives

// A publisher's pages for feeds and collections. In their paths, a hyphen stands for the account's own feed.
extension Visit {
    func feedsPage() async throws -> WebResponse {
        let snapshot = try await site.node.recent()
        let channels = [records.channels[account.name]].compactMap(\.self) + records.collections(of: account.name)
        let items: [Markup] = channels.map { channel in
            let count = English().files(records.listed(in: channel, snapshot).count)
            return """
                <li><a href="/-/feeds/\(channel.collection ?? "-")" dir="auto">\(channel.title)</a>\
                <small>\(channel.collection == nil ? "Your main feed" : channel.isOwnShow == true ? "A show of its own" : "Collection") · \(count)</small></li>
                """
        }
        let title = field("Title", "title", "required")
        let moving = Markup.section(
            "Move a show here", account.role == .owner ? nil : "The owner of this node can import it for you.",
            account.role == .owner ? #"<p><a href="/-/import">Import a podcast from another host</a></p>"# : "")
        let new = Markup.section(
            "New collection", "A collection has its own page and feed, for example for one podcast.",
            postForm(to: "/-/feeds", "\(markup: title)\(markup: kindField(isOwnShow: true))", button: "Create"))
        return respond(
            .ok,
            Page(
                title: "Your feeds", lead: "Podcast apps and feed readers can follow what you publish.",
                content: "\(markup: .list(items))\(markup: new)\(markup: moving)"))
    }

    private func kindField(isOwnShow: Bool) -> Markup {
        choice(
            "Kind", "kind", [("show", "A show of its own"), ("part", "Also in your main feed")],
            chosen: isOwnShow ? "show" : "part",
            hint: "Your page links to a show of its own once that has a public episode. Its address works before.")
    }

    func addCollection() async throws -> WebResponse {
        let (account, title) = (account.name, try Self.title(in: form))
        let url = try await site.node.recent().siteURL(of: account)
        let name = try await site.library.change { [isOwnShow = form["kind"] == "show"] in
            try $0.addCollection(title, to: account, at: url, isOwnShow: isOwnShow)
        }
        return .redirect(to: "/-/feeds/\(name)", .saved)
    }

    func feedPage() async throws -> WebResponse {
        let (channel, snapshot) = (try ownChannel(), try await site.node.recent())
        let (path, fields) = ("/-/feeds/\(parameters[0])", fields(of: channel, snapshot))
        let links: Markup = """
            \(markup: .mainLink("Feed", snapshot.siteURL(of: channel.account) + channel.feedPath))\
            \(markup: .copyable("Page for readers", snapshot.siteURL(of: channel.account) + channel.path))
            """
        let removal = Markup.section(
            "Remove", "Its page and feed end. Its files stay published.",
            button("Remove this collection", to: path + "/remove", asking: "Remove “\(channel.title)”?"))
        return respond(
            .ok,
            Page(
                title: channel.title, lead: #"<a href="\#(channel.path)">Open the page for readers</a>"#,
                content: """
                    \(each: warnings(about: channel, snapshot))\(markup: .section("Share", nil, links))
                    \(markup: .section("Details", nil, postForm(to: path, hasFiles: true, fields, button: "Save")))
                    \(if: channel.collection != nil, removal)
                    """, hasScript: true))
    }

    private func warnings(about channel: Channel, _ snapshot: NodeSnapshot) -> [Markup] {
        let episodes = FeedItem.all(in: records.listing(of: channel, snapshot)).filter(\.isEpisode).map {
            $0.publication.episode ?? EpisodeDetails()
        }
        let unnumbered = channel.isSerial == true ? episodes.count { $0.kind == .full && $0.number == nil } : 0
        return [
            coverWarning(channel.image), .warning(channel.movedTo.map { "This feed sends its subscribers to \($0)." }),
            .warning(
                channel.image == nil && !episodes.isEmpty ? "Podcast directories refuse a show without an image." : nil),
            .warning(
                unnumbered > 0
                    ? "Apps order a serial by numbers, and \(NumberFormat.count(unnumbered, "episode has", "episodes have")) none."
                    : nil),
        ].compactMap(\.self)
    }

    private func fields(of channel: Channel, _ snapshot: NodeSnapshot) -> Markup {
        // An imported show may have a category that directories no longer list.
        let categories = (Channel.categories.contains(channel.category) ? [] : [channel.category]) + Channel.categories
        let moving = [
            field(
                "Address of the new feed", "movedTo", value: channel.movedTo ?? "",
                hint: "Check it first: apps follow it, and do not come back."),
            checkbox(
                "Only announce it in the feed, without a redirect", "onlyAnnounces",
                isOn: channel.onlyAnnouncesMove == true),
        ]
        let fields: [Markup?] = [
            field("Title", "title", value: channel.title, "required"), descriptionField(channel.summary),
            channel.collection.map { _ in kindField(isOwnShow: channel.isOwnShow == true) },
            field("Author", "author", value: channel.author),
            field(
                "E-mail address", "email", value: channel.email,
                hint: "Some directories send their confirmation there. Everybody can see it in the feed.",
                #"inputmode="email""#),
            field(
                "Web page", "webPage", value: channel.webPage ?? "",
                hint: "If apps should link to a page on another site."),
            field("Language", "language", value: channel.language, hint: "A code such as en, de or pt-BR.", "required"),
            choice(
                "Category", "category", categories.map { ($0, $0.replacing("/", with: " › ")) },
                chosen: channel.category),
            checkbox(
                "A serial: listeners should begin with the first episode", "serial", isOn: channel.isSerial == true),
            checkbox("Contains explicit content", "explicit", isOn: channel.isExplicit),
            checkbox("Also offer each file as a torrent", "torrents", isOn: channel.offersTorrents == true),
            imageField(channel.image, snapshot), extrasField(channel.extras),
            .folded(
                "Move to another host", isOpen: channel.movedTo != nil || refusal?.error.field == "movedTo",
                "\(each: moving)"),
        ]
        return "\(each: fields.compactMap(\.self))"
    }

    func changeFeed() async throws -> WebResponse {
        let old = try ownChannel()
        return try await withFiles(
            limit: 1, each: { _ in Publication.imageLimit },
            { form, files in
                try await saving(form, or: { try await $0.feedPage() }, { try await change(old, by: form, files) })
            })
    }

    private func change(_ old: Channel, by form: Form, _ files: [Upload]) async throws -> WebResponse {
        let changed = try Self.channel(old, changedBy: form)
        let own = URL(web: try await site.node.recent().siteURL)
        let hosts = [own?.host()?.lowercased(), request.head.hostName]
        if let new = changed.movedTo.flatMap({ URL(web: $0) }), new.path().lowercased() == old.feedPath,
            hosts.contains(new.host()?.lowercased()) && new.port == own?.port
                || new.host()?.lowercased() == site.settings.networkName?.lowercased() && new.port == nil
        {
            throw AdminError(
                .unusable, "This is the feed's present address; give the one at its new host.", field: "movedTo")
        }
        try await replaceImage(form, files) { records, replace in
            guard let current = records.channels[old.key] else { return }
            var new = changed
            (new.image, new.attachments, new.held) = (current.image, current.attachments, current.held)
            (new.isEditedSinceHeld, new.exposedHost) = (current.held == nil ? nil : true, nil)
            replace(&new.image)
            records.channels.save(new)
        }
        return .redirect(to: "/-/feeds/\(parameters[0])", .saved)
    }

    private static func channel(_ old: Channel, changedBy form: Form) throws(AdminError) -> Channel {
        var channel = old
        channel.title = try title(in: form)
        channel.summary = try form.texts(after: (old.title, old.summary)).1
        if form.has("webPage") { channel.webPage = try form.url("webPage") }
        if form.has("movedTo") {
            (channel.movedTo, channel.onlyAnnouncesMove) = (try form.url("movedTo"), !form["onlyAnnounces"].isEmpty)
        }
        if form.has("removeExtras") { channel.extras = "" }
        if form.has("kind"), old.collection != nil { channel.isOwnShow = form["kind"] == "show" ? true : nil }
        channel.isSerial = !form["serial"].isEmpty
        channel.author = try form.line("author", limit: PublishedText.titleLimit)
        channel.email = try form.line("email", limit: 254)
        channel.language = try form.line("language", limit: 20).lowercased().replacing("_", with: "-")
        channel.category = form["category"]
        channel.isExplicit = !form["explicit"].isEmpty
        channel.offersTorrents = !form["torrents"].isEmpty
        guard channel.email.isEmpty || channel.email.wholeMatch(of: #/[^@\s]+@[^@\s]+\.[^@\s]+/#) != nil else {
            throw AdminError(.unusable, "“\(channel.email.excerpt)” is not an e-mail address.", field: "email")
        }
        guard channel.language.wholeMatch(of: #/[a-z]{2,3}(-[a-z0-9]{2,8})*/#) != nil else {
            throw AdminError(
                .unusable, "“\(channel.language)” is not a language code; give one such as en or pt-BR.",
                field: "language")
        }
        guard Channel.categories.contains(channel.category) || channel.category == old.category else {
            throw AdminError(.unusable, "“\(channel.category.excerpt)” is not a category; choose one from the list.")
        }
        return channel
    }

    private static func title(in form: Form) throws(AdminError) -> String {
        let title = try form.title
        guard !title.isEmpty else { throw AdminError(.unusable, "A feed needs a title.", field: "title") }
        return title
    }

    func removeCollection() async throws -> WebResponse {
        let channel = try ownChannel()
        guard channel.collection != nil else {
            throw AdminError(.conflict, "Your account’s own feed cannot be removed.")
        }
        try await replaceImage(Form(encoded: "removeImage=on"), []) { records, replace in
            var image = records.channels[channel.key]?.image
            replace(&image)
            let files = records.channels[channel.key]?.ownFiles ?? []
            records.channels[channel.key] = nil
            for file in files { records.withdraw(ifUnused: file) }
            for publication in records.index.byAccount[channel.account] ?? []
            where publication.collection == channel.collection {
                records.publications[publication.id]?.collection = nil
                // The subscribers of the main feed have not asked for this show.
                if channel.isOwnShow == true { records.publications[publication.id]?.feedChoice = .never }
            }
        }
        return .redirect(to: "/-/feeds", .removed)
    }

    private func ownChannel() throws(HTTPError) -> Channel {
        let key = Channel.key(account: account.name, collection: parameters[0] == "-" ? nil : parameters[0])
        guard let channel = records.channels[key] else { throw .notFound }
        return channel
    }
}
