public import Primitives

/// The information about this node that programs get at `/`.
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

    func text(_ details: OperatorDetails) -> String {
        let facts = facts(details)
        let width = facts.reduce(0) { max($0, $1.name.count) } + 2
        let lines = facts.map { $0.name + String(repeating: " ", count: width - $0.name.count) + $0.value }
        return "\(name)\n\n\(Self.introduction)\n\n\(lines.joined(separator: "\n"))"
    }
}
