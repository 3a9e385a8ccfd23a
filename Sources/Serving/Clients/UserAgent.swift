/// What a `User-Agent` header says about whether a person asked for the download.
///
/// An unknown agent is a person's. So are download tools and HTTP libraries, because people fetch software with them.
public struct UserAgent {
    /// Later bytes are ignored.
    public static let byteLimit = 300

    /// Whether this is a crawler, a directory, a link preview, or an Apple Watch, which repeats its phone's downloads.
    public let isRobot: Bool
    /// Whether it is a robot for which no reader waits. Directories, previews and monitors are none.
    public let isCrawler: Bool

    public init(_ text: String) { self.init(bytes: text.utf8) }

    public init(bytes: some Sequence<UInt8>) {
        let words = Self.words(of: bytes)
        var (strongest, isGuest) = (Evidence.nothing, false)
        for start in 0..<words.count - 2 {
            for phrase in Self.phrases[Self.bucket(of: words, at: start)]
            where words[start...].starts(with: phrase.bytes) {
                strongest = max(strongest, phrase.evidence)
                isGuest = isGuest || [.guest, .robot].contains(phrase.evidence)
            }
        }
        isRobot = [.sign, .robot, .crawler].contains(strongest)
        isCrawler = strongest == .crawler && !isGuest
    }

    /// A later case overrules an earlier one.
    private enum Evidence: Comparable { case nothing, guest, sign, app, robot, crawler, exception }

    /// The form in which phrases are sought: `Tool/1.0 (a@b)` becomes `^ tool 1 0 a@b $`.
    private static func words(of text: some Sequence<UInt8>) -> [UInt8] {
        let space = UInt8(ascii: " ")
        var words: [UInt8] = []
        words.reserveCapacity(byteLimit + 4)
        words += "^ ".utf8
        for byte in text.prefix(byteLimit) {
            switch Unicode.Scalar(byte) {
            case "A"..."Z": words.append(byte | 0x20)
            case "a"..."z", "0"..."9", ":", "@": words.append(byte)
            default: if words.last != space { words.append(space) }
            }
        }
        words += (words.last == space ? "$" : " $").utf8
        return words
    }

    private static let bucketCount = 2048

    private static func bucket(of bytes: [UInt8], at start: Int) -> Int {
        (Int(bytes[start]) * 961 + Int(bytes[start + 1]) * 31 + Int(bytes[start + 2])) % bucketCount
    }

    /// All phrases, by a hash of their first three bytes. A phrase matches inside a word unless spaces surround it.
    private static let phrases = {
        var table = [[(bytes: [UInt8], evidence: Evidence)]](repeating: [], count: bucketCount)
        let lists = [
            (guests, Evidence.guest), (signs, .sign), (apps, .app), (robots, .robot), (crawlers, .crawler),
            (exceptions, .exception),
        ]
        for (list, evidence) in lists {
            for bytes in list.map({ Array($0.utf8) }) { table[bucket(of: bytes, at: 0)].append((bytes, evidence)) }
        }
        return table
    }()

    /// What robots tend to say about themselves, and apps only sometimes.
    private static let signs = [
        // Their work.
        "fetch", "validat", "parser", "check", "monitor", "scanner", "index", "archiv", "import", "ingest", "analy",
        "aggregator", "poller", "uptime", "probe", "tester", "audit ", "detector", "preflight", "search", "catalog",
        "migration", "hosting", "translator", "speech", " stt ", "convert", "processor", "pipeline", "worker",
        "backfill", "grabber", "puller", "consumer", "screenshot", "optimization", "on behalf", "mcp ", " ai $",
        // Scripts that collect episodes. Download managers have a bare "downloader" in their names too.
        "podcast downloader", "podcastdownloader", "audio downloader", "bulkdownloader", "downloader 1 0 $",
        // How to reach their operators.
        "http:", "https:", " www ", "mailto:", "@gmail", "info@", "support@", "contact@", "hello@", " edu ",
        // No current browser calls itself so.
        " compatible ",
    ]

    /// Apps and devices that may show one of the signs.
    private static let apps = [
        // What people hold and listen with.
        " ios ", " iphone ", " ipad ", " android ", " player", "podcatcher", "podcastapp", " music ",
        // Browsers and software installers.
        " msie ", "konqueror", "^ pip ", "^ uv ", "^ homebrew ", "libdnf", "libfetch", "^ debian apt ",
        // Podcast apps and feed readers that name their website.
        "overcast", "pocket casts", "podcastaddict", "gpodder", "castro", "netnewswire", "liferea", "audiobookshelf",
        "bullhorn", "campfire", "castero", "castria", "cliamp", "feedstation", "headliner play", "headliner disco",
        "^ juice ", "^ miro ", "overhaul", "podqast", "podvine", "^ momo ", "snapchat", " metacast ", "storytel",
    ]

    /// Robots other than crawlers, even if the agent also names an app or a device.
    private static let robots = [
        // Their work.
        "preview", "transcri", "headless", "feedfetch",
        // A browser without a name.
        "^ mozilla $", "^ mozilla 5 0 $",
        // Apple Watch.
        "^ atc ", "^ null null watchos",
        // Podcast directories.
        "^ itms", "^ amazon music podcast", "^ spotify 1 0 $", "listennotes", "podcast sync", "feedburner", "rephonic",
        "podhound", "metapodcast", "playnext", "guestprimer", "atheerfm", "^ podcst ", "^ parc ",
        // Podcast hosts.
        "^ potluck ", "libsyn", "blubrry", "castopod", "omnystudio", "podcastics", "redcircle", "simplecast",
        "supportingcast", "transistor fm", "zencastr", "^ jamit 1 0 $",
        // Transcription, advertising and measurement.
        "podscribe", "podtrac", "chartable", "podsights", "adswizz", "deepgram", "assemblyai", "pyannote", "veritone",
        "magellan", "podcorn", "criticalmention", "virtuallistener", "^ agma ", "postrank",
        // Fediverse servers.
        "^ mastodon", "pleroma", "akkoma", "misskey", "friendica", "gotosocial",
        // Link previews.
        "facebookexternal", "embedly", "wordpress", "sharingextension", "sharingui", "sharesheet", "ogscrper",
        "^ rsstt ",
        // Automation, and checks of links.
        "zapier", "^ n8n ", "^ podio ", "^ lychee ", "google safety", "storagegw",
    ]

    private static let crawlers = [
        // Their work.
        "bot ", "bots ", "crawl", "spider", "scrap",
        // Search engines and archives.
        "googleother", "mediapartners", "adwords", "xrawler", "yahoo slurp", " owler ", "barkrowler", "ia archiver",
        "heritrix", "nutch", "httrack", " yeti ", " daum ", "turnitin", "ltx71", "dataprovider", "^ colly ",
        "^ jaunt ", "^ newspaper ",
        // Collectors for language models.
        "googleagent", "google extended", "notebooklm", "anthropic ai", "claude user", "claude web", "chatgpt user",
        "perplexity user",
        "mistralai user", "cohere ai", "meta external", "omgili", "webzio", "2dataset", "terracotta", "deep research",
    ]

    /// What makes a robot welcome that calls itself a bot or a crawler.
    private static let guests = [
        // Directories and feed readers.
        "pod", "cast", "feed ", "feeds", "feedly", "feedbot", "rss", "applebot", "deezer", "spotify", "fyyd", "tunein",
        "iheart", "pandora", "ivoox", "audio", "bullhorn", "vurbl", "player",
        // Link previews.
        "twitterbot", "linkedinbot", "slack", "discordbot", "telegrambot", "redditbot", "pinterest", "facebot",
        "mattermost",
        "synapse", "bluesky", "snapchat", "viber", "kakaotalk", "summaly", "mastodon", "unfurl", "embed", "opengraph",
        // Tools that build software, and monitors.
        "dependabot", "repology", "mirrormanager", "zoombot", "renovate", "buildbot", "uptime", "pingdom", "^ pip ",
        "^ uv ", "^ curl ", "^ wget ",
    ]

    /// Phones and apps that only sound like robots.
    private static let exceptions = [" cubot", "tweetbot", "filebot", " m bot "]
}
