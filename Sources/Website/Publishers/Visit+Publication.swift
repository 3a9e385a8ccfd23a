import Catalogue
import Drawing
import Edge
import Foundation
import Library
import Operations
import Primitives
import Storage

// A publisher's page for one file.
extension Visit {
    func publicationPage() async throws -> WebResponse {
        let (publication, snapshot) = (try ownPublication(), try await site.node.recent())
        let path = "/-/files/\(publication.id)"
        let withdrawal = Markup.section(
            "Withdraw",
            "Its links stop working, and any copies on other nodes are deleted."
                + (publication.isEpisode ? " Its transcript and other documents with its name are withdrawn too." : ""),
            button("Withdraw this file", to: path + "/withdraw", asking: "Withdraw “\(publication.name)” for good?"))
        guard let link = publication.link(in: snapshot), let posting = publication.posting(in: snapshot) else {
            let isDenied = site.library.isDenied(publication.file) && !publication.isWithdrawn
            let statistics = try await statistics(of: publication)
            let downloads = Markup.section(
                "Downloads", Self.countingAdvice, statistics.markup(csv: path + "/downloads.csv"))
            return respond(
                .ok,
                Page(
                    title: publication.shownTitle,
                    lead: isDenied
                        ? "The owner of this node has blocked this file for legal reasons."
                        : "This file was withdrawn, or has expired.",
                    content: "\(markup: .figures(statistics.figures))\(markup: downloads)\(if: isDenied, withdrawal)"))
        }
        let live = try await liveSections(of: publication)
        let player = PlayerKind(publication.shownType)
        let copies = Markup.section(
            "Copies", nil,
            """
            \(markup: live[1].markup)
            <figure class="map">\(markup: live[2].map(label: "A map of the nodes that hold this file"))\
            </figure>
            """)
        let facts = [
            publication.length.shown, publication.duration.map(PlayerKind.clock),
            publication.hold == nil ? "published on \(publication.shownDate.shownDate)" : nil,
            publication.expires.map { "expires on \($0.shownDate)" },
            posting.file.isPrivate ? "private" : nil,
        ].compactMap(\.self).joined(separator: " · ")
        // The browser cannot know that a document follows an unpublished episode.
        let isHeldUpload = Notice(rawValue: form["done"]) == .posted && !publication.isListed
        return respond(
            .ok,
            Page(
                title: publication.shownTitle,
                lead:
                    #"\#(facts) · <a href="\#(link.pagePath)">page for readers</a>\#(if: publication.standsAlone, ##" · <a href="#details">edit</a>"##)"#,
                content: """
                    <div data-events="\(path)/events?state=\(live.state)"></div>
                    \(markup: state(of: publication))\(markup: player == nil ? nil : coverWarning(publication.image))
                    \(markup: sharing(publication, link, player, snapshot))\(markup: live[0].markup)
                    \(markup: .section("Downloads", Self.countingAdvice, live[3].markup))
                    \(if: publication.standsAlone, detailsForm(of: publication, snapshot))
                    \(markup: copies)\(markup: earlierVersions(of: publication, snapshot))\(markup: withdrawal)
                    """, notice: isHeldUpload ? Notice.saved.markup : nil, hasScript: true))
    }

    private func state(of publication: Publication) -> Markup? {
        let zone = site.settings.timeZone()
        let time =
            publication.shownDate.fieldText(in: zone).replacing("T", with: " at ")
            + " (\(zone == .gmt ? "UTC" : zone.identifier))"
        let sentence = publication.hold.map {
            $0 == .draft ? "This is a draft: it is on no page and in no feed." : "This appears on \(time)."
        }
        return sentence.map {
            #"<p class="notice">\#($0) Its link works already. Other nodes make no copies until it is public.</p>"#
        }
    }

    private func earlierVersions(of publication: Publication, _ snapshot: NodeSnapshot) -> Markup? {
        let items: [Markup] = records.earlierVersions(of: publication).compactMap { old in
            old.link(in: snapshot).map {
                """
                <li><a href="\($0.path)" dir="auto">\(old.name)</a><small>\(old.length.shown)</small>\
                \(markup: button("Withdraw", to: "/-/files/\(old.id)/withdraw", asking: "Withdraw this replaced file?"))</li>
                """
            }
        }
        return items.isEmpty
            ? nil : .section("Replaced files", "Apps and pages that have their links still get them.", .list(items))
    }

    func publicationEvents() async throws -> WebResponse {
        let publication = try ownPublication()
        return try await events(every: .seconds(1)) { try await liveSections(of: publication) }
    }

    /// The key figures, the sentence about the copies, the marks on the map, and the downloads.
    private func liveSections(of publication: Publication) async throws -> [LiveSection] {
        let detail = try await site.node.recent().file(publication.file)
        let statistics = try await statistics(of: publication)
        let holders = (detail?.holders ?? []).filter(\.isAlive)
        let figures =
            statistics.figures + [
                ("\(detail?.file.replicas ?? 0) of \(detail?.file.replicasWanted ?? 0)", "copies on other nodes")
            ]
        let nodes = holders.compactMap { holder in
            holder.place.map {
                WorldMap.Node(
                    name: holder.node.shown, place: $0, share: ByteCount(100),
                    spent: ByteCount(holder.isComplete ? 60 : 0),
                    isUp: true, note: holder.isComplete ? "has the file" : "is copying the file")
            }
        }
        return [
            LiveSection(id: "figures", content: "\(markup: statistics.savings)\(markup: .figures(figures))"),
            LiveSection(
                id: "holders", content: #"<p class="take">\#(Self.sentence(about: holders, detail?.file))</p>"#),
            LiveSection(id: "marks", content: .marks(naming: nodes)),
            LiveSection(id: "downloads", content: statistics.markup(csv: "/-/files/\(publication.id)/downloads.csv")),
        ]
    }

    private static func sentence(about holders: [HolderView], _ file: FileView?) -> String {
        guard let file else { return "The file is no longer offered." }
        func names(_ isComplete: Bool) -> String {
            // Each name keeps its own writing direction.
            holders.filter { $0.isComplete == isComplete }.map { "\u{2068}\($0.node.shown)\u{2069}" }.joined(
                separator: ", ")
        }
        let isLimited = (file.replicasPossible ?? .max) < file.replicasWanted && file.replicas < file.replicasWanted
        return "The file is at \(names(true))."
            + (names(false).isEmpty ? "" : " It is being copied to \(names(false)).")
            + (isLimited ? " More copies follow when more nodes can take one." : "")
    }

    private func statistics(of publication: Publication) async throws -> FileStatistics {
        let counts = try await site.downloads(of: publication.statisticsIDs)
        let exchange = try await site.library.database.perform { database in
            try publication.statisticsIDs.reduce(into: [Int: ExchangeTotals]()) {
                try $0.merge(database.exchangeByDay(of: $1), uniquingKeysWith: +)
            }
        }
        let speed = try await site.readerSpeed(of: publication.statisticsIDs)
        return FileStatistics(counts, exchange: exchange, speed: speed, today: site.now().day)
    }

    func downloadsTable() async throws -> WebResponse {
        let publication = try ownPublication()
        return .csv(try await statistics(of: publication).csv(of: publication.name), named: "downloads")
    }

    /// People who get a link to audio or video want its page, and those who get another link want the file.
    private func sharing(_ publication: Publication, _ link: FileLink, _ player: PlayerKind?, _ snapshot: NodeSnapshot)
        -> Markup
    {
        let title = publication.shownTitle
        var links = [("Link", "\(link)"), ("Link to its page", snapshot.siteURL + link.pagePath)]
        if player != nil { links = [links[1], ("Link to the file itself", "\(link)")] }
        var snippets = [Markup.copyable(links[1].0, links[1].1)]
        if let name = publication.stableName, records.index.byName[name]?.id == publication.id {
            snippets.append(
                .copyable("Link to the latest file of this name", snapshot.siteURL(of: name.account) + name.path))
        }
        snippets.append(.copyable("HTML link", (#"<a href="\#(link)">\#(title)</a>"# as Markup).text))
        if let player {
            let poster = records.cover(of: publication, snapshot)?.link(in: snapshot)?.description
            let frame = player.frame(playing: link, title: title, width: PlayerKind.usualWidth)
            snippets.append(.copyable("Embedded player, which goes on if a node fails", frame.text))
            snippets.append(.copyable("HTML player", player.snippet(playing: "\(link)", poster: poster).text))
        }
        let escaped = title.unicodeScalars.map { "\\[]<>*_`&~".unicodeScalars.contains($0) ? "\\\($0)" : "\($0)" }
        snippets.append(.copyable("Markdown", "[\(escaped.joined())](\(link))"))
        let warning = "This node has no certificate yet, so browsers block these links on pages with https."
        if !link.node.hasPrefix("https:") { snippets.append(#"<p class="take">\#(warning)</p>"#) }
        return
            "\(markup: .mainLink(links[0].0, links[0].1))\(markup: .folded("More links, and code for your site", "\(each: snippets)"))"
    }

    func withdrawPublication() async throws -> WebResponse {
        let publication = try ownPublication()
        try await site.library.change { $0.withdraw(publication.id) }
        return .redirect(
            to: publication.replacedIn.map { "/-/files/\($0)" } ?? "/",
            try await site.node.current().posting(here: publication.file) != nil ? .shared : .withdrawn)
    }

    /// An owner may open the publications of all accounts.
    func ownPublication() throws(HTTPError) -> Publication {
        guard let publication = records.publications[parameters[0]],
            publication.account == account.name || account.role == .owner
        else { throw .notFound }
        return publication
    }
}
