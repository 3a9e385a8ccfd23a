import Drawing
import Edge
import Library
import Storage

// The downloads of all files of an account.
extension Visit {
    static let countingAdvice =
        "All requests of one listener on one day are one download. Other nodes report theirs within three hours."

    func statisticsPage() async throws -> WebResponse {
        let (statistics, snapshot) = (try await accountStatistics(), try await site.node.recent())
        let totals = try await site.downloadTotals(of: counted)
        let (publications, pages) = paginate(
            counted.sorted { totals[$0.id]?.count ?? 0 > totals[$1.id]?.count ?? 0 }, keeping: ["sort"])
        let rows: [[Markup]] = publications.map {
            let own = totals[$0.id] ?? .zero
            return [
                #"<a href="/-/files/\#($0.id)" dir="auto">\#($0.shownTitle)</a>\#(if: $0.posting(in: snapshot) == nil, " <small>withdrawn</small>")"#,
                "\(NumberFormat.count(own.complete))", "\(NumberFormat.count(own.partial))",
            ]
        }
        let files = Markup.section(
            "By file", nil, "\(markup: .table(["File", "Complete", "Partial"], rows))\(markup: pages)")
        return respond(
            .ok,
            Page(
                title: "Your statistics",
                lead: "The totals of all your files in the last two years, including withdrawn ones.",
                content: """
                    \(markup: .figures(statistics.figures))
                    \(markup: .section("Downloads", Self.countingAdvice, statistics.markup(csv: "/-/statistics/downloads.csv")))
                    \(if: !rows.isEmpty, files)
                    """))
    }

    func accountDownloadsTable() async throws -> WebResponse {
        .csv(try await accountStatistics().csv(of: "all"), named: "downloads")
    }

    private var counted: [Publication] { (records.index.byAccount[account.name] ?? []).filter(\.standsAlone) }

    private func accountStatistics() async throws -> FileStatistics {
        let paths = try await site.library.statisticsIDs(ofPathsOf: account.name)
        let files = counted.flatMap(\.statisticsIDs) + paths.values.joined()
        let speed = try await site.readerSpeed(of: files)
        return FileStatistics(try await site.downloads(of: files), speed: speed, today: site.now().day)
    }
}
