import Primitives

/// The rules for titles and descriptions. Text that breaks one is refused, and never cut.
public enum PublishedText {
    /// In Unicode scalars.
    public static let titleLimit = 300
    public static let descriptionLimit = 50_000
    /// Enough for the longest description in any script.
    public static let byteLimit = 256 << 10

    /// The text with `\n` for each kind of line break, and without white space at its ends.
    public static func lines(_ text: String, in field: String, limit: Int) throws(AdminError) -> String {
        let text = text.split(omittingEmptySubsequences: false, whereSeparator: \.isNewline).joined(separator: "\n")
            .trimmed
        let scalars = text.unicodeScalars
        guard scalars.count <= limit else {
            throw AdminError(
                .unusable, "The \(field) can have at most \(limit) characters, and has \(scalars.count).", field: field)
        }
        // XML cannot have these.
        guard
            let index = scalars.firstIndex(where: {
                $0.value < 0x20 && $0 != "\n" && $0 != "\t" || $0.value | 1 == 0xFFFF
            })
        else { return text }
        throw AdminError(
            .unusable,
            "The \(field) has an invisible control character after “\(String(scalars[..<index].suffix(20)).printable)”; delete it.",
            field: field)
    }

    public static func title(_ text: String) throws(AdminError) -> String {
        try lines(text, in: "title", limit: titleLimit).replacing("\n", with: " ")
    }

    public static func description(_ text: String) throws(AdminError) -> String {
        try lines(text, in: "description", limit: descriptionLimit)
    }
}

extension StringProtocol {
    /// Without white space at its ends. Unlike Foundation, this keeps a zero-width space.
    public var trimmed: String {
        lastIndex { !$0.isWhitespace }.map { String(self[...$0].drop(while: \.isWhitespace)) } ?? ""
    }
}
