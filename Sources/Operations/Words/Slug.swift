import Foundation

/// Turns what people type into a part of an address.
public enum Slug {
    /// Words of letters from a to z and digits, with hyphens between them. Other scripts are transliterated. If there are
    /// only symbols, their names are used.
    public static func of(_ text: String, limit: Int) -> String {
        let start = String(text.unicodeScalars.prefix(300))
        let latin =
            start.allSatisfy(\.isASCII)
            ? start
            : start.precomposedStringWithCompatibilityMapping.applyingTransform(
                StringTransform("Any-Latin; Latin-ASCII"), reverse: false)
        var words = words(in: latin ?? start)
        if words.isEmpty {
            words = Self.words(
                in: start.unicodeScalars.filter {
                    !$0.isASCII && $0.properties.isGraphemeBase && !$0.properties.isWhitespace
                }.compactMap(\.properties.name).joined(separator: " "))
        }
        while words.count > 1, words.joined(separator: "-").utf8.count > limit { words.removeLast() }
        return String(words.joined(separator: "-").prefix(limit))
    }

    private static func words(in text: String) -> [Substring] {
        let plain: String = text.lowercased().filter { !"'’ʹʺʿʾ".contains($0) }
        return plain.split { !$0.isASCII || !$0.isLetter && !$0.isNumber }
    }
}

extension StableName {
    /// The account that somebody means who types any name: `radio-zurich` for “Radio Zürich”.
    public static func account(typed text: String) throws(AdminError) -> String {
        do {
            return try account(named: text)
        } catch {
            if !text.hasPrefix("."), let name = try? account(named: Slug.of(text, limit: 32)) { return name }
            throw AdminError(error.kind, error.sentence, field: "name")
        }
    }
}
