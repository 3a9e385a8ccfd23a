import Edge
import Library
import Serving

extension Visit {
    func robots() throws -> WebResponse {
        guard !request.head.traits.contains(.savesRobotsFile) else { throw HTTPError.notFound }
        return .robots
    }
}

extension WebResponse {
    /// A crawler that fetches an archive costs as much as a reader. Directories of podcasts and the previews of links need
    /// the files.
    fileprivate static let robots: WebResponse = {
        let guests = [
            "iTMS", "Applebot", "Spotify", "AmazonMusic", "Podcastindex.org", "Overcast",
            "PocketCasts", "Deezer", "Podchaser", "FeedFetcher-Google", "Google-Podcast", "facebookexternalhit",
            "Twitterbot", "LinkedInBot", "Slackbot", "Slackbot-LinkExpanding", "Discordbot", "TelegramBot", "WhatsApp",
            "Mastodon",
        ]
        let endings = """
            7z aac apk appimage avi bin bz2 deb dmg exe flac gz img iso m4a m4b m4v meta4 mkv mov mp3 mp4 msi oga ogg ogv \
            opus pkg qcow2 rar rpm tar tgz torrent wav webm xz zip zst
            """.split(separator: " ")
        let lines =
            guests.map { "User-agent: \($0)" } + ["Disallow:", "", "User-agent: *"]
            + endings.flatMap { ["Disallow: /*.\($0)$", "Disallow: /*.\($0)?"] }
        return WebResponse(
            .ok, contentType: "text/plain; charset=utf-8", body: Array((lines.joined(separator: "\n") + "\n").utf8),
            fields: [("Cache-Control", "public, max-age=86400"), ("Vary", "User-Agent")])
    }()
}
