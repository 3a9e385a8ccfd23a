import Operations
import Primitives
import XMLTree

// Reads the elements of feeds, and writes those that are passed on.
extension Element {
    /// Feeds spell the URIs of namespaces in several ways.
    private static let prefixes = [
        ("itunes.com", "itunes"), ("podcastindex", "podcast"), ("2005/atom", "atom"), ("modules/content", "content"),
        ("simple-chapters", "psc"), ("search.yahoo.com/mrss", "media"), ("rawvoice", "rawvoice"),
    ]
    /// Their elements are the same as those without a namespace.
    private static let plain = ["userland.com/rss", "harvard.edu/tech/rss"]

    /// The element around stored extras.
    init?(extras: String) {
        let prefixes = Feed.namespaces.map { " xmlns:\($0)=\"\($1)\"" }.joined()
        guard !extras.isEmpty,
            let root = try? Element(xml: Array("<item\(prefixes)>\(extras)</item>".utf8), isUTF8: true)
        else { return nil }
        self = root
    }

    /// The name with the usual prefix of its namespace, or with `?` for an unknown one.
    var usualName: String {
        guard !namespace.isEmpty, case let uri = namespace.lowercased().utf8,
            !Self.plain.contains(where: { uri.firstRange(of: $0.utf8) != nil })
        else { return name }
        return (Self.prefixes.first { uri.firstRange(of: $0.0.utf8) != nil }?.1 ?? "?") + ":" + name
    }

    func all(_ name: String) -> [Element] {
        children.filter { name.hasSuffix($0.name) && $0.usualName == name }
    }

    /// The text of the first of these children that has any.
    func text(_ names: String...) -> String? { text(among: names) }

    /// The same as one line. A very long one is cut.
    func line(_ names: String...) -> String? {
        text(among: names).map { String($0.unicodeScalars.prefix(10_000)) }?.split(whereSeparator: \.isNewline)
            .map { String($0).trimmed }.joined(separator: " ")
    }

    private func text(among names: [String]) -> String? {
        names.lazy.flatMap(all).map(\.text.trimmed).first { !$0.isEmpty }
    }

    /// The `atom:link` elements with one of these relations.
    func links(_ relations: String...) -> [Element] {
        all("atom:link").filter {
            let relation = $0.attributes["rel"] ?? ""
            return relations.contains(relation.isEmpty ? "alternate" : relation) && $0.attributes["href"] != nil
        }
    }

    /// Leaves out the tags and attributes whose prefix this node's feeds do not declare.
    var xml: String {
        let (name, inner) = (usualName, innerXML)
        let parts = name.split(separator: ":", omittingEmptySubsequences: false)
        guard parts.count == 1 || parts.count == 2 && Feed.namespaces.contains(where: { $0.key == parts[0] }) else {
            return inner
        }
        let pairs = attributes.filter { !$0.key.contains(":") && $0.key != "xmlns" }.sorted(by: <).map {
            " \($0)=\"\($1.escapedForHTML)\""
        }
        return "<\(name)\(pairs.joined())" + (inner.isEmpty ? "/>" : ">\(inner)</\(name)>")
    }

    /// For notes, which Atom feeds may have as XHTML. `Notes` decides which of its elements are shown.
    var innerHTML: String { removingNamespace("http://www.w3.org/1999/xhtml").innerXML }

    var innerXML: String {
        content.map {
            switch $0 {
            case .text(let text): text.escapedForHTML
            case .element(let child): child.xml
            }
        }.joined()
    }
}
