internal import Primitives

/// HTML, SVG or XML as text. In a string literal of this type, interpolated text is escaped, and interpolated markup is
/// not. Text from outside that is passed to `add` has to go through `escaped`.
public struct Markup: Equatable, Sendable {
    public private(set) var text = ""

    public init() {}

    /// - Parameter trusted: markup that is used without escaping it.
    public init(trusted: String) { text = trusted }

    /// Adds markup without escaping it.
    public mutating func add(_ markup: String) { text += markup }

    /// Adds an element that contains the markup added by `content`.
    public mutating func element(_ name: String, _ attributes: String = "", _ content: (inout Markup) -> Void) {
        text += attributes.isEmpty ? "<\(name)>" : "<\(name) \(attributes)>"
        content(&self)
        text += "</\(name)>\n"
    }

    /// Adds an element around escaped text.
    public mutating func element(_ name: String, _ attributes: String = "", words: String) {
        element(name, attributes) { $0.add(Self.escaped(words)) }
    }

    public static func escaped(_ words: String) -> String { words.escapedForHTML }
}

extension Markup: ExpressibleByStringInterpolation {
    public struct StringInterpolation: StringInterpolationProtocol {
        fileprivate var text = ""

        public init(literalCapacity: Int, interpolationCount: Int) { text.reserveCapacity(literalCapacity) }

        public mutating func appendLiteral(_ literal: String) { text += literal }

        /// Escapes text. The result is safe between tags, and in attributes with double quotes.
        public mutating func appendInterpolation(_ value: some CustomStringConvertible) {
            text += Markup.escaped(value.description)
        }

        /// Adds markup; nothing for nil.
        public mutating func appendInterpolation(markup: Markup?) { text += markup?.text ?? "" }

        public mutating func appendInterpolation(each parts: [Markup]) {
            for part in parts { text += part.text }
        }

        /// Adds markup only if the condition is true.
        public mutating func appendInterpolation(if condition: Bool, _ markup: @autoclosure () -> Markup) {
            if condition { text += markup().text }
        }
    }

    public init(stringLiteral: String) { text = stringLiteral }

    public init(stringInterpolation: StringInterpolation) { text = stringInterpolation.text }
}

/// A table of texts, whose first column names the rows.
public struct MarkupTable {
    public let heads: [String]
    public let rows: [[String]]

    public init(heads: [String], rows: [[String]]) {
        self.heads = heads
        self.rows = rows
    }

    /// Adds the table in a collapsed section, which people can open to see the exact figures.
    public func writeDetails(_ summary: String, to markup: inout Markup) {
        markup.element("details") { markup in
            markup.element("summary", words: summary)
            write(to: &markup)
        }
    }

    public func write(to markup: inout Markup) {
        markup.element("div", "class=\"scroll\" tabindex=\"0\"") { markup in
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
