import Foundation

/// The tokens in the address of a private feed, such as the value of `?auth=`, and all else in it that may be one.
struct ListenerKeys {
    private static let names: Set = ["auth", "key", "apikey", "authkey", "sig", "pass", "pw", "access", "jwt"]
    private static let partsOfNames = ["token", "secret", "passw", "signature"]
    /// In a path, a long segment after one of these is a key.
    private static let folders: Set = ["private", "token", "auth", "premium", "members"]
    private static let leastLength = (inPath: 12, toHide: 6)

    /// These have an ID in the path of every feed, and mark a private one in its query or with `itunes:block`.
    private static let publicHosts = [
        "anchor.fm", "api.riverside.fm", "audioboom.com", "feed.ausha.co", "feed.podbean.com", "feeds.acast.com",
        "feeds.buzzsprout.com",
        "feeds.captivate.fm", "feeds.castos.com", "feeds.feedburner.com", "feeds.libsyn.com", "feeds.megaphone.fm",
        "feeds.redcircle.com",
        "feeds.simplecast.com", "feeds.soundcloud.com", "feeds.zencastr.com", "ivoox.com", "letscast.fm",
        "media.rss.com", "omnycontent.com",
        "rss.art19.com", "rss.buzzsprout.com", "rss.libsyn.com", "spreaker.com",
    ]

    /// For each letter, a digit for each letter after it: 6 plus the binary logarithm of how much more often that follows in words than
    /// by chance, limited to 0 through 9. Counted in Debian's word lists of 14 European languages, without accents.
    private static let letterPairs = """
        46665564545778352877563245 86339233833724721754722163 81527119837524812656631245 84359343833545731664643144
        55664464645768352887443435 83238743833723821757722143 83139255823646721775722152 83229332733655821657634152
        64767562256768643677352236 93459432725446731375732114 83428333735735821767743162 84458444854755731266642163
        86338333823564871454622142 74688474845435632377543154 45666464445778562876676335 82328425723724861855622132
        21111111311211111111911111 85568454825556742576643145 74738445736554663378643146 83329335833534721766643154
        66667563655778362887343235 92229222833525721552431162 93448225824425731562612172 72728325813433683138653652
        86767454646676761676646215 84458243835656741446745165
        """.split(whereSeparator: \.isWhitespace).map { $0.compactMap(\.wholeNumberValue) }

    /// One that is not sure may be the ID of a public show.
    private var keys: [(text: String, isSure: Bool)] = []

    /// Whether a parameter's name says that it is a key.
    private(set) var hasNamedKey = false

    var isEmpty: Bool { keys.isEmpty }

    mutating func add(from url: URL?) {
        guard let url else { return }
        for pair in (url.query() ?? "").split(separator: "&") {
            let (name, value) = (
                pair.prefix { $0 != "=" }.lowercased(), pair.contains("=") ? pair.drop { $0 != "=" }.dropFirst() : pair
            )
            let words = name.split { !$0.isLetter }.map(String.init)
            let isSure = !Self.names.isDisjoint(with: words) || Self.partsOfNames.contains(where: name.contains)
            if isSure || Self.looksRandom(value) { keys.append((String(value), isSure)) }
            hasNamedKey = hasNamedKey || isSure
        }
        let isPublicHost = Self.publicHosts.contains(String((url.host() ?? "").lowercased().trimmingPrefix("www.")))
        var isBelowFolder = false
        for segment in url.path().split(separator: "/") {
            for part in segment.split(separator: ".") {
                let isSure = isBelowFolder && part.count >= Self.leastLength.inPath
                if isSure || !isPublicHost && Self.looksRandom(part) { keys.append((String(part), isSure)) }
            }
            isBelowFolder = isBelowFolder || Self.folders.contains(segment.lowercased())
        }
    }

    /// Whether it is more than words and short numbers.
    private static func looksRandom(_ encoded: Substring) -> Bool {
        let text = encoded.removingPercentEncoding ?? String(encoded)
        guard text.count >= 8 else { return false }
        if text.count >= 12, text.allSatisfy({ $0.isHexDigit || $0 == "-" }) { return true }
        // Hyphens may cut a key into runs that are too short to judge, so what speaks against these adds up.
        var sum = 0
        return text.split { !$0.isASCII || !$0.isLetter && !$0.isNumber }.contains { run in
            let (word, likeness) = (run.trimmingCharacters(in: .decimalDigits), likenessToWords(run))
            let isShapedLikeKey =
                word.count > 19 || word.contains(where: \.isNumber)
                || word.count > 5 && word.count(where: \.isUppercase) * 3 > word.count
            sum = min(0, sum) + likeness
            // The limits are measured. Fewer than 1 in 100 words fail them, and fewer than 1 in 100 keys of 16 letters and digits pass.
            return sum < -14
                || run.count >= 6
                    && (run.count - word.count > 8 || likeness < (isShapedLikeKey ? 8 : word.count / 2 - 11))
        }
    }

    /// The binary logarithm of how much likelier ASCII letters and digits are as words than as a key.
    private static func likenessToWords(_ run: Substring) -> Int {
        func index(_ letter: Character) -> Int { Int((letter.asciiValue ?? 0) & 31) - 1 }
        return zip(run, run.dropFirst()).reduce(0) { sum, pair in
            let (first, second) = pair
            guard first.isLetter, second.isLetter else { return first.isLetter == second.isLetter ? sum : sum - 4 }
            let likeness = letterPairs[index(first)][index(second)] - 6
            return sum + (first.isLowercase && second.isUppercase ? min(likeness, -1) : likeness)
        }
    }

    /// A text with placeholders for the keys.
    func hidden(in text: String, onlyIfSure: Bool = false) -> String {
        keys.enumerated().reduce(text) { text, key in
            key.element.text.count < Self.leastLength.toHide || onlyIfSure && !key.element.isSure
                ? text : text.replacingOccurrences(of: key.element.text, with: "hidden-key-\(key.offset)-")
        }
    }

    func restored(in url: URL) -> URL {
        let text = keys.enumerated().reduce(url.absoluteString) {
            $0.replacingOccurrences(of: "hidden-key-\($1.offset)-", with: $1.element.text)
        }
        return URL(string: text) ?? url
    }
}
