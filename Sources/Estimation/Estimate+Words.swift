import Allowance
public import Drawing
import Primitives

// What the screen and the page say.
extension Estimate {
    public var headline: String {
        switch verdict {
        case .helps: "Potluck could carry \(part(total.carriedBytes)) of what this site sends.\(gain)"
        case .privateFiles: "Potluck cannot help: this site's large files need a password or a signed link."
        case .fewLargeFiles: "This site does not need Potluck: little of what it sends is large static files."
        case .littleTraffic: "This site does not need Potluck: its large files take less than 1 GB a month."
        case .ampleAllowance: "This site does not need Potluck: even twice its traffic would fit its allowance."
        case .noAllowanceLeft: "Potluck cannot help: pages and small files leave too little of this allowance."
        case .unreadableLog:
            "This log does not tell whether Potluck helps: most lines are not in the format “combined”."
        case .logWithoutBytes: "This log does not tell whether Potluck helps: it lacks the bytes that were sent."
        case .logWithoutFiles:
            "This log does not tell whether Potluck helps: it has no static files. Remove “access_log off” for them, or add their log."
        }
    }

    /// The first row of the comparison that has friends.
    private var gain: String {
        networks.first { $0.friends > 0 && $0.saving > 0 }.map {
            " With \(NumberFormat.count($0.friends, "idle friend", "idle friends")), you would save \($0.savingText)."
        } ?? ""
    }

    static let lackOfAddresses =
        "There is no simulation, since most downloads come from one to three addresses. If these are proxies, log their readers' addresses."

    public var facts: [(name: String, value: String)] {
        func amount(_ part: (Amounts) -> Int64?) -> String? {
            part(month).map { "\(ByteCount($0)) (\(self.part(part(total) ?? 0)))" }
        }
        let span = coveredDays > 1 ? "\(NumberFormat.short(coveredDays, 1)) days" : "a day or less"
        let remark =
            coveredDays > 31
            ? "; \(ByteCount(busiestMonth.bytes)) in the busiest" : coveredDays < 7 ? ", if these days are typical" : ""
        let unread = firstUnreadable.map {
            "\(NumberFormat.count(unreadableLines, "line", "lines")); the first is \($0)"
        }
        let all: [(String, String?)] = [
            (
                "The log",
                "\(NumberFormat.count(requests, "request", "requests")) and \(ByteCount(total.bytes)) in \(span)"
            ),
            ("Not readable", unread),
            ("In a month", "\(ByteCount(month.bytes))\(remark)"),
            ("Large files", amount(\.carriedBytes)),
            ("Private files", privateBytes > 0 ? "\(part(privateBytes)); these stay with the site" : nil),
            (
                "Several sites",
                sites.count > 1 && !commands.isEmpty
                    ? "the commands below are for the heaviest (\(part(sites[0].bytes)))" : nil
            ),
            ("To robots", amount(\.robotBytes) ?? "unknown, since the log has no user agents"),
            ("Busiest day", "\(busiestDay.name) (UTC), with \(ByteCount(busiestDay.bytes))"),
        ]
        return all.compactMap { name, value in value.map { (name, $0) } }
    }

    /// The heaviest files and folders, with this many of each.
    public func heaviest(_ count: Int) -> MarkupTable {
        MarkupTable(
            heads: ["heaviest files and folders", "in the log", "of all"],
            rows: (files.prefix(count) + folders.prefix(count)).map {
                [$0.name, "\(ByteCount($0.bytes))", part($0.bytes)]
            })
    }

    public var comparison: MarkupTable {
        MarkupTable(
            heads: ["readers served", "friends like you", "idle friends", "they save you"],
            rows: networks.map { network in
                let served = [network.served, network.servedWithIdleFriends].map {
                    "\(NumberFormat.count($0)) of \(NumberFormat.count(network.readers))"
                }
                return [network.name] + served + [network.savingText]
            })
    }

    private func part(_ bytes: Int64) -> String { NumberFormat.percent(Double(bytes) / Double(max(1, total.bytes))) }

    func assumptions(share: ByteCount, spare: ByteCount) -> [String] {
        [
            coveredDays >= 29.5
                ? "The simulation replays the busiest 30 days."
                : "The log is repeated for 30 days, each time with new files.",
            "All nodes are equally near and fast, and have \(share) for large files.",
            "A friend like you has the readers of your median day, and \(spare > .zero ? "\(spare)" : "nothing") to spare.",
        ]
    }

    /// They add URLs as sources, since the node then gets only what the site gives to everybody.
    func commands(for paths: [String: Double], server: String) -> [String] {
        guard let site = sites.first else { return [] }
        let tops = Item.heaviest(of: paths.filter { $0.key.hasPrefix(site.name + "/") }) {
            $0.dropFirst(site.name.count).split(separator: "/").dropLast().first ?? ""
        }.filter { $0.bytes >= site.bytes / 50 }
        let arePlain = tops.allSatisfy {
            !$0.name.isEmpty && $0.name.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber || "._-".contains($0)) }
        }
        let areEnough = tops.count <= 3 && tops.reduce(0) { $0 + Double($1.bytes) } >= 0.9 * Double(site.bytes)
        let host = site.name.isEmpty ? "your-site.example" : site.name
        let sources = (arePlain && areEnough ? tops.map { $0.name + "/" } : [""]).enumerated().map {
            "\(program) source add site\($0 == 0 ? "" : "\($0 + 1)") https://\(host)/\($1)"
        }
        func size(_ bytes: Int64) -> String {
            bytes % 1_000_000_000 == 0 || bytes > 100_000_000_000
                ? "\(bytes / 1_000_000_000)GB" : "\(bytes / 1_000_000)MB"
        }
        // With these flags, `init` does not ask whether the site's own traffic counts.
        let limits = allowanceBytes.map {
            " --allowance \(size($0))/month --share \(size(shareBytes ?? 0)) --interface auto"
        }
        let name = "potluck.\(host.trimmingPrefix("www."))"
        // Only Caddy starts without the certificate that its configuration needs.
        let certificate = server == "caddy" ? [] : ["certbot certonly --\(server) -d \(name)"]
        let node = [
            "\(program) init\(limits ?? "") --url https://\(name) --trusted-proxies 127.0.0.1",
            "\(program) web-server \(server)",
        ]
        return certificate + node + sources + ["\(program) web-server \(server) --old-links", "\(program) invite"]
    }

    /// The commands as a user types them, after a heading. Empty if there are none.
    public var setup: [String] {
        if isOfBucket, verdict == .helps {
            return ["To set it up, add the bucket as a source. buckets.md in the manual has the steps."]
        }
        let heading =
            "To set it up, add a DNS name for the node. blog.md in the manual says where the printed lines go:"
        return commands.isEmpty ? [] : [heading] + commands.map { "  sudo " + $0 }
    }

    /// A page without scripts or external resources.
    public var html: String {
        Markup.report(titled: "Estimate") { page in
            page.element("header") { page in
                page.element("h1", words: headline.replacing(" %", with: "\u{A0}%"))
                for (name, value) in facts { page.add(("<p><b>\(name):</b> \(value)</p>" as Markup).text) }
            }
            page.element("main") { page in
                page.element("div", "class=\"plots\"") { page in
                    comparison.writeFigure(
                        "A month, alone and with friends", assumptions.joined(separator: " "), to: &page)
                    if networks.isEmpty { for remark in assumptions { page.element("p", words: remark) } }
                    readerPlot?.write(to: &page)
                    dayPlot.write(to: &page)
                    heaviest(10).writeFigure(
                        "What Potluck could carry", "Large static files, and their folders.", to: &page)
                }
            }
            page.element("footer") { page in
                for heading in setup.prefix(1) { page.element("p", words: heading) }
                for command in setup.dropFirst() { page.element("p") { $0.element("code", words: command) } }
            }
        }
    }

    private var readerPlot: PlotFigure? {
        guard let readers = networks.first?.readers else { return nil }
        let ticks = networks.enumerated().map { PlotAxis.Tick(value: Double($0) + 0.5, label: $1.name) }
        var plot = Plot(
            x: PlotAxis(range: 0...Double(networks.count), ticks: ticks),
            y: .numbers(upTo: Double(max(1, readers))) { NumberFormat.count(Int($0)) })
        let table = comparison
        for (index, network) in networks.enumerated() {
            for (side, served) in [network.served, network.servedWithIdleFriends].enumerated() {
                let left = Double(index) + 0.1 + 0.4 * Double(side)
                plot.bar(
                    left...left + 0.4, from: 0, to: Double(served), side == 0 ? "orange" : "blue",
                    title: "\(table.heads[side + 1]): \(table.rows[index][side + 1])")
            }
        }
        return PlotFigure(
            title: "Readers who are served",
            take: "The left bars are for friends like you, and the right ones for idle friends.",
            plot: plot, label: "Readers served, alone and with friends", unit: "in a month", heads: table.heads,
            rows: table.rows)
    }

    private var dayPlot: PlotFigure {
        let ticks = [(0, days.first), (days.count, days.last)].map {
            PlotAxis.Tick(value: Double($0), label: $1?.name ?? "")
        }
        var plot = Plot(
            x: PlotAxis(range: 0...Double(days.count), ticks: ticks),
            y: .numbers(upTo: Double(max(1, busiestDay.bytes))) { NumberFormat.size(ByteCount(clamping: $0)) })
        let rows = zip(days, carriedDays).map { [$0.name, "\(ByteCount($0.bytes))", "\(ByteCount($1.bytes))"] }
        for (index, row) in rows.enumerated() {
            let (stretch, carried) = (Double(index)...Double(index + 1), Double(carriedDays[index].bytes))
            let title = "\(row[0]): \(row[2]) of \(row[1])"
            plot.bar(stretch, from: 0, to: carried, "blue", title: title)
            plot.bar(stretch, from: carried, to: Double(days[index].bytes), "orange", title: title)
        }
        return PlotFigure(
            title: "What the site has sent",
            take:
                "Each bar is a day that has lines in the log. Its lower part is what Potluck could carry: \(part(total.carriedBytes)) in all.",
            plot: plot,
            label: "Bytes on each day", unit: "a day", heads: ["day", "sent", "large files"], rows: rows)
    }
}

extension Estimate.Network {
    fileprivate var name: String { friends == 0 ? "alone" : "with " + NumberFormat.count(friends, "friend", "friends") }
    fileprivate var savingText: String { "\(Int((saving * 100).rounded())) %" }
}
