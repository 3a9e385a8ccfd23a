extension HTTPRequestHead {
    /// Parts of the user agents with which messengers, social networks and blogs fetch a link that somebody has shared.
    private static let previewAgents = """
        preview unfurl embed opengraph iframely facebookexternalhit facebot meta-external twitterbot linkedinbot \
        pinterest redditbot tumblr snapchat vkshare bluesky cardyb mastodon pleroma akkoma misskey summaly gotosocial \
        friendica lemmy whatsapp telegrambot discordbot slackbot mattermost rocket.chat zulip synapse viber kakaotalk \
        googlemessages google-pagerenderer applebot googlebot bingbot wordpress/ discourse
        """.split(separator: " ")

    /// Such fetchers want a page, but many accept any type, and some ask for a range.
    var isForPreview: Bool {
        guard let agent = only("user-agent").map({ text($0.prefix(300)).lowercased() }) else { return false }
        return Self.previewAgents.contains { agent.utf8.firstRange(of: $0.utf8) != nil }
    }
}
