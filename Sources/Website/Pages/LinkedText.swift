import Primitives

extension String {
    /// The text as HTML, with URLs and e-mail addresses turned into links.
    var linkedHTML: String {
        guard utf8.contains(where: { $0 == UInt8(ascii: "/") || $0 == UInt8(ascii: "@") }) else {
            return escapedForHTML
        }
        var (html, rest) = ("", self[...])
        // Chinese and Japanese have no spaces around their punctuation.
        while let end = rest.firstIndex(where: {
            $0.isWhitespace || !$0.isASCII && "，。、：；！？（）「」“”„«»،\u{200E}\u{200F}".contains($0)
        }) {
            html += Self.link(rest[..<end]) + rest[end...end].escapedForHTML
            rest = rest[end...].dropFirst()
        }
        return html + Self.link(rest)
    }

    private static func link(_ word: Substring) -> String {
        // Punctuation around an address does not belong to it.
        let start = word.drop { "(<".contains($0) }
        guard var end = start.lastIndex(where: { !".,;:!?)>".contains($0) }) else { return word.escapedForHTML }
        if start[...end].last(where: "()".contains) == "(", start[end...].dropFirst().first == ")" {
            end = start.index(after: end)
        }
        let address = start[...end]
        guard let target = target(of: address) else { return word.escapedForHTML }
        return word[..<address.startIndex].escapedForHTML
            + "<a href=\"\(target.escapedForHTML)\">\(address.escapedForHTML)</a>"
            + word[address.endIndex...].escapedForHTML
    }

    /// The URL that an address leads to; nil if the text is neither a URL nor an e-mail address.
    private static func target(of address: Substring) -> String? {
        let isURL = ["http://", "https://"].contains { address.lowercased().hasPrefix($0) && address.count > $0.count }
        if isURL { return String(address) }
        let parts = address.split(separator: "@", omittingEmptySubsequences: false)
        let isMail =
            parts.count == 2 && parts[1].contains(".")
            && parts.allSatisfy { part in
                !part.isEmpty && part.allSatisfy { $0.isLetter || $0.isNumber || ".-_+".contains($0) }
            }
        return isMail ? "mailto:\(address)" : nil
    }
}
