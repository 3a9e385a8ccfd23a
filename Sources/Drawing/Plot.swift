/// A plot in SVG: the axes, and then the marks in the order in which they were added. The page's style sheet sets
/// colours and fonts by CSS class.
public struct Plot {
    public static let width = 560.0
    public static let height = 304.0
    private static let left = 58.0
    private static let right = 18.0
    private static let top = 30.0
    private static let bottom = 34.0

    public let x: PlotAxis
    public let y: PlotAxis
    private var marks = ""

    public init(x: PlotAxis, y: PlotAxis) {
        self.x = x
        self.y = y
    }

    /// The finished picture.
    public func svg(label: String, unit: String) -> String {
        let (left, right) = (Self.number(Self.left), Self.number(Self.width - Self.right))
        var axes = ""
        for tick in y.ticks {
            let height = Self.number(vertical(tick.value))
            axes += """
                <path class="grid" d="M\(left) \(height)H\(right)"/>\
                <text class="tick" text-anchor="end" x="\(Self.number(Self.left - 8))" y="\(height)" dy=".34em">\
                \(Markup.escaped(tick.label))</text>
                """
        }
        let base = Self.height - Self.bottom
        for tick in x.ticks {
            let place = horizontal(tick.value)
            let anchor = place > Self.width - Self.right - 12 ? "end" : place < Self.left + 12 ? "start" : "middle"
            axes += """
                <path class="axis" d="M\(Self.number(place)) \(Self.number(base))v4"/>\
                <text class="tick" text-anchor="\(anchor)" x="\(Self.number(place))" y="\(Self.number(base + 21))">\
                \(Markup.escaped(tick.label))</text>
                """
        }
        return """
            <svg viewBox="0 0 \(Self.number(Self.width)) \(Self.number(Self.height))" role="img" \
            aria-label="\(Markup.escaped(label))">
            \(axes)<path class="axis" d="M\(left) \(Self.number(base))H\(right)"/>\
            <text class="unit" x="0" y="12">\(Markup.escaped(unit))</text>
            \(marks)</svg>

            """
    }

    // MARK: Places

    public func horizontal(_ value: Double) -> Double {
        Self.left + min(1, max(0, x.position(of: value))) * (Self.width - Self.left - Self.right)
    }

    public func vertical(_ value: Double) -> Double {
        let space = Self.height - Self.top - Self.bottom
        return Self.height - Self.bottom - min(1.02, max(0, y.position(of: value))) * space
    }

    /// Formats a coordinate with a precision of a tenth of a pixel.
    public static func number(_ value: Double) -> String { NumberFormat.short(value, 1) }

    // MARK: Drawing

    private func path(_ points: [(x: Double, y: Double)]) -> String {
        var path = ""
        for (index, point) in points.enumerated() {
            path += "\(index == 0 ? "M" : "L")\(Self.number(horizontal(point.x))) \(Self.number(vertical(point.y)))"
        }
        return path
    }

    public mutating func line(_ points: [(x: Double, y: Double)], _ style: String) {
        guard points.count > 1 else { return }
        marks += "<path class=\"line \(style)\" d=\"\(path(points))\"/>\n"
    }

    /// Draws a step line: each value holds until the next point.
    public mutating func steps(_ points: [(x: Double, y: Double)], _ style: String, isFilled: Bool) {
        guard let first = points.first else { return }
        var line = "M\(Self.number(horizontal(first.x))) \(Self.number(vertical(first.y)))"
        for point in points.dropFirst() {
            line += "H\(Self.number(horizontal(point.x)))V\(Self.number(vertical(point.y)))"
        }
        if isFilled {
            let base = Self.number(vertical(0))
            marks += "<path class=\"area \(style)\" d=\"\(line)V\(base)H\(Self.number(horizontal(first.x)))Z\"/>\n"
        }
        marks += "<path class=\"line \(style)\" d=\"\(line)\"/>\n"
    }

    /// Fills the area between a lower and an upper curve.
    public mutating func band(_ lower: [(x: Double, y: Double)], _ upper: [(x: Double, y: Double)], _ style: String) {
        guard lower.count > 1, upper.count > 1 else { return }
        let back = path(upper.reversed()).dropFirst()
        marks += "<path class=\"area \(style)\" d=\"\(path(lower))L\(back)Z\"/>\n"
    }

    /// Draws a bar over a range of the horizontal axis, with a small gap between adjacent bars.
    public mutating func bar(
        _ stretch: ClosedRange<Double>, from low: Double, to high: Double, _ style: String, title: String
    ) {
        let (left, right) = (horizontal(stretch.lowerBound), horizontal(stretch.upperBound))
        let (top, base) = (vertical(high), vertical(low))
        guard base > top, right > left else { return }
        let gap = right - left > 4 ? 1.0 : right - left > 2 ? 0.5 : 0
        marks += """
            <rect class="bar \(style)" x="\(Self.number(left + gap / 2))" y="\(Self.number(top))" \
            width="\(Self.number(right - left - gap))" height="\(Self.number(base - top))">\
            <title>\(Markup.escaped(title))</title></rect>

            """
    }

    /// Draws a vertical line with a label. `row` sets the label's vertical position, so that labels need not overlap.
    public mutating func mark(at value: Double, _ words: String, row: Int, _ style: String) {
        let place = horizontal(value)
        let (height, base) = (Self.top + 10 + Double(row) * 19, Self.number(Self.height - Self.bottom))
        let isLeft = place > Self.width * 0.62
        marks += "<path class=\"line \(style)\" d=\"M\(Self.number(place)) \(base)V\(Self.number(height - 10))\"/>"
        addLabel(words, x: place + (isLeft ? -6 : 6), y: height, anchor: isLeft ? "end" : "start", style)
    }

    /// Writes a label to the left of a point, and a little above it.
    public mutating func label(_ words: String, x: Double, y: Double, _ style: String) {
        addLabel(words, x: horizontal(x), y: max(Self.top + 4, vertical(y) - 8), anchor: "end", style)
    }

    private mutating func addLabel(_ words: String, x: Double, y: Double, anchor: String, _ style: String) {
        marks += """
            <text class="label \(style)" text-anchor="\(anchor)" x="\(Self.number(x))" y="\(Self.number(y))">\
            \(Markup.escaped(words))</text>

            """
    }
}
