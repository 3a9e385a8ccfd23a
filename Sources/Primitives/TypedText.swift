// Text that people type, paste or save can contain invisible or look-alike characters: word processors replace dashes
// and quotes, Asian keyboards write full-width letters, and web pages contain no-break spaces. The functions here find
// or replace these characters.

extension Unicode.Scalar {
    /// Whether the character is invisible, or looks like a plain space without being one: control and format
    /// characters, fillers, and all spaces but U+0020.
    public var isInvisible: Bool {
        guard self != " " else { return false }
        switch properties.generalCategory {
        case .control, .format, .spaceSeparator, .lineSeparator, .paragraphSeparator: return true
        default: return properties.isDefaultIgnorableCodePoint
        }
    }

    /// Whether the character joins emoji or letters, or selects one of their forms. Alone, it is invisible.
    public var isJoining: Bool {
        switch value {
        case 0x200C, 0x200D, 0xE0020...0xE007F: true
        default: properties.isVariationSelector
        }
    }

    /// The character's code point and name, for error messages: `"U+200B, a zero-width space"`.
    public var introduction: String {
        let digits = String(value, radix: 16, uppercase: true)
        let number = "U+" + String(repeating: "0", count: max(0, 4 - digits.count)) + digits
        guard value != 0xFEFF else { return number + ", a byte order mark" }
        guard let name = properties.name else { return number + ", a control character" }
        let words = name.lowercased().replacing("zero width", with: "zero-width")
        return number + (words.first.map("aeio".contains) == true ? ", an " : ", a ") + words
    }

    /// The ASCII character that the user probably meant. Nil if the character is invisible; the character itself if it
    /// has no ASCII equivalent.
    fileprivate var folded: Unicode.Scalar? {
        switch value {
        case 0..<0x80: return self
        case 0xFF01...0xFF5E: return Unicode.Scalar(value - 0xFEE0)
        case 0x2010...0x2015, 0x2212, 0xFE58, 0xFE63: return "-"
        case 0x2018...0x201B, 0x2032: return "'"
        case 0x201C...0x201F, 0x2033: return "\""
        case 0x2044, 0x2215: return "/"
        case 0x3001: return ","
        case 0x3002: return "."
        default: break
        }
        switch properties.generalCategory {
        case .spaceSeparator: return " "
        case .decimalNumber: return properties.numericValue.flatMap { Unicode.Scalar(0x30 + UInt32($0)) }
        case .format: return nil
        default: return properties.isDefaultIgnorableCodePoint ? nil : self
        }
    }
}

extension StringProtocol {
    /// The text without invisible characters, and with ASCII in place of look-alikes. These are full-width letters,
    /// digits of other scripts, and typographic dashes, quotes and spaces. Use it for amounts, addresses and known
    /// words, never for names.
    public var asciiFolded: String {
        guard !utf8.allSatisfy({ $0 < 0x80 }) else { return String(self) }
        var folded = String.UnicodeScalarView()
        for scalar in unicodeScalars { if let scalar = scalar.folded { folded.append(scalar) } }
        return String(folded)
    }

    /// The text without invisible characters and spaces at its ends, and without one pair of typographic quotes around
    /// it. A word processor may have put such quotes in place of plain ones.
    public var withoutOuterQuotes: String {
        let text = String(self).trimmed
        let inner = text.unicodeScalars.dropFirst().dropLast()
        guard let first = text.unicodeScalars.first, let last = text.unicodeScalars.last, !inner.isEmpty,
            quotePairs.contains(where: { $0.first == first && $0.last == last }),
            !inner.contains(where: { $0 == first || $0 == last })
        else { return text }
        return String(inner).trimmed
    }

    /// The first invisible character that has no function within a word (see `isJoining`).
    public var invisibleCharacter: Unicode.Scalar? { unicodeScalars.first { $0.isInvisible && !$0.isJoining } }
}

/// Pairs of English, German, Swedish and French quotes, in both directions.
private let quotePairs: [String.UnicodeScalarView] =
    ["“”", "”“", "„“", "„”", "””", "‘’", "’‘", "‚‘", "‚’", "’’", "«»", "»«", "‹›", "›‹"].map(\.unicodeScalars)

extension String {
    fileprivate var trimmed: String {
        let isBlank = { (scalar: Unicode.Scalar) in scalar == " " || scalar.isInvisible && !scalar.isJoining }
        let rest = unicodeScalars.drop(while: isBlank)
        guard let last = rest.lastIndex(where: { !isBlank($0) }) else { return "" }
        return String(rest[...last])
    }
}
