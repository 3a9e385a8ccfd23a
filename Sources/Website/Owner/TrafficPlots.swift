import Drawing
import Operations
import Primitives

/// The plots of what this node has sent in the current period.
struct TrafficPlots {
    /// The traffic classes from the bottom of a bar to its top.
    private static let classes: [(name: String, meaning: String, colour: String)] = [
        ("serving", "files and pages", "blue"), ("replication", "copies", "orange"),
        ("overlay", "gossip", "grey"), ("answers", "redirects", "ink"),
    ]

    private let allowance: AllowanceView
    /// The running totals at the end of each day; the last is for this moment.
    private let samples: [TrafficSample]
    private let axis: PlotAxis

    init(_ allowance: AllowanceView, samples: [TrafficSample]) {
        self.allowance = allowance
        self.samples = samples
        let first = allowance.periodStarts.day
        let last = WallTime(milliseconds: allowance.periodEnds.milliseconds - 1).day
        axis = .days(first...max(first, last))
    }

    var forecast: Markup {
        let share = Double(allowance.share.bytes)
        var plot = Plot(x: axis, y: .bytes(upTo: max(allowance.share, allowance.spent)))
        let (starts, now, ends) = (
            Self.position(allowance.periodStarts), Self.position(allowance.now), Self.position(allowance.periodEnds)
        )
        let spent = Double(allowance.spent.bytes)
        let earlier = samples.dropLast().map { (x: Double($0.day + 1), y: Double($0.total.bytes)) }
        // Nothing is known about the days before the first sample, so the line begins on that day.
        let points = [(x: max(starts, Double(samples.first?.day ?? 0)), y: 0.0)] + earlier + [(x: now, y: spent)]
        plot.band(points.map { ($0.x, 0) }, points, "blue")
        plot.line(points, "blue")
        plot.line([(starts, share), (ends, share)], "grey")
        plot.label("share", x: ends, y: share, "grey")
        let sentence: String
        if let time = allowance.outlook?.usedUpAt {
            plot.line(
                [(now, spent), (Self.position(time), spent + Double(allowance.remaining.bytes))], "orange dashed")
            plot.mark(at: Self.position(time), "used up", row: 2, "orange")
            sentence = "At this pace, it is used up on \(time.shownDate). Readers then go to other nodes."
        } else if now - starts < (ends - starts) / 20 {
            sentence = "The period has only just begun, so there is no forecast yet."
        } else {
            plot.line([(now, spent), (ends, min(share, spent * (ends - starts) / (now - starts)))], "blue dashed")
            let renewal = "The next period begins on \(allowance.periodEnds.shownDate)."
            sentence =
                (allowance.remaining > .zero ? "At this pace, it lasts. " : "Nothing is left for readers. ") + renewal
        }
        let picture = plot.svg(label: "The bytes sent so far, and a forecast. \(sentence)", unit: "sent in total")
        return .section("The allowance", sentence, Markup(trusted: picture))
    }

    var days: Markup {
        let days = samples.indices.map { index in
            let before = index > 0 ? samples[index - 1].sent : [:]
            let sizes = Self.classes.map {
                max(.zero, (samples[index].sent[$0.name] ?? .zero) - (before[$0.name] ?? .zero))
            }
            return (day: samples[index].day, sizes: sizes)
        }
        var plot = Plot(x: axis, y: .bytes(upTo: days.map { $0.sizes.reduce(.zero, +) }.max() ?? .zero))
        for (day, sizes) in days {
            var base = 0.0
            for (kind, size) in zip(Self.classes, sizes) {
                let title = "\(WallTime(day: day).shortDate): \(size.shown) for \(kind.meaning)"
                plot.bar(
                    Double(day)...Double(day + 1), from: base, to: base + Double(size.bytes), kind.colour, title: title)
                base += Double(size.bytes)
            }
        }
        let table = MarkupTable(
            heads: ["Day"] + Self.classes.map(\.meaning),
            rows: days.reversed().map { [WallTime(day: $0.day).shownDate] + $0.sizes.map(\.shown) })
        return .section(
            "Traffic by day", "Everything that this node has sent, with packet headers. Days are in UTC.",
            """
            \(markup: Markup(trusted: plot.svg(label: "The bytes sent on each day, by purpose", unit: "sent")))\
            \(markup: .key(Self.classes.map { (.swatch($0.colour), $0.meaning) }))\
            \(markup: .details("The days as a table", table))
            """)
    }

    /// In days since 1970, rounded to a minute, so that the plot does not change all the time.
    private static func position(_ time: WallTime) -> Double { Double(time.milliseconds / 60_000) / 1440 }
}
