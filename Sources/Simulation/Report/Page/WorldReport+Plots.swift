internal import Drawing
internal import Primitives

extension WorldReport {
    /// The plots that have something to show.
    var plots: [PlotFigure] {
        [spendingPlot, servicePlot, replicaPlot, gossipPlot, agreementPlot, distancePlot, coordinatePlot].compactMap(
            \.self)
    }

    /// Shortens a long table to `limit` evenly spaced rows.
    static func thin<Element>(_ elements: [Element], to limit: Int = 48) -> [Element] {
        guard elements.count > limit else { return elements }
        return (0..<limit).map { elements[$0 * (elements.count - 1) / (limit - 1)] }
    }

    // MARK: Spending

    var spendingPlot: PlotFigure? {
        guard history.count > 2 else { return nil }
        let largest = max(0.02, mostSpent)
        let y = largest > 0.4 ? PlotAxis.percent() : PlotAxis.numbers(upTo: largest) { NumberFormat.percent($0) }
        var plot = Plot(x: .time(world.length), y: y)
        for pace in calendar { plot.line(pace, "grey dashed") }
        func points(_ part: KeyPath<TimeSeries.Spent, Double>) -> [(x: Double, y: Double)] {
            history.map { ($0.at.inSeconds, $0.spent[keyPath: part]) }
        }
        let isEachShown = world.nodes <= TimeSeries.followed
        if isEachShown {
            for node in 0..<world.nodes {
                for piece in spendingLine(of: node) { plot.line(piece, "thin") }
            }
        } else {
            plot.band(points(\.p10), points(\.p90), "blue")
            plot.line(points(\.max), "thin")
        }
        plot.line(points(\.p50), "blue")
        if let pace = calendar.first, pace.count > 1, y.range.upperBound >= 0.99 {
            let (from, to) = (pace[0], pace[pace.count - 1])
            let part = 0.62
            plot.label(
                "even spending", x: from.x + (to.x - from.x) * part, y: from.y + (to.y - from.y) * part, "grey")
        }
        let lines = isEachShown ? "one thin line for each node" : "90 % of the nodes are in or below the band"
        return PlotFigure(
            title: "No node spends more than its share",
            take: "Fraction of its share that a node has sent in the current period: \(lines), and a strong line for "
                + "the median. The highest value is \(NumberFormat.percent(mostSpent)).",
            plot: plot, label: "Spending of the nodes over time", unit: "of the share",
            heads: ["after", "10 %", "median", "90 %", "maximum"],
            rows: Self.thin(history).map { sample in
                let spent = sample.spent
                return [NumberFormat.duration(sample.at)]
                    + [spent.p10, spent.p50, spent.p90, spent.max].map(NumberFormat.percent)
            })
    }

    /// The lines that show spending at a constant rate: each rises from 0 to the whole share in one allowance period.
    private var calendar: [[(x: Double, y: Double)]] {
        let (period, end) = (period.inSeconds, world.length.inSeconds)
        guard period > 0, end / period <= 60 else { return [] }
        return (0..<Int((end / period).rounded(.up))).map { number in
            let start = Double(number) * period
            let stop = min(end, start + period)
            return [(start, 0), (stop, (stop - start) / period)]
        }
    }

    /// A node's spending curve, with breaks while the node is down and at the ends of allowance periods.
    private func spendingLine(of node: Int) -> [[(x: Double, y: Double)]] {
        var pieces: [[(x: Double, y: Double)]] = [[]]
        for sample in history {
            guard sample.each.indices.contains(node), let spent = sample.each[node] else {
                pieces.append([])
                continue
            }
            if let last = pieces[pieces.count - 1].last, Double(spent) < last.y { pieces.append([]) }
            pieces[pieces.count - 1].append((sample.at.inSeconds, Double(spent)))
        }
        return pieces.filter { $0.count > 1 }
    }

    // MARK: Service

    /// The most bars in a plot.
    private static let barLimit = 120

    var servicePlot: PlotFigure? {
        guard service.requests > 0, !service.hours.isEmpty else { return nil }
        let hoursOfBar = (service.hours.count + Self.barLimit - 1) / Self.barLimit
        let bars = stride(from: 0, to: service.hours.count, by: hoursOfBar).map { first in
            let hours = service.hours[first..<min(service.hours.count, first + hoursOfBar)]
            return (
                at: Double(first * 3600), served: hours.reduce(0) { $0 + $1.served },
                refused: hours.reduce(0) { $0 + $1.refused }
            )
        }
        let most = bars.map { $0.served + $0.refused }.max() ?? 1
        var plot = Plot(
            x: .time(max(world.length, .seconds(service.hours.count * 3600))),
            y: .numbers(upTo: Double(most)) { NumberFormat.count(Int($0)) })
        for bar in bars {
            let stretch = bar.at...(bar.at + Double(hoursOfBar) * 3600)
            let title = "\(NumberFormat.count(bar.served)) served, \(NumberFormat.count(bar.refused)) refused"
            plot.bar(stretch, from: 0, to: Double(bar.served), "blue", title: title)
            plot.bar(stretch, from: Double(bar.served), to: Double(bar.served + bar.refused), "orange", title: title)
        }
        let span = hoursOfBar == 1 ? "an hour" : "\(hoursOfBar) hours"
        return PlotFigure(
            title: service.refusedCount == 0 ? "All requests were served" : "Served and refused requests",
            take: serviceSentence,
            plot: plot, label: "Downloads served and refused over time", unit: "downloads in \(span)",
            heads: ["from", "served", "refused"],
            rows: Self.thin(bars, to: Self.barLimit).map {
                [
                    NumberFormat.duration(.seconds($0.at)), NumberFormat.count($0.served),
                    NumberFormat.count($0.refused),
                ]
            })
    }

    private var serviceSentence: String {
        let served = "Blue: \(NumberFormat.count(service.served)) downloads, \(service.sent)."
        guard let worst = service.refused.first else { return served + " No request was refused." }
        return served + " Orange: \(NumberFormat.count(service.refusedCount)) were refused, mostly because "
            + worst.reason.sentence + "."
    }

    // MARK: Copies

    /// How the number of copies of the most requested file followed its demand.
    private var replicaPlot: PlotFigure? {
        guard let file = service.mostWanted, file.replicas.count > 1, !file.hours.isEmpty else { return nil }
        let end = max(world.length, .seconds(file.hours.count * 3600))
        let most = file.replicas.map(\.replicas).max() ?? 0
        let busiest = file.hours.max() ?? 0
        var plot = Plot(x: .time(end), y: .numbers(upTo: Double(most)) { NumberFormat.short($0, 1) })
        // The requests have their own scale: the busiest hour reaches the top of the plot.
        let scale = plot.y.range.upperBound / Double(max(1, busiest))
        let requests = file.hours.enumerated().map { (x: Double($0 * 3600), y: Double($1) * scale) }
        plot.steps(requests + [(end.inSeconds, 0)], "orange", isFilled: true)
        let samples = file.replicas.map { (x: $0.at.inSeconds, y: Double($0.replicas)) }
        plot.steps(samples + [(end.inSeconds, samples[samples.count - 1].y)], "blue", isFilled: false)
        return PlotFigure(
            title: "Copies of the most requested file",
            take:
                "Blue: whole copies of “\(file.name)” beside its publisher’s, \(NumberFormat.count(most)) at most, and "
                + "\(NumberFormat.count(file.replicas[file.replicas.count - 1].replicas)) at the end. Orange: its requests, up "
                + "to \(NumberFormat.count(busiest)) in an hour.",
            plot: plot, label: "Copies of the most requested file, and its requests, over time", unit: "copies",
            heads: ["after", "copies"],
            rows: Self.thin(file.replicas).map { [NumberFormat.duration($0.at), NumberFormat.count($0.replicas)] })
    }

    // MARK: Gossip

    private var gossipPlot: PlotFigure? {
        guard let sent = gossip.sent, !gossip.bins.isEmpty else { return nil }
        let memberlists = gossip.memberlist.filter { $0.total > .zero }
        let values = [sent.p50, sent.max, gossip.bound] + memberlists.map(\.total) + gossip.bins.map(\.from)
        guard let low = values.filter({ $0 > .zero }).min(), let high = values.max() else { return nil }
        let most = gossip.bins.map(\.nodes).max() ?? 1
        var plot = Plot(
            x: .sizes(low...high), y: .numbers(upTo: Double(most) * 1.25) { NumberFormat.count(Int($0)) })
        for bin in gossip.bins where bin.nodes > 0 {
            plot.bar(
                Double(bin.from.bytes)...Double(bin.to.bytes), from: 0, to: Double(bin.nodes), "blue",
                title: "\(bin.nodes) nodes sent \(bin.from) to \(bin.to)")
        }
        if gossip.bound > .zero {
            plot.mark(
                at: Double(gossip.bound.bytes), "allowed: \(NumberFormat.size(gossip.bound))", row: 0, "grey dashed")
        }
        for (row, memberlist) in memberlists.sorted(by: { $0.total < $1.total }).enumerated() {
            plot.mark(
                at: Double(memberlist.total.bytes), "\(memberlist.name): \(NumberFormat.size(memberlist.total))",
                row: row + 1, "orange")
        }
        let rows = [("sent", gossip.sent), ("received", gossip.received)].compactMap { name, sizes in
            sizes.map { [name] + $0.values.map { "\($0)" } }
        }
        return PlotFigure(
            title: "The overlay costs \(NumberFormat.size(sent.p50)) a month",
            take: "Nodes by the overlay bytes that they send in 30 days. Orange: what memberlist’s defaults would "
                + "send in a network of this size (computed).",
            plot: plot, label: "Overlay bytes of the nodes in a month", unit: "nodes",
            heads: ["per node and month", "median", "90 %", "99 %", "maximum"],
            rows: rows
                + gossip.sentFor.named.map { ["sent for \($0.name), mean", "\($0.size)", "", "", ""] }
                + memberlists.map { ["\($0.name) (computed)", "\($0.total)", "", "", ""] })
    }

    // MARK: Agreement

    private var agreementPlot: PlotFigure? {
        guard history.count > 2 else { return nil }
        var plot = Plot(x: .time(world.length), y: .percent())
        plot.steps(history.map { ($0.at.inSeconds, $0.agreement) }, "blue", isFilled: true)
        let worst = recoveries.compactMap(\.took).max()
        let isReached = recoveries.allSatisfy { $0.took != nil }
        let take =
            worst.map { worst in
                isReached
                    ? "After the start and after each fault, all nodes agreed within \(NumberFormat.duration(worst))."
                    : "The nodes did not always reach agreement. When they did, it took at most "
                        + "\(NumberFormat.duration(worst))."
            } ?? "The nodes have never all agreed."
        return PlotFigure(
            title: isAgreed
                ? "At the end, all nodes agree on the members" : "At the end, not all nodes agree on the members",
            take: "Fraction of the running nodes whose member table is fully correct. \(take)",
            plot: plot, label: "Nodes with a correct member table over time", unit: "of the nodes",
            heads: ["after", "nodes with a correct table", "correct entries"],
            rows: Self.thin(history).map {
                [
                    NumberFormat.duration($0.at), NumberFormat.percent($0.agreement),
                    NumberFormat.percent($0.entries),
                ]
            })
    }

    // MARK: Distance

    private var distancePlot: PlotFigure? {
        guard let there = service.roundTrip, let nearest = service.nearest, let mean = service.meanRoundTrip,
            let meanNearest = service.meanNearest
        else { return nil }
        let largest = max(1, max(there.p99, nearest.p99).inSeconds * 1000)
        var plot = Plot(x: .numbers(upTo: largest) { "\(Int($0)) ms" }, y: .percent())
        func points(_ curve: [Duration]) -> [(x: Double, y: Double)] {
            [(0, 0)]
                + curve.enumerated().map { ($1.inSeconds * 1000, Double($0 + 1) / Double(curve.count)) }
                .filter { $0.0 <= plot.x.range.upperBound }
        }
        plot.line(points(service.nearestCurve), "grey dashed")
        plot.line(points(service.roundTripCurve), "blue")
        let ratio = mean.inSeconds / max(1e-9, meanNearest.inSeconds)
        return PlotFigure(
            title: "Distance to the clients",
            take:
                "Fraction of the downloads with at most this round trip to the node that served them. Dashed: to the "
                + "nearest holder that could have served them. "
                + (ratio < 1.005
                    ? "No possible holder was nearer."
                    : "On average, the node was \(NumberFormat.short(ratio, 2)) times as far away."),
            plot: plot, label: "Round trips to the serving node and to the nearest possible holder",
            unit: "of downloads",
            heads: ["round trip", "median", "90 %", "99 %", "maximum"],
            rows: [
                ("to the serving node", there), ("to the nearest possible holder", nearest),
            ].map { [$0] + $1.values.map(NumberFormat.duration) })
    }

    // MARK: Coordinates

    private var coordinatePlot: PlotFigure? {
        guard coordinates.count > 1, let last = coordinates.last else { return nil }
        var plot = Plot(
            x: .numbers(upTo: last.samples) { NumberFormat.count(Int($0)) },
            y: .numbers(upTo: coordinates.map(\.error).max() ?? 1) { NumberFormat.short($0, 2) })
        plot.line(coordinates.map { ($0.samples, $0.error) }, "blue")
        return PlotFigure(
            title: "Coordinates predict round trips",
            take: "Median error of a predicted round trip, relative to the true one, by samples per node. "
                + "After \(NumberFormat.count(Int(last.samples.rounded()))) samples, the nearest of three random nodes was "
                + "chosen by prediction. On average, it was \(NumberFormat.duration(last.penalty)) farther away than the one "
                + "that was really nearest.",
            plot: plot, label: "Error of coordinates by samples", unit: "relative error",
            heads: ["samples", "after", "median error", "nearest of three"],
            rows: coordinates.map {
                [
                    NumberFormat.fixed($0.samples, 0), NumberFormat.duration($0.at),
                    NumberFormat.fixed($0.error, 3),
                    "+ \(NumberFormat.duration($0.penalty))",
                ]
            })
    }
}
