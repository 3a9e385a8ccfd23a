public import Primitives

/// The information about this node on the page at `/`.
public struct FrontPage: Sendable {
    public var name: String
    public var node: NodeID
    public var network: NodeID
    public var version: String

    public init(name: String, node: NodeID, network: NodeID, version: String) {
        self.name = name
        self.node = node
        self.network = network
        self.version = version
    }
}

extension FrontPage {
    private static let introduction = "A Potluck node: publishers who share the bandwidth they have to spare."

    private func facts(_ details: OperatorDetails) -> [(name: String, value: String)] {
        var facts: [(name: String, value: String)] = [
            ("node", "\(node)"), ("network", "\(network)"), ("version", version),
        ]
        if let contact = details.contact { facts.append(("contact", contact)) }
        if let notice = details.notice { facts.append(("legal notice", notice)) }
        return facts
    }

    /// The page for terminals and programs.
    func text(_ details: OperatorDetails) -> String {
        let facts = facts(details)
        let width = facts.reduce(0) { max($0, $1.name.count) } + 2
        let lines = facts.map { $0.name + String(repeating: " ", count: width - $0.name.count) + $0.value }
        return "\(name)\n\n\(Self.introduction)\n\n\(lines.joined(separator: "\n"))"
    }

    /// The page for browsers.
    func html(_ details: OperatorDetails) -> String {
        let facts = facts(details).map { "<dt>\($0.name)</dt>\n<dd>\($0.value.linkedHTML)</dd>" }
        return """
            <!DOCTYPE html>
            <html lang="en">
            <head>
            <meta charset="utf-8">
            <meta name="viewport" content="width=device-width">
            <title>\(name.escapedForHTML)</title>
            </head>
            <body>
            <h1>\(name.escapedForHTML)</h1>
            <p>\(Self.introduction)</p>
            <dl>
            \(facts.joined(separator: "\n"))
            </dl>
            </body>
            </html>

            """
    }
}
