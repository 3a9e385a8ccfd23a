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

    /// One that is not sure may be the ID of a public show.
    private var keys: [(text: String, isSure: Bool)] = []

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
        return text.split { !$0.isASCII || !$0.isLetter && !$0.isNumber }.contains { run in
            let word = run.trimmingCharacters(in: .decimalDigits)
            let consonants = word.lowercased().split(whereSeparator: "aeiouy".contains).map(\.count).max() ?? 0
            return run.count >= 6
                && (run.count - word.count > 8 || word.count > 19 || word.contains(where: \.isNumber) || consonants > 5
                    || word.count > 5 && word.count(where: \.isUppercase) * 3 > word.count)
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
