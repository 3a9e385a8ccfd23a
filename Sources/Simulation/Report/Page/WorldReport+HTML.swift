internal import Drawing
internal import Primitives

extension WorldReport {
    /// The report for people: a single page without scripts or external resources.
    public var html: String {
        Markup.report(titled: title) { page in
            writeHead(to: &page)
            page.element("main") { page in
                writeMap(to: &page)
                page.element("div", "class=\"plots\"") { page in
                    writeComparison(to: &page)
                    for plot in plots { plot.write(to: &page) }
                    writeNewsTable(to: &page)
                }
            }
            writeFoot(to: &page)
        }
    }

    // MARK: Head

    private func writeHead(to page: inout Markup) {
        page.element("header") { page in
            page.element("p", "class=\"over\"") { page in
                page.element("b", words: "Potluck")
                page.add(" · simulated network: " + Markup.escaped("\(title), \(circumstances)"))
            }
            // Keeps a number and its percent sign on one line.
            page.element("h1") { $0.add(Markup.escaped(headline).replacing(" %", with: "&#160;%")) }
            if !world.summary.isEmpty { page.element("p", "class=\"lead\"", words: world.summary) }
            if !violations.isEmpty {
                page.element("ul", "class=\"broken\"") { page in
                    for violation in violations { page.element("li", words: violation) }
                }
            }
            page.element("dl", "class=\"figures\"") { writeKeyFigures(to: &$0) }
        }
    }

    private var circumstances: String {
        let loss = world.loss > 0 ? ", \(NumberFormat.percent(world.loss)) of all datagrams lost" : ""
        return "\(NumberFormat.count(world.nodes)) nodes, \(NumberFormat.span(world.length))\(loss)"
    }

    private func writeKeyFigures(to page: inout Markup) {
        func write(_ value: String, _ meaning: String, isBad: Bool = false) {
            page.element("div") { page in
                page.element("dt", words: meaning)
                page.element("dd", isBad ? "class=\"bad\"" : "", words: value)
            }
        }
        if let part = service.shareOfOptimum {
            write(NumberFormat.percent(part), "of what could have been served with all requests known in advance")
        }
        if let there = service.meanRoundTrip, let nearest = service.meanNearest {
            write(
                NumberFormat.duration(there),
                "mean round trip to clients; \(NumberFormat.duration(nearest)) from the nearest possible holder")
        }
        if let sent = gossip.sent {
            write(
                NumberFormat.size(sent.p99),
                "is the most that 99 % of nodes send for the overlay in a month; \(NumberFormat.size(gossip.bound)) allowed",
                isBad: gossip.beyondBound > 0)
        }
        if let age = news.age {
            write(NumberFormat.duration(age.p99), "for a new status to reach a node, in 99 % of cases")
        }
        if let took = recoveries.last(where: { $0.took != nil })?.took {
            let after = recoveries.count > 1 ? "the last fault" : "the start"
            write(NumberFormat.duration(took), "after \(after) all nodes agreed on the members")
        }
        write("\(liveness.falseDeaths)", "running nodes were declared dead", isBad: liveness.falseDeaths > 0)
    }

    // MARK: Map

    private func writeMap(to page: inout Markup) {
        guard !map.nodes.isEmpty else { return }
        page.element("figure", "class=\"map\"") { page in
            page.add(WorldMapDrawing(map: map).svg)
            page.element("ul", "class=\"key\"") { page in
                func write(_ sign: String, _ meaning: String) {
                    page.element("li") {
                        $0.add("<svg viewBox=\"0 0 20 20\" aria-hidden=\"true\">\(sign)</svg>\(meaning)")
                    }
                }
                write(
                    #"<circle class="share" cx="10" cy="10" r="8.5"/><circle class="spent" cx="10" cy="10" r="5"/>"#,
                    "a node: the ring is its share, the disc what it has sent")
                guard !map.regions.isEmpty else { return }
                write(#"<path class="region" d="M10 4l6 6-6 6-6-6Z"/>"#, "clients")
                write(
                    #"<path class="flow" stroke-width="2.4" d="M1 14Q10 4 19 12"/>"#,
                    map.flows.count >= WorldMap.flowLimit
                        ? "the largest transfers to clients" : "transfers to clients")
            }
            nodeTable.writeDetails("The nodes as a table", to: &page)
        }
    }

    private var nodeTable: MarkupTable {
        let nodes = map.nodes.sorted { ($1.spent, $0.name) < ($0.spent, $1.name) }
        return MarkupTable(
            heads: ["node", "place", "share", "sent in total"],
            rows: nodes.prefix(200).map { [$0.name, "\($0.place)", "\($0.share)", "\($0.spent)"] })
    }

    // MARK: Comparison

    private func writeComparison(to page: inout Markup) {
        let table = MarkupTable(
            heads: ["served, with the same requests", "bytes", "of the optimum"],
            rows: comparison.map { [$0.name, "\($0.size)", NumberFormat.percent($0.part)] })
        table.writeFigure("The pool compared with other methods", comparisonSentence, to: &page)
        MarkupTable(heads: ["publisher", "readers served", "alone", "lost by joining"], rows: publisherRows)
            .writeFigure(
                "What joining did for each publisher", "The publishers that lost most come first.", to: &page)
        MarkupTable(
            heads: ["publisher", "median", "95th percentile", "downloads", "unfinished"], rows: downloadRows
        ).writeFigure(
            "Time of downloads", slowdownSentence, to: &page)
    }

    private var comparisonSentence: String {
        let copying =
            service.copying.map { "Copying added \(NumberFormat.percent($0)) to the bytes for clients. " } ?? ""
        let lacking = NumberFormat.count(service.lackingCopiesLater, "client was", "clients were")
        return copying + "\(lacking) refused for lack of copies after the first minute of a crowd, while other nodes "
            + "had allowance left."
    }

    // MARK: News

    private func writeNewsTable(to page: inout Markup) {
        let rows: [(String, Quantiles<Duration>?)] = [
            ("age of a status when a node receives it", news.age),
            ("allowance used up, until 99 % of the nodes know", news.exhausted),
            ("allowance renewed, until 99 % of the nodes know", news.refilled),
            ("third failure vote, until 99 % of the nodes know", news.deaths),
            ("node stopped, until the first failure vote", liveness.firstVote),
            ("node stopped, until the third failure vote", liveness.quorumVote),
            ("node stopped, until 99 % of the nodes know", liveness.known),
            ("running node wrongly suspected, until it answers", liveness.wrongSpell),
            ("busy holder stopped, until no client is redirected there", liveness.passedOver),
            ("a busy holder is skipped although it runs", liveness.wrongPassSpell),
            ("interval between pulses", pulses.interval),
        ]
        let table = MarkupTable(
            heads: ["", "count", "median", "90 %", "99 %", "longest"],
            rows: rows.compactMap { name, durations in
                durations.map { [name, NumberFormat.count($0.count)] + $0.values.map(NumberFormat.duration) }
            })
        table.writeFigure("How fast news spreads", newsSentence, to: &page)
    }

    private var newsSentence: String {
        guard let size = pulses.meanSize else { return "No pulses were measured." }
        let suspicions =
            liveness.wrongSuspicions == 0
            ? "No running node was suspected."
            : "Running nodes were suspected \(NumberFormat.count(liveness.wrongSuspicions)) times, until they answered."
        return "A pulse takes \(size.bytes) bytes with all headers. \(suspicions)"
    }

    // MARK: Foot

    private func writeFoot(to page: inout Markup) {
        page.element("footer") { page in
            page.element("p") { page in
                page.add("The same topology and seed give the same page, byte for byte: <code>")
                page.add(Markup.escaped("\(program) simulate <topology> --seed \(world.seed) --report <page>"))
                page.add("</code>")
            }
            page.element(
                "p",
                words: "Every node decides with the code of a real node; network, disks, clocks and clients are "
                    + "simulated. Overlay bytes include IP and UDP headers and the encryption; a month has 30 days. "
                    + "Land: Natural Earth, in the public domain.")
        }
    }
}
