import Primitives

/// A table for people: aligned columns with a header, two spaces apart.
struct Table {
    struct Column {
        let title: String
        var alignment = Alignment.left
        /// The column is shortened if the terminal is too narrow.
        var isFlexible = false
    }

    private let columns: [Column]
    private let rows: [[String]]

    /// The minimum width of a flexible column, if shortening the flexible columns makes the lines fit.
    private static let narrowest = 8
    /// The minimum width of a flexible column, if shortening cannot make the lines fit. The terminal then wraps the
    /// lines, so narrower columns would not help.
    private static let narrowestWrapped = 24
    private static let gap = "  "

    init(_ columns: [Column], rows: [[String]] = []) {
        precondition(rows.allSatisfy { $0.count == columns.count }, "a row has a text for each column")
        self.columns = columns
        self.rows = rows.map { $0.map(\.printable) }
    }

    /// The lines, the header first. Without a width, nothing is shortened.
    func lines(width: Int? = nil) -> [String] {
        let widths = columnWidths(fitting: width)
        return ([columns.map(\.title)] + rows).map { row in
            var line = ""
            for (index, text) in row.enumerated() {
                if index > 0 { line += Self.gap }
                let clipped = DisplayWidth.clip(text, to: widths[index])
                line += DisplayWidth.pad(clipped, to: widths[index], columns[index].alignment)
            }
            while line.last == " " { line.removeLast() }
            return line
        }
    }

    private func columnWidths(fitting width: Int?) -> [Int] {
        var widths = columns.indices.map { index in
            rows.reduce(DisplayWidth.of(columns[index].title)) { max($0, DisplayWidth.of($1[index])) }
        }
        guard let width else { return widths }
        let total = widths.reduce(0, +) + Self.gap.count * (columns.count - 1)
        var excess = total - width
        let flexible = columns.indices.filter { columns[$0].isFlexible }
        let possible = flexible.reduce(0) { $0 + max(0, widths[$1] - Self.narrowest) }
        let narrowest = excess > possible ? Self.narrowestWrapped : Self.narrowest
        for index in flexible where excess > 0 {
            let given = min(excess, max(0, widths[index] - narrowest))
            widths[index] -= given
            excess -= given
        }
        return widths
    }
}

extension Table.Column: ExpressibleByStringLiteral {
    init(stringLiteral title: String) { self.init(title: title) }

    static func right(_ title: String) -> Self { Self(title: title, alignment: .right) }
    static func flexible(_ title: String) -> Self { Self(title: title, isFlexible: true) }
}

/// A list of facts for people: names on the left, values on the right.
struct FactSheet {
    private var facts: [(name: String, value: String)] = []

    mutating func append(_ name: String, _ value: String) {
        facts.append((name, value))
    }

    var lines: [String] {
        let width = facts.reduce(0) { max($0, DisplayWidth.of($1.name)) }
        return facts.map { DisplayWidth.pad($0.name, to: width, .left) + "  " + $0.value }
    }
}
