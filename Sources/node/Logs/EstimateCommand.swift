import Allowance
import ArgumentParser
import Drawing
import Estimation
import Glibc
import NodeSettings
import Primitives
import Runtime
import Serving
import Synchronization

struct EstimateCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "estimate",
        abstract: "Read a site's access logs, and say what Potluck would save.",
        discussion: """
            The command needs no node, sends nothing anywhere, and prints no reader's address. It reads the usual logs of nginx, \
            Apache, Caddy and S3 in any order, also if they are compressed.

            With --allowance, it replays the downloads in the simulator, and says how many readers the site would serve alone \
            and with friends.

            Examples:
              sudo sh -c '\(program) estimate /var/log/nginx/access.log*'
              \(program) estimate --allowance 100GB/month --report estimate.html access.log access.log.2.gz
              ssh anna.example cat /var/log/caddy/access.log | \(program) estimate
            """)

    @Argument(help: ArgumentHelp("The logs, or - for standard input.", valueName: "access log"), completion: .file())
    var logs: [String] = []

    @Option(help: ArgumentHelp("What the site's machine may send, such as 100GB/month.", valueName: "bytes/period"))
    var allowance: String?

    @Option(help: ArgumentHelp("Simulate this many friends, up to 30. Default: 1, 3 and 10.", valueName: "n"))
    var friends: Int?

    @Option(help: ArgumentHelp("Also write a web page with plots to this file.", valueName: "file"))
    var report: String?

    @Flag(help: "Print JSON, for programs.")
    var json = false

    func validate() throws {
        guard !logs.isEmpty || isatty(STDIN_FILENO) == 0 else {
            throw ValidationError("Name the site's access logs, such as /var/log/nginx/access.log*.")
        }
        guard friends == nil || allowance != nil else { throw ValidationError("--friends needs --allowance.") }
        guard (1...30).contains(friends ?? 1) else { throw ValidationError("--friends takes a number from 1 to 30.") }
    }

    func run() throws {
        let monthly = try allowance.map(Settings.monthlyAllowance)
        var seen: Set<[UInt64]> = []
        let files = try (logs.isEmpty ? ["-"] : logs).map { try LogFile($0) }.filter {
            seen.insert($0.identity).inserted
        }
        // `--report access.log*` would otherwise overwrite the first log.
        if let report, access(report, F_OK) == 0, ![".html", ".htm"].contains(where: report.lowercased().hasSuffix) {
            throw CommandError("“\(report.printable)” is not a web page; give another file with --report.")
        }
        let page = try report.map { try SimulationReportFile($0, besides: []) }
        let traffic = try read(files)
        let server =
            traffic.isOfCaddy
            ? .caddy : logs.contains { $0.contains(#/apache2|httpd/#) } ? .apache : WebServer.installed ?? .nginx
        guard var estimate = Estimate(traffic, allowance: monthly, server: server.rawValue) else {
            throw CommandError(
                traffic.firstUnreadable.map {
                    "No line can be read, beginning with \($0); give an access log in the format “combined” or “common”, or that of Caddy or S3."
                } ?? "The log is empty; add the older ones, as in access.log*.")
        }
        let display = ProgressDisplay("Simulating", total: ByteCount(3000), unit: .items("days", each: 100))
        estimate.simulate(traffic, friends: friends.map { [$0] } ?? [1, 3, 10]) {
            display.update(ByteCount(clamping: $0 * 3000))
        }
        display.end()
        if json { try Terminal.printJSON(estimate) } else { print(estimate) }
        try page?.write(estimate.html)
    }

    private func read(_ files: [LogFile]) throws -> SiteTraffic {
        var traffic = SiteTraffic { text in
            let agent = UserAgent(text)
            return agent.isCrawler ? .crawler : agent.isRobot ? .robot : .person
        }
        let lengths = files.compactMap(\.length)
        let done = Atomic(0)
        let display = ProgressDisplay(
            "Reading", total: ByteCount(lengths.reduce(0, +)), unit: lengths.count == files.count ? .bytes : .stream)
        defer { display.end() }
        for file in files {
            var reader = LogReader(called: file.name)
            let isWhole = try file.read {
                display.update(ByteCount(done.add($0, ordering: .relaxed).newValue))
            } into: {
                reader.read($0, into: &traffic)
            }
            reader.finish(into: &traffic)
            if !isWhole {
                display.remark("\(file.name) is damaged or incomplete; only the lines before the damage count.")
            }
        }
        return traffic
    }

    private func print(_ estimate: Estimate) {
        func lines(_ table: MarkupTable) -> [String] {
            let columns = table.heads.enumerated().map {
                $0 == 0 ? Table.Column.flexible($1.uppercased()) : .right($1.uppercased())
            }
            return table.rows.isEmpty ? [] : Table(columns, rows: table.rows).lines(width: Terminal.resultWidth)
        }
        var sheet = FactSheet()
        for (name, value) in estimate.facts { sheet.append(name, value) }
        var parts = [
            [estimate.headline] + sheet.lines, lines(estimate.heaviest(3)),
            lines(estimate.comparison) + estimate.assumptions, estimate.setup,
        ]
        if estimate.verdict == .helps, allowance == nil {
            parts.append(["To see what friends would add, give your limit, as in --allowance 100GB/month."])
        }
        for line in parts.filter({ !$0.isEmpty }).joined(separator: [""]) { Terminal.print(line) }
    }
}
