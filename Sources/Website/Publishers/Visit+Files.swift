import Catalogue
import Drawing
import Edge
import Foundation
import Library
import Operations
import Primitives
import Storage

// The first page after signing in: the form for uploads, and the account's files.
extension Visit {
    func filesPage() async throws -> WebResponse {
        let snapshot = try await site.node.recent()
        let all = records.offered(by: account.name, snapshot).filter(\.standsAlone)
        let found = try await chosen(among: all)
        let (publications, pages) = paginate(found, keeping: ["q", "sort"])
        let totals = try await site.downloadTotals(of: publications)
        let (exchange, allowance) = (try await site.periodExchange(snapshot), snapshot.allowance())
        let items = publications.map {
            item(
                for: $0, totals[$0.id] ?? .zero, exchange.byFile[$0.statisticsID],
                SavingsView.time(of: allowance.outlook?.period))
        }
        // The owner's figure includes the files of all accounts, and those posted with a command.
        let own = Set((records.index.byAccount[account.name] ?? []).map(\.statisticsID)).compactMap {
            exchange.byFile[$0]
        }
        let (status, posted) = (snapshot.status(), try await postedSection())
        let steps = firstSteps(snapshot, status)
        let summary = MonthSummary(
            allowance: allowance,
            savings: account.role == .owner ? SavingsView(exchange.byDay.values) : SavingsView(own),
            hasMembers: status.members.alive > 0, isForOwner: account.role == .owner)
        let list = Markup.section(
            (found.count < all.count ? "\(found.count) of " : "") + English().files(all.count), nil,
            "\(markup: searchForm)\(markup: .list(items))\(markup: pages)")
        let troubles = account.role == .owner ? status.problems().count : 0
        let warning: Markup = """
            <p class="problem"><a href="/-/node">\(NumberFormat.count(troubles, "problem needs", "problems need")) \
            your attention.</a></p>
            """
        return respond(
            .ok,
            Page(
                title: "Your files",
                lead: all.isEmpty && foldersSection == nil && posted == nil && steps == nil
                    ? "Publish your first file. You get a link\(if: status.members.alive > 0, ", and other nodes make copies")."
                    : nil,
                content: """
                    \(markup: steps)\(markup: summary.markup)\(if: troubles > 0, warning)
                    \(markup: uploadFields(snapshot))\(markup: unfinishedUploads)\(markup: foldersSection)\(if: !all.isEmpty, list)\(markup: posted)
                    """, hasScript: true))
    }

    private var searchForm: Markup {
        let orders = [
            ("newest", "Newest first"), ("oldest", "Oldest first"), ("title", "Title"), ("downloads", "Most downloads"),
            ("size", "Largest first"),
        ]
        return """
            <form id="search" class="row" role="search" action="/#search">\(markup: .field("Search", "q", value: form["q"], #"type="search""#))\
            \(markup: .choice("Order", "sort", orders, chosen: form["sort"]))<button class="plain">Show</button></form>
            """
    }

    /// Those that have all words of the search in their title or name, in the chosen order.
    private func chosen(among all: [Publication]) async throws -> [Publication] {
        func folded(_ text: String) -> String {
            text.folding(options: [.caseInsensitive, .diacriticInsensitive, .widthInsensitive], locale: nil)
        }
        let words = folded(form["q"]).split(whereSeparator: \.isWhitespace).prefix(10)
        let found = all.filter {
            words.isEmpty || words.allSatisfy(folded("\($0.shownTitle) \($0.name) \($0.state ?? "")").contains)
        }.sorted { $0.shownDate > $1.shownDate }
        switch form["sort"] {
        case "oldest": return found.reversed()
        case "size": return found.sorted { $0.length > $1.length }
        case "title":
            return found.map { (folded($0.shownTitle), $0) }.sorted {
                $0.0.compare($1.0, options: .numeric) == .orderedAscending
            }.map(\.1)
        case "downloads":
            let totals = try await site.downloadTotals(of: found)
            return found.sorted { totals[$0.id]?.count ?? 0 > totals[$1.id]?.count ?? 0 }
        default: return found
        }
    }

    private func item(
        for publication: Publication, _ totals: DownloadTotals, _ exchange: ExchangeTotals?, _ time: String
    ) -> Markup {
        let facts = [
            publication.shownDate.shownDate, publication.length.shown,
            NumberFormat.count(totals.count, "download", "downloads"),
            exchange.flatMap { $0.received > .zero ? "\($0.received.shown) saved \(time)" : nil },
            publication.state,
        ]
        return """
            <li><a href="/-/files/\(publication.id)" dir="auto">\(publication.shownTitle)</a>\
            <small>\(facts.compactMap(\.self).joined(separator: " · "))</small></li>
            """
    }

    /// The script computes the cost of the chosen files from the form's data attributes.
    private func uploadFields(_ snapshot: NodeSnapshot) -> Markup {
        let estimate = snapshot.estimate(length: .zero, replicas: nil)
        let view = site.view(of: account, records, snapshot)
        let room = max(.zero, min(snapshot.roomForUpload(), account.limits.disk.map { $0 - view.stored } ?? .max))
        let left = max(
            .zero, min(estimate.remainingForReplication, account.limits.allowance.map { $0 - view.sent } ?? .max))
        let lifetimes = lifetimes(endingAt: nil)
        let most = PublishingOptions.replicasLimit(for: account)
        let range: Markup = #"type="number" min="0" max="\#(most)""#
        return """
            <form id="upload" class="wide" method="post" action="/-/files" enctype="multipart/form-data" \
            data-room="\(room.bytes)" data-left="\(left.bytes)" data-account="\(account.name)">\(markup: tokenField)
            <label class="drop"><b>Choose files</b><span class="scripted" hidden>or drop files and folders here</span>\
            <input type="file" name="files" multiple></label>
            <label class="scripted" hidden>Or choose a folder<input id="folder" type="file" webkitdirectory></label>
            <p id="cost" class="take" role="status">To make copies, this node sends each file about once. \
            The disk has room for \(room.shown).</p>
            <ul id="queue" class="items"></ul>
            <details><summary>Title, audience and other options</summary><div class="fields">
            \(markup: .field("Title", "title"))
            <div class="unscripted">\(markup: .field("Name in the link", "name", hint: "If you upload one file."))</div>
            \(markup: descriptionField())
            \(markup: collectionField(of: account.name, chosen: nil))
            \(markup: .choice("Audience", "audience", audiences(snapshot)))\(markup: dateField(nil))
            \(markup: .choice("The link expires", "days", lifetimes))
            \(markup: .field("Copies on other nodes", "copies", value: "\(min(estimate.replicas, most))", range))
            </div></details>
            <p><button id="publish">Upload and publish</button></p></form>
            """
    }

    func collectionField(of account: String, chosen: String?) -> Markup? {
        let collections = records.collections(of: account).map { ($0.collection ?? "", $0.title) }
        guard !collections.isEmpty else { return nil }
        return choice("Collection", "collection", [("", "None")] + collections, chosen: chosen ?? "")
    }

    private var unfinishedUploads: Markup? {
        let uploads = records.unfinishedUploads(of: account.name).sorted { ($0.expires, $0.id) > ($1.expires, $1.id) }
        let items: [Markup] = uploads.map { upload in
            """
            <li data-upload="/-/uploads/\(upload.id)" data-fingerprint="\(upload.fingerprint)" \
            data-audience="\(upload.options.role == .listed && upload.options.isDraft != true ? "everybody" : "people with the link")">\
            <bdi>\(upload.options.name)</bdi><small>\(ByteCount(upload.offset).shown) of \(upload.length.shown)</small>\
            \(markup: button("Discard", to: "/-/uploads/\(upload.id)/discard"))</li>
            """
        }
        guard !items.isEmpty else { return nil }
        return .section(
            "Unfinished uploads", "Choose the same file again, and its upload continues where it stopped.",
            #"<ul id="unfinished" class="items">\#(each: items)</ul>"#)
    }
}

extension Publication {
    /// Nil if it is public.
    var state: String? { file.isPrivate ? "private" : role == .unlisted ? "not listed" : hold?.rawValue }
}
