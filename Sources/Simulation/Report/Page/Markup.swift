internal import Primitives

/// Builds HTML and SVG as text. All text from outside has to go through `escaped`.
struct Markup {
    private(set) var text = ""

    /// Adds markup without escaping it.
    mutating func add(_ markup: String) { text += markup }

    /// Adds an element that contains the markup added by `content`.
    mutating func element(_ name: String, _ attributes: String = "", _ content: (inout Markup) -> Void) {
        text += attributes.isEmpty ? "<\(name)>" : "<\(name) \(attributes)>"
        content(&self)
        text += "</\(name)>\n"
    }

    /// Adds an element around escaped text.
    mutating func element(_ name: String, _ attributes: String = "", words: String) {
        element(name, attributes) { $0.add(Self.escaped(words)) }
    }

    static func escaped(_ words: String) -> String { words.escapedForHTML }
}

struct MarkupTable {
    let heads: [String]
    let rows: [[String]]

    /// Adds the table in a collapsed section, which people can open to see the exact figures.
    func writeDetails(_ summary: String, to markup: inout Markup) {
        markup.element("details") { markup in
            markup.element("summary", words: summary)
            write(to: &markup)
        }
    }

    func write(to markup: inout Markup) {
        markup.element("div", "class=\"scroll\"") { markup in
            markup.element("table") { markup in
                markup.element("thead") { markup in
                    markup.element("tr") { markup in
                        for head in heads { markup.element("th", "scope=\"col\"", words: head) }
                    }
                }
                markup.element("tbody") { markup in
                    for row in rows {
                        markup.element("tr") { markup in
                            for (column, cell) in row.enumerated() {
                                markup.element(
                                    column == 0 ? "th" : "td", column == 0 ? "scope=\"row\"" : "", words: cell)
                            }
                        }
                    }
                }
            }
        }
    }
}
