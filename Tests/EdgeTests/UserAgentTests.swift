import Foundation
import Serving
import Testing

@testable import Edge

/// Of the user agents that the Open Podcast Analytics Working Group has labelled, the rules leave out 95.4 % of the
/// robots, and count 99.4 % of the apps. They are tuned to that list, and catch about half of other robots.
@Suite("Telling robots from people")
struct UserAgentTests {
    /// A list of the Open Podcast Analytics Working Group, beside the repository.
    private struct List: Decodable {
        struct Entry: Decodable { let examples: [String]? }

        static let folder = URL(filePath: #filePath).appending(path: "../../../../shared/user-agents").standardized
        static var isThere: Bool { FileManager.default.fileExists(atPath: folder.path) }

        let entries: [Entry]
    }

    @Test
    func `crawlers, directories, previews and watches are robots`() {
        let agents = [
            "iTMS", "Amazon Music Podcast", "Spotify/1.0", "Podscribe/1.1", "Potluck/0.3.0", "Baiduspider",
            "Mastodon/4.3.9 (http.rb/5.2.0; +https://social.example/)", "atc/1.0 watchOS/9", "facebookexternalhit/1",
            "(null)/(null) watchOS/8.1", "Mozilla/5.0 (compatible; bingbot/2.0)", "Heron/2 (+https://heron.example)",
            "Mozilla/5.0 (Linux; Android 14) HeronBot/2", "Heron (info@heron.example)", "FEED-VALIDATOR",
        ]
        #expect(agents.filter { !UserAgent($0).isRobot } == [])
    }

    @Test
    func `apps, browsers and download tools are people`() {
        let agents = [
            "", "AntennaPod/3.4", "Mozilla/5.0 (Linux; Android 10; CUBOT X30)", "curl/8.0", "Wget/1.21", "aria2/1.37.0",
            "Mozilla/5.0 (X11; Linux x86_64; rv:140.0) Gecko/20100101 Firefox/140.0", "Debian APT-HTTP/1.3 (2.6.1)",
            "libdnf (Fedora Linux 41; server; Linux.x86_64)", #"pip/24.0 {"ci":null}"#, "VLC/3.0.21 LibVLC/3.0.21",
            "mpv 0.38", "Lavf/61.7.100", "libtorrent/2.0.10", "Transmission/4.0", "Python-urllib/3.12", "okhttp/4.12.0",
            "python-requests/2.32", "Go-http-client/2.0", "fetch libfetch/2.0", "Spotify/9.0.2 Android/34 (Pixel 8)",
            "AmazonMusic/24.1 Dalvik/2.1.0", "Podcasts/4023.1 CFNetwork/1490 Darwin/23.2.0",
            "AppleCoreMedia/1.0.0.22A3 (iPhone; U; CPU OS 18_0 like Mac OS X)", "Heron/2 (iOS; +https://heron.example)",
        ]
        #expect(agents.filter { UserAgent($0).isRobot } == [])
    }

    @Test(arguments: [
        (
            "Mozilla/5.0 (Linux; Android 5.0) Mobile Safari/537.36 (compatible; Bytespider; spider-feedback@b.example)",
            "Bytespider", true
        ),
        (
            "Mozilla/5.0 AppleWebKit/537.36 (KHTML, like Gecko); compatible; GPTBot/1.2; +https://o.example/gptbot",
            "GPTBot", true
        ),
        (
            "Mozilla/5.0 (Macintosh) Version/8.0.2 Safari/600.2.5 (Amazonbot/0.1; +https://a.example/amazonbot)",
            "Amazonbot", true
        ),
        ("Mozilla/5.0 Chrome/120.0 (+https://e.example/bot)", "crawler without a name", true),
        ("meta-externalagent/1.1", "meta-externalagent", true), ("Scrapy/2.11 (+https://s.example)", "Scrapy", true),
        ("Mozilla/5.0 (compatible; Discordbot/2.0; +https://d.example)", "Discordbot", false),
        ("Twitterbot/1.0", "Twitterbot", false),
        ("Podverse/Feed Crawler", "Podverse", false), ("iTMS", "iTMS", false), ("node-fetch/1.0", "node-fetch", false),
        ("Debian APT-HTTP/1.3 (2.6.1)", "Debian APT-HTTP", false), ("curl/8.0", "curl", false), ("", "no name", false),
        ("Mozilla/5.0 (Android 10; CUBOT X30) Chrome/140.0 Safari/537.36", "Chrome", false),
        ("='<b>$(x)\u{1B}", "b", false),
    ])
    func `a program has a name that blocks it, and only crawlers come last`(
        agent: String, name: String, isCrawler: Bool
    ) {
        let bytes = Array(agent.utf8)[...]
        #expect(ProgramName(bytes).text == name && UserAgent(agent).isCrawler == isCrawler)
        #expect(ProgramName.matches(name.uppercased(), bytes) && !ProgramName.matches("Safari", bytes))
    }

    @Test(arguments: [
        ("cdn.anna.de", "blog.anna.de", false), ("cdn.anna.de", "www.anna.de", false), ("anna.de", "hanna.de", true),
        ("anna.co.uk", "ben.co.uk", true), ("127.0.0.1\r\nPotluck-Site: 1", "anna.de", false),
        ("127.0.0.1\r\nPotluck-Site: 1\r\nX-Forwarded-Host: anna.de", "ben.de", true),
    ])
    func `the publisher's own site is not foreign`(host: String, site: String, isForeign: Bool) throws {
        var head = HTTPRequestHead()
        try Array("GET / HTTP/1.1\r\nHost: \(host)\r\nReferer: https://\(site)/a\r\n\r\n".utf8).withUnsafeBytes {
            try head.parse($0)
        }
        #expect((head.foreignSite != nil) == isForeign)
    }

    @Test
    func `odd characters and the end of a long agent are ignored`() {
        let agents = ["\0", "夏祭り", "a ^ itms $", String(repeating: "x", count: 300) + " bot"]
        #expect(agents.filter { UserAgent($0).isRobot } == [])
    }

    @Test(.enabled(if: List.isThere, "there is no ../shared/user-agents"), arguments: [("bots", 95), ("apps", 99)])
    func `nearly all agents of a public list are recognised`(name: String, percent: Int) throws {
        let data = try Data(contentsOf: List.folder.appending(path: "\(name).json"))
        let entries = try JSONDecoder().decode(List.self, from: data).entries.compactMap(\.examples)
        let results = entries.filter { !$0.isEmpty }.map { $0.map { UserAgent($0).isRobot == (name == "bots") } }
        for (unit, all) in [("examples", Array(results.joined())), ("entries", results.map { !$0.contains(false) })] {
            let right = all.count { $0 }
            print("\(name): \(right) of \(all.count) \(unit) are recognised")
            #expect(right > 0 && right * 100 >= all.count * percent)
        }
    }
}
