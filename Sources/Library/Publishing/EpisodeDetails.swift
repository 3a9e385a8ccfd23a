public import Primitives

/// What a feed says of an episode besides its title, date and notes.
public struct EpisodeDetails: Codable, Equatable, Sendable {
    public enum Kind: String, Codable, Sendable, CaseIterable { case full, trailer, bonus }

    public static let numbers = 0...999_999_999

    public var season: Int?
    public var number: Int?
    public var kind = Kind.full
    /// Nil for the file's page; empty if an imported episode has no link.
    public var webPage: String?

    // Only imported episodes have these.
    public var guid: String?
    public var isPermalink: Bool?
    /// Tells apart episodes to which their feed gives the same GUID.
    public var importedAs: String?
    public var statedSeconds: Int?
    /// `itunes:title`
    public var shortTitle: String?
    /// Elements that are passed on unchanged, as XML.
    public var extras: String?
    /// True until its image has been fetched.
    public var lacksImage: Bool?
    /// Nil if version 0.3 has imported it.
    public var receipt: ImportReceipt?

    public init(season: Int? = nil, number: Int? = nil) { (self.season, self.number) = (season, number) }

}

/// What an import has stored, so that the next one can tell its own work from the publisher's edits.
public struct ImportReceipt: Codable, Equatable, Sendable {
    public var file: FileID?
    /// The length that the feed stated when the file was accepted.
    public var statedLength: ByteCount?
    /// True if the file was taken without asking whether it is whole.
    public var isUnchecked: Bool?
    /// In seconds since 1970.
    public var date: Int64?
    /// A digest of the extras that the feed had.
    public var extras: String?
    public var hadImage: Bool?
    /// True while it is a draft because its show is protected.
    public var isHeld: Bool?

    public init() {}
}

/// What a file's content says about it.
public struct MediaFacts: Codable, Equatable, Sendable {
    public var seconds: Int?
    public var image: ImageFacts?
}

extension ImageFacts {
    /// Why Apple Podcasts, whose rules the other directories share, refuses this image as a cover.
    public var coverWarning: String? {
        if width != height || !(1400...3000).contains(width) {
            return
                "This image has \(width) × \(height) pixels. Podcast directories refuse it: they need a square of 1400 to 3000 pixels."
        }
        if isCMYK { return "This image has colours for print (CMYK). Podcast directories refuse it: save it as RGB." }
        return hasAlpha
            ? "This image has transparency, which Apple Podcasts refuses: save it without, or as JPEG." : nil
    }
}
