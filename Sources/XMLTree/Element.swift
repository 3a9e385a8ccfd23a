/// An element of an XML or HTML document.
public struct Element: Equatable, Sendable {
    public enum Content: Equatable, Sendable {
        case text(String)
        case element(Element)
    }

    /// Without a prefix.
    public let name: String
    /// The URI; empty if there is none.
    public let namespace: String
    public let attributes: [String: String]
    public let content: [Content]

    public var children: [Element] { content.compactMap { if case .element(let child) = $0 { child } else { nil } } }

    /// All text within the element.
    public var text: String {
        content.reduce(into: "") { all, part in
            switch part {
            case .text(let text): all += text
            case .element(let child): all += child.text
            }
        }
    }

    /// The same tree, in which the elements of this namespace have none.
    public func removingNamespace(_ uri: String) -> Element {
        Element(
            name: name, namespace: namespace == uri ? "" : namespace, attributes: attributes,
            content: content.map {
                if case .element(let child) = $0 { .element(child.removingNamespace(uri)) } else { $0 }
            })
    }

    /// The first child of this name, in any namespace.
    public subscript(name: String) -> Element? { children.first { $0.name == name } }
}
