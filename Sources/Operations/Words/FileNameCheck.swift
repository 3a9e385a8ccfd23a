import Primitives

/// Checks file names. A name must be a single path component that can be shown on a terminal.
public enum FileNameCheck {
    /// The longest name in a posting, in bytes.
    public static let limit = 255

    /// - Throws: `AdminError` with a sentence that says what is wrong with the name.
    public static func check(_ name: String) throws(AdminError) {
        guard let complaint = complaint(about: name) else { return }
        throw AdminError(
            .unusable,
            "A file cannot be called “\(excerpt(name))”, since \(complaint); choose another name with --name.")
    }

    static func complaint(about name: String) -> String? {
        if name.isEmpty { return "a name has at least one character" }
        if name == "." || name == ".." { return "that names a directory" }
        if name.utf8.contains(UInt8(ascii: "/")) { return "a name has no slashes" }
        if !name.isPrintable { return "a name has no control characters, nor any that reverse the reading direction" }
        if name.utf8.count > limit { return "\(name.utf8.count) bytes are more than the \(limit) that a name may have" }
        return nil
    }

    /// Makes text from outside safe for a terminal: replaces control characters and those that reverse the reading
    /// direction.
    public static func printable(_ text: String) -> String { text.printable }

    /// The beginning of a text, short enough for a sentence and safe for a terminal. Its length is counted in Unicode
    /// scalars, since one character may have any number of accents.
    public static func excerpt(_ text: String) -> String { text.excerpt }
}
