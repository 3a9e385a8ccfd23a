extension Markup {
    /// A single page without scripts or external resources.
    public static func report(titled title: String, _ body: (inout Markup) -> Void) -> String {
        var page = Markup()
        page.add("<!doctype html>\n<html lang=\"en\">\n<head>\n<meta charset=\"utf-8\">\n")
        page.add("<meta name=\"viewport\" content=\"width=device-width, initial-scale=1\">\n")
        page.element("title", words: "\(title) – Potluck")
        page.add("<style>\(StyleSheet.css)</style>\n</head>\n<body>\n")
        body(&page)
        page.add("</body>\n</html>\n")
        return page.text
    }
}

/// A plot on the page, with a title, an explanation, and a table of its values.
public struct PlotFigure {
    public var title: String
    public var take: String
    let plot: Plot
    /// A short description for people who cannot see the plot.
    let label: String
    /// The unit of the vertical axis.
    let unit: String
    let heads: [String]
    let rows: [[String]]

    public init(title: String, take: String, plot: Plot, label: String, unit: String, heads: [String], rows: [[String]])
    {
        (self.title, self.take, self.plot, self.label) = (title, take, plot, label)
        (self.unit, self.heads, self.rows) = (unit, heads, rows)
    }

    public func write(to page: inout Markup) {
        page.element("figure") { page in
            page.element("h2", words: title)
            page.element("p", "class=\"take\"", words: take)
            page.add(plot.svg(label: label, unit: unit))
            MarkupTable(heads: heads, rows: rows).writeDetails("As a table", to: &page)
        }
    }
}

extension MarkupTable {
    /// Writes the table with a title and an explanation, if it has rows.
    public func writeFigure(_ title: String, _ take: String, to page: inout Markup) {
        guard !rows.isEmpty else { return }
        page.element("figure", "class=\"wide plain\"") { page in
            page.element("h2", words: title)
            page.element("p", "class=\"take\"", words: take)
            write(to: &page)
        }
    }
}
