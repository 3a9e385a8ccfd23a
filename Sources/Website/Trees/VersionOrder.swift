/// Orders names as people order versions: 1.9, 1.10, 2.0-rc1, 2.0, 2.0.1. Capitals and leading zeros only decide ties.
struct VersionOrder: Comparable {
    /// In the key, these are below and above all printable text.
    private enum Mark {
        static let prerelease: UInt8 = 1
        static let end: UInt8 = 2
        static let furtherNumber: UInt8 = 255
    }

    /// In their order. A single letter counts only between numbers, as in Python's 3.0b1.
    private static let stages = ["dev", "snapshot", "a", "alpha", "b", "beta", "pre", "preview", "rc"].map {
        ArraySlice($0.utf8)
    }

    private var key: [UInt8] = []

    init(_ name: String) {
        var rest = ArraySlice(name.lowercased().utf8)
        while let byte = rest.first {
            if byte.isDigit { appendVersion(from: &rest) } else { key.append(rest.removeFirst()) }
        }
        key.append(Mark.end)
        key += name.utf8
    }

    static func < (left: Self, right: Self) -> Bool { left.key.lexicographicallyPrecedes(right.key) }

    private mutating func appendVersion(from rest: inout ArraySlice<UInt8>) {
        appendNumber(from: &rest)
        var isDotted = false
        while rest.first == UInt8(ascii: "."), rest.dropFirst().first?.isDigit == true {
            key.append(Mark.furtherNumber)
            (rest, isDotted) = (rest.dropFirst(), true)
            appendNumber(from: &rest)
        }
        let word = rest.dropFirst(rest.first.map("-._~".utf8.contains) == true ? 1 : 0).prefix(while: \.isLetter)
        let after = rest[word.endIndex...]
        if let stage = Self.stages.firstIndex(of: word), word.count > 1 || isDotted && after.first?.isDigit == true {
            key += [Mark.prerelease, UInt8(stage)]
            rest = after
        } else if rest.first == UInt8(ascii: "~") {
            key.append(Mark.prerelease)
        }
    }

    /// A number with more digits is larger, so none has to fit into an integer.
    private mutating func appendNumber(from rest: inout ArraySlice<UInt8>) {
        let digits = rest.prefix(while: \.isDigit).drop { $0 == UInt8(ascii: "0") }
        key += [UInt8(ascii: "0"), UInt8(clamping: digits.count)]
        key += digits
        rest = rest[digits.endIndex...]
    }
}

extension UInt8 {
    fileprivate var isDigit: Bool { self >= UInt8(ascii: "0") && self <= UInt8(ascii: "9") }
    fileprivate var isLetter: Bool { self >= UInt8(ascii: "a") && self <= UInt8(ascii: "z") }
}
