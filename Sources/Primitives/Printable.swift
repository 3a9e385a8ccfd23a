extension Unicode.Scalar {
    /// Whether the character is safe in a terminal and in one line of a log. Control characters and line separators are
    /// not safe. Neither are characters that change the direction of text (Unicode Annex 9): they can display `gpj.exe`
    /// as `exe.jpg`.
    public var isPrintable: Bool {
        guard !isASCII else { return (0x20..<0x7F).contains(value) }
        return switch properties.generalCategory {
        case .control, .lineSeparator, .paragraphSeparator: false
        case .format: !properties.isBidiControl
        default: true
        }
    }
}

extension StringProtocol {
    public var isPrintable: Bool { unicodeScalars.allSatisfy(\.isPrintable) }

    /// The text with each unprintable character replaced by U+FFFD.
    public var printable: String {
        guard !isPrintable else { return String(self) }
        var printable = String.UnicodeScalarView()
        for scalar in unicodeScalars { printable.append(scalar.isPrintable ? scalar : "\u{FFFD}") }
        return String(printable)
    }

    /// The first 60 characters, made printable, to quote user input in a sentence. Counts Unicode scalars and not
    /// visible characters: one visible character can have any number of accents, so 60 of them could be very long.
    public var excerpt: String {
        let start = unicodeScalars.prefix(60)
        return String(String.UnicodeScalarView(start)).printable + (start.endIndex == endIndex ? "" : "…")
    }
}
