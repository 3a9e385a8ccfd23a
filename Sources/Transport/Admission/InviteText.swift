internal import Primitives

/// The characters of a text that may contain an invite, in lower case. Omits the characters that mail programs insert
/// when they break lines: quote marks at the start of a line (RFC 3676, section 4.5), soft line breaks at its end (RFC
/// 2045, section 6.7), and spaces.
struct InviteText {
    private var letters: [UInt8] = []
    /// The indices of letters that follow removed characters. A new word can begin there.
    private var gaps: Set<Int> = []

    /// The most characters that are read. Mails with invites are shorter.
    private static let limit = 1 << 16

    init(_ text: some StringProtocol) {
        let folded = String(text.prefix(Self.limit)).asciiFolded.lowercased()
        for line in folded.split(whereSeparator: \.isNewline) {
            var line = Array(line.utf8)[...].drop { $0 <= 0x20 || $0 == UInt8(ascii: ">") || $0 == UInt8(ascii: "|") }
            while let last = line.last, last <= 0x20 { line.removeLast() }
            for soft in ["=20", "="] where line.suffix(soft.utf8.count).elementsEqual(soft.utf8) {
                line.removeLast(soft.utf8.count)
                break
            }
            gaps.insert(letters.count)
            for letter in line {
                if letter > 0x20 { letters.append(letter) } else { gaps.insert(letters.count) }
            }
        }
    }

    /// All positions at which the text contains this word.
    func places(of word: String) -> [Int] { letters.indices.filter { holds(word, at: $0) } }

    func holds(_ word: String, at place: Int) -> Bool { letters[place...].starts(with: word.utf8) }

    func holdsDigit(at place: Int) -> Bool {
        letters.indices.contains(place) && (UInt8(ascii: "0")...UInt8(ascii: "9")).contains(letters[place])
    }

    /// The base32 letters from this index on, up to the first other character.
    func run(from place: Int, atMost limit: Int) -> String {
        String(decoding: letters[place...].prefix(limit).prefix(while: Self.isOfBase32), as: UTF8.self)
    }

    /// Whether a word continues at this index: the letter there is base32, and no space or line break came before it.
    func goesOn(at place: Int) -> Bool {
        letters.indices.contains(place) && !gaps.contains(place) && Self.isOfBase32(letters[place])
    }

    private static func isOfBase32(_ letter: UInt8) -> Bool {
        (UInt8(ascii: "a")...UInt8(ascii: "z")).contains(letter)
            || (UInt8(ascii: "2")...UInt8(ascii: "7")).contains(letter)
    }
}
