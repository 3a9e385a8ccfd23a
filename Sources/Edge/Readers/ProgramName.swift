import Serving

/// The part of a `User-Agent` by which the owner knows a program. It has only letters, digits, spaces, `.`, `-` and `_`, so it means
/// the same in a terminal, in quotes and on a page.
struct ProgramName {
    let text: String

    private static let unnamed = "no name"
    private static let unnamedCrawler = "crawler without a name"
    private static let lengthLimit = 40
    /// Browsers name each other too. The first of these counts.
    private static let browsers = ["Firefox", "Edg", "OPR", "Chrome", "Safari"]
    /// What most readers of a podcast or a package repository use.
    private static let usual = [
        "AppleCoreMedia", "Podcasts", "Spotify", "Debian APT-HTTP", "libdnf", "pacman", "pip", "curl", "Wget",
        "Overcast", "Pocket Casts", "AntennaPod", "Mozilla",
    ]

    init(_ agent: ArraySlice<UInt8>) {
        let agent = agent.prefix(UserAgent.byteLimit)
        var name = Self.name(atStartOf: agent)
        if name == "Mozilla" {
            // Crawlers put their name among a browser's words, and then often the address of their page.
            let words = agent.split { " ;(),".utf8.contains($0) }.filter { $0.first != UInt8(ascii: "+") }.map(
                Self.name)
            let own = words.drop { $0 != "compatible" }.dropFirst().first {
                !$0.isEmpty && $0 != "MSIE" && !$0.hasPrefix("http")
            }
            name =
                own
                ?? (UserAgent(bytes: agent).isCrawler
                    ? words.first { UserAgent($0).isCrawler } ?? Self.unnamedCrawler
                    : Self.browsers.first(where: words.contains) ?? name)
        }
        text = name.isEmpty ? Self.unnamed : name
    }

    var isOfPeople: Bool { Self.browsers.contains(text) || Self.usual.contains(text) }

    /// Whether the text is a part of the agent, in any case. The name of a browser means only that browser.
    static func matches(_ text: String, _ agent: ArraySlice<UInt8>) -> Bool {
        func isSame(_ one: UInt8, _ other: UInt8) -> Bool {
            HTTPRequestHead.lowercase(one) == HTTPRequestHead.lowercase(other)
        }
        func isText(_ name: String) -> Bool { name.utf8.elementsEqual(text.utf8, by: isSame) }
        guard !isText(unnamed), !isText(unnamedCrawler) else { return isText(ProgramName(agent).text) }
        let first = text.utf8.first ?? 0
        let isPart = agent.indices.prefix(UserAgent.byteLimit).contains {
            isSame(agent[$0], first) && agent[$0...].starts(with: text.utf8, by: isSame)
        }
        return isPart && (!(browsers + ["Mozilla"]).contains(where: isText) || isText(ProgramName(agent).text))
    }

    private static func name(atStartOf bytes: ArraySlice<UInt8>) -> String {
        func isLetter(_ byte: UInt8) -> Bool {
            (byte | 0x20) &- UInt8(ascii: "a") < 26 || byte &- UInt8(ascii: "0") < 10
        }
        let name = bytes.drop { !isLetter($0) }.prefix(lengthLimit).prefix { isLetter($0) || " .-_".utf8.contains($0) }
        return name.lastIndex(where: isLetter).map { String(decoding: name[...$0], as: UTF8.self) } ?? ""
    }
}
