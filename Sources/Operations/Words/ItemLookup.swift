import Foundation

/// Finds items by a name that the user has typed, or by the beginning of an ID.
public enum ItemLookup {
    /// The fewest letters that count as the beginning of an ID. With fewer, a typing error could match an ID.
    public static let shortestPrefix = 4

    /// Returns the items with exactly this name, and those whose ID begins with the text. If there are none, returns
    /// the items whose names differ from the text only in case, spaces or Unicode normalisation.
    public static func items<Item>(
        named text: String, in items: [Item], name: (Item) -> String?, id: (Item) -> String
    ) -> [Item] {
        // Withdrawn files may have an empty name, which must not match.
        guard !text.isEmpty else { return [] }
        let letters = text.lowercased()
        let isPrefix = letters.utf8.count >= shortestPrefix
        let exact = items.filter { item in
            name(item).map { $0.utf8.elementsEqual(text.utf8) } == true || (isPrefix && id(item).hasPrefix(letters))
        }
        guard exact.isEmpty else { return exact }
        let folded = folded(text)
        return folded.isEmpty ? [] : items.filter { name($0).map(self.folded) == folded }
    }

    /// Advice for a text that is the beginning of an ID, but has too few letters to be accepted as one. Nil for other
    /// texts.
    public static func advice(onShort text: String, ids: some Sequence<String>) -> String? {
        let letters = text.lowercased()
        guard !letters.isEmpty, letters.utf8.count < shortestPrefix, ids.contains(where: { $0.hasPrefix(letters) })
        else { return nil }
        return "give at least four letters of an ID."
    }

    /// Normalises the case, the white space and the Unicode form of a name.
    private static func folded(_ name: String) -> String {
        // Converts to upper case first, because that turns ß into SS and ſ into S. Converting only to lower case would
        // keep ß and ſ.
        name.precomposedStringWithCompatibilityMapping.uppercased().lowercased()
            .split(whereSeparator: \.isWhitespace).joined(separator: " ")
    }

    /// `"a, b or c"`. If there are many candidates, names the first few and counts the rest.
    public static func choice(of candidates: [String]) -> String {
        let named = candidates.prefix(namedLimit)
        let others = candidates.count - named.count
        let words = named + (others > 0 ? ["one of \(others) more"] : [])
        guard words.count > 1, let last = words.last else { return words.joined() }
        return words.dropLast().joined(separator: ", ") + " or " + last
    }

    private static let namedLimit = 5
    /// How many letters of an ID are shown: enough to distinguish candidates, and few enough to type.
    public static let shownLetters = 12
}
