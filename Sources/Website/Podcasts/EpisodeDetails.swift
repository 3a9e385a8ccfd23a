/// What a feed says of an episode besides its title, date and notes.
struct EpisodeDetails: Codable, Equatable, Sendable {
    enum Kind: String, Codable, Sendable, CaseIterable { case full, trailer, bonus }

    static let numbers = 0...999_999_999

    var season: Int?
    var number: Int?
    var kind = Kind.full
    /// Nil for the file's page; empty if an imported episode has no link.
    var webPage: String?

    // Only imported episodes have these.
    var guid: String?
    var isPermalink: Bool?
    /// Tells apart episodes to which their feed gives the same GUID.
    var importedAs: String?
    var statedSeconds: Int?
    /// `itunes:title`
    var shortTitle: String?
    /// Elements that are passed on unchanged, as XML.
    var extras: String?
    /// True until its image has been fetched.
    var lacksImage: Bool?
}

/// What a file's content says about it.
struct MediaFacts: Codable, Equatable, Sendable {
    var seconds: Int?
    var image: ImageFacts?
}

extension ImageFacts {
    /// Why Apple Podcasts, whose rules the other directories share, refuses this image as a cover.
    var coverWarning: String? {
        if width != height || !(1400...3000).contains(width) {
            return
                "This image has \(width) × \(height) pixels. Podcast directories refuse it: they need a square of 1400 to 3000 pixels."
        }
        if isCMYK { return "This image has colours for print (CMYK). Podcast directories refuse it: save it as RGB." }
        return hasAlpha
            ? "This image has transparency, which Apple Podcasts refuses: save it without, or as JPEG." : nil
    }
}
