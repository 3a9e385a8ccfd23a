import Allowance
import Drawing
import Edge
import Library
import Operations
import Primitives
import Storage

// The owner's overview: whether all is well, the allowance, and the members.
extension Visit {
    /// The most members in the table and on the map. `node peers` lists all of them.
    private static let memberLimit = 200

    func dashboardPage() async throws -> WebResponse {
        let live = try await dashboardSections()
        let sign: Markup =
            #"<circle class="share" cx="10" cy="10" r="8.5"/><circle class="spent" cx="10" cy="10" r="5"/>"#
        let members: Markup = """
            <figure class="map">\(markup: live[4].map(label: "A map of the members"))\
            \(markup: .key([(sign, "a node: the ring is its share, the disc what it has left for readers")]))</figure>
            \(markup: live[5].markup)
            <p>What you gave and received, as CSV: <a href="/-/node/exchange.csv">by member</a>, \
            <a href="/-/node/exchange.csv?by=file">by file</a>, <a href="/-/node/exchange.csv?by=day">by day</a></p>
            """
        return respond(
            .ok,
            Page(
                title: "Your node",
                content: """
                    <div data-events="/-/node/events?state=\(live.state)"></div>
                    <div role="status">\(markup: live[0].markup)</div>\(markup: live[1].markup)
                    <div class="columns">\(markup: live[2].markup)\(markup: live[3].markup)</div>
                    \(markup: .section("Members", nil, members))
                    """, hasScript: true))
    }

    func membersSection(_ snapshot: NodeSnapshot) async throws -> Markup {
        let peers = Array(snapshot.peers().filter { $0.condition != .left }.prefix(Self.memberLimit))
        return .section(
            "Members", peers.count > 1 ? nil : "No other node has joined yet.",
            Self.table(of: peers, try await site.periodExchange(snapshot).byMember))
    }

    func exchangeTable() async throws -> WebResponse {
        let by = ExchangeView.Grouping(rawValue: form["by"]) ?? .member
        return .csv(try await site.exchange(by: by).csv, named: "exchange-by-\(by.rawValue)")
    }

    func dashboardEvents() async throws -> WebResponse {
        try await events(every: .seconds(3), dashboardSections)
    }

    /// The health, the key figures, the two plots, the marks on the map, and the table of members.
    private func dashboardSections() async throws -> [LiveSection] {
        let snapshot = try await site.node.recent()
        let (status, allowance) = (snapshot.status(), snapshot.allowance())
        let exchange = try await site.periodExchange(snapshot)
        let summary = MonthSummary(
            allowance: allowance, savings: SavingsView(exchange.byDay.values), hasMembers: status.members.alive > 0,
            isForOwner: true)
        let given = exchange.byDay.values.reduce(ByteCount.zero) { $0 + $1.given }
        let copies = NumberFormat.count(status.files.held, "copy", "copies")
        let figures = [
            (given.shown, "given to the readers of other nodes’ files"),
            (summary.savings.saved.shown, "received by your readers from other nodes"),
            (
                status.stored.shown,
                "stored: \(English().files(status.files.own)) posted here, and \(copies)"
            ),
        ]
        let kept = (
            (allowance.kept ?? .zero).shown,
            "kept for your own readers; "
                + (allowance.outlook?.lendsAgainAt == nil
                    ? "\((allowance.lendable ?? .zero).shown) can be lent" : "you have paused lending")
        )
        let plots = TrafficPlots(
            allowance, samples: site.library.records.trafficSamples(until: allowance),
            saved: exchange.byDay.mapValues(\.received))
        let peers = Array(snapshot.peers().filter { $0.condition != .left }.prefix(Self.memberLimit))
        return [
            LiveSection(id: "health", content: Self.health(status)),
            LiveSection(
                id: "figures",
                content: """
                    \(markup: summary.markup)\(markup: .figures(figures + (allowance.isUnlimited ? [] : [kept])))\
                    \(markup: status.recovery.map { "<p>If this disk died now, \($0.sentence()).</p>" })\
                    \(markup: status.names?.sentence(at: snapshot.siteURL).map { "<p>Names: \($0).</p>" })
                    """
            ),
            LiveSection(id: "forecast", content: plots.forecast), LiveSection(id: "days", content: plots.days),
            LiveSection(id: "marks", content: Self.marks(of: peers)),
            LiveSection(id: "members", content: Self.table(of: peers, exchange.byMember)),
        ]
    }

    private static func health(_ status: StatusView) -> Markup {
        let problems = status.problems()
        guard problems.isEmpty else { return "\(each: problems.map(\.markup))" }
        let members: Markup =
            status.members.alive == 0
            ? "It has no other members yet, so it serves its files alone."
            : "\(NumberFormat.count(status.members.alive, "other member is online", "other members are online"))."
        return #"<p class="notice"><b>Everything is all right.</b> \#(markup: members)</p>"#
    }

    private static func marks(of peers: [PeerView]) -> Markup {
        let nodes = peers.compactMap { peer in
            peer.place.map {
                WorldMap.Node(
                    name: peer.name, place: $0, share: peer.share, spent: peer.remaining ?? .zero,
                    isUp: peer.condition == .alive,
                    note: "\(peer.shownRemaining) of \(peer.shownShare) left")
            }
        }
        return .marks(naming: nodes)
    }

    private static func table(of peers: [PeerView], _ exchange: [NodeID: ExchangeTotals]) -> Markup {
        let rows: [[Markup]] = peers.map { peer in
            let state = peer.isThisNode ? "this node" : peer.condition == .alive ? "online" : "offline"
            let sizes = [exchange[peer.id]?.given, exchange[peer.id]?.received].map {
                peer.isThisNode ? "" : ($0 ?? .zero).shown
            }
            return [
                "<bdi>\(peer.name)</bdi>", "\(state)", "\(sizes[0])", "\(sizes[1])", "\(peer.shownShare)",
                "\(peer.shownRemaining)", "\(peer.shownSpeed)",
            ]
        }
        return .table(["Node", "State", "You gave", "You received", "Share", "Left", "Speed"], rows)
    }
}

extension Problem {
    /// The sentence has its commands between backticks.
    fileprivate var markup: Markup {
        let parts: [Markup] = sentence.split(separator: "`", omittingEmptySubsequences: false).enumerated().map {
            $0.offset.isMultiple(of: 2) ? "\($0.element)" : "<code>\($0.element)</code>"
        }
        let link: Markup? = page.map { #" <a href="/-/\#($0.rawValue)">Open the page “\#($0.title)”.</a>"# }
        return #"<p class="problem">\#(each: parts)\#(markup: link)</p>"#
    }
}

extension Problem.Page {
    fileprivate var title: String { rawValue.prefix(1).uppercased() + rawValue.dropFirst() }
}

extension PeerView {
    fileprivate var shownShare: String { share >= BillingTerms.unlimited ? "unlimited" : share.shown }

    fileprivate var shownSpeed: String { speed?.shown.replacing(" ", with: "\u{A0}") ?? "unknown" }

    /// Other members tell only roughly what they lend.
    fileprivate var shownRemaining: String {
        guard let remaining else { return "unknown" }
        guard share < BillingTerms.unlimited || remaining == .zero else { return "plenty" }
        guard !isThisNode, remaining > .zero else { return remaining.shown }
        var step: Int64 = 1
        while remaining.bytes / step >= 100 { step *= 10 }
        return "about\u{A0}" + (remaining / step * step).shown
    }
}
