import Catalogue
import Foundation
import Library
import Operations
import Primitives
import XMLTree

/// An item of another host's feed.
struct ForeignEpisode: Sendable {
    private static let guidLimit = 2000
    /// Feeds that do not know a file's length state a small number.
    private static let leastLength: Int64 = 1000

    var title: String
    var notes: String
    var date: WallTime?
    /// The date as the feed has it.
    var dateText: String?
    /// May have a login.
    var audio: URL?
    var hasEnclosure: Bool
    var hasGUID: Bool
    var type: String
    var statedLength: ByteCount?
    var image: URL?
    /// Further files, such as the same sound in another format.
    var alternatives: [URL]
    /// Whether its texts were beyond the limits.
    var isShortened: Bool
    var details: EpisodeDetails

    private struct Enclosure {
        let address: String
        let type: String
        let length: Int64?
        let seconds: Int?
        let isPlayable: Bool

        init?(_ element: Element) {
            let fields = element.attributes
            guard let address = (fields["url"] ?? fields["href"])?.trimmed, !address.isEmpty else { return nil }
            (self.address, type) = (address, fields["type"]?.trimmed.lowercased().clipped(to: 100) ?? "")
            length = (fields["length"] ?? fields["fileSize"]).flatMap { Int64($0.trimmed) }
            seconds = fields["duration"].flatMap(ForeignEpisode.seconds)
            let byName = MediaTypeTable.common.type(of: String(address.prefix { $0 != "?" }.suffix(100))) ?? ""
            isPlayable = [type, (fields["medium"] ?? "") + "/", type.isEmpty ? byName : ""].contains {
                $0.hasPrefix("audio/") || $0.hasPrefix("video/")
            }
        }
    }

    init(_ item: Element, in feed: ForeignFeed) {
        // Blogs list their pictures as media too.
        let media = ([item] + item.all("media:group")).flatMap { $0.all("media:content") }.compactMap(Enclosure.init)
        let enclosures =
            (item.all("enclosure") + item.links("enclosure")).compactMap(Enclosure.init) + media.filter(\.isPlayable)
        let enclosure = enclosures.first(where: \.isPlayable) ?? enclosures.first
        let (wholeTitle, wholeNotes) = (ForeignFeed.title(of: item), feed.notes(in: item))
        let guid = item.text("guid", "atom:id")
        let extras = feed.extras(item.children.filter { ForeignFeed.passedOnInItems.contains($0.usualName) }, of: item)
        func number(_ name: String) -> Int? {
            item.line(name).flatMap { Int($0) }.flatMap { EpisodeDetails.numbers.contains($0) ? $0 : nil }
        }

        let logins = Credentials.logins(in: enclosure?.address ?? "")
        title = wholeTitle.clipped(to: PublishedText.titleLimit)
        notes = Credentials.removed(from: wholeNotes, where: logins.contains).clipped(
            to: PublishedText.descriptionLimit)
        isShortened =
            title != wholeTitle || wholeNotes.unicodeScalars.count > PublishedText.descriptionLimit
            || extras.isShortened
        dateText = (item.line("pubDate", "atom:published", "atom:updated") ?? item["date"]?.text.trimmed)?.clipped(
            to: 100)
        date = dateText.flatMap { WallTime(written: $0) }
        (audio, hasEnclosure, hasGUID) = (feed.address(enclosure?.address), enclosure != nil, guid != nil)
        (type, image) = (enclosure?.type ?? "", feed.image(in: item))
        statedLength = enclosure?.length.flatMap {
            (Self.leastLength...PieceGeometry.lengthLimit.bytes).contains($0) ? ByteCount($0) : nil
        }
        let sources = item.all("podcast:alternateEnclosure").flatMap { $0.all("podcast:source") }
        let chapters = item.links("http://podlove.org/simple-chapters").compactMap { $0.attributes["href"] }
        alternatives = (enclosures.map(\.address) + chapters + sources.compactMap { $0.attributes["uri"] })
            .filter { $0 != enclosure?.address }.prefix(3).compactMap { feed.address($0)?.withoutCredentials }

        details = EpisodeDetails(season: number("itunes:season"), number: number("itunes:episode"))
        details.kind = item.line("itunes:episodeType").flatMap { .init(rawValue: $0.lowercased()) } ?? .full
        let link = (item.line("link") ?? item.links("alternate").first?.attributes["href"]).flatMap {
            $0.utf8.count > URL.lengthLimit ? nil : $0.contains(":") ? $0 : feed.address($0)?.absoluteString ?? $0
        }
        details.webPage = Credentials.removed(from: feed.keys.hidden(in: link ?? ""))
        // Apps know an episode without a GUID by its enclosure.
        details.guid =
            (guid.map { feed.publishable(guid: $0) } ?? enclosure.map { Credentials.removed(from: $0.address) }).map {
                $0.utf8.count > Self.guidLimit ? Secret.hash($0) : $0
            }
        details.isPermalink =
            item.all("guid").first.map { guid != nil && $0.attributes["isPermaLink"]?.lowercased() != "false" } ?? false
        details.importedAs = String(
            Secret.hash("\(wholeTitle) \(item.line("pubDate") ?? item.line("atom:published") ?? "")").prefix(12))
        details.statedSeconds = item.line("itunes:duration").flatMap(Self.seconds) ?? enclosure?.seconds
        details.shortTitle = item.line("itunes:title")?.clipped(to: PublishedText.titleLimit)
        details.extras = extras.xml
    }

    private static func seconds(in text: String) -> Int? {
        let parts = text.prefix { $0 != "." }.split(separator: ":").map { UInt32($0) }
        let seconds = parts.count > 3 || parts.contains(nil) ? 0 : parts.reduce(0) { $0 * 60 + Int($1 ?? 0) }
        return seconds > 0 ? seconds : nil
    }
}

extension ForeignEpisode {
    private static let endings = [
        "audio/mp4": "m4a", "audio/x-m4a": "m4a", "audio/m4a": "m4a", "audio/aac": "aac", "audio/ogg": "ogg",
        "audio/opus": "opus", "audio/flac": "flac",
        "audio/wav": "wav", "video/mp4": "mp4", "video/x-m4v": "m4v", "video/quicktime": "mov", "video/webm": "webm",
        "application/pdf": "pdf",
    ]

    /// The name at the old host if it has the right extension and is free, and else one from the title.
    func fileName(avoiding taken: Set<String>) -> String {
        let old = audio?.lastPathComponent.split(separator: "/").last.map(String.init) ?? ""
        let oldType = MediaTypeTable.common.type(of: old) ?? "?"
        let fits =
            oldType == type
            || PlayerKind(oldType) != nil && (PlayerKind(oldType) == PlayerKind(type) || Self.endings[type] == nil)
        if fits, !taken.contains(old), (try? FileNameCheck.check(old)) != nil, old != StableName.feed { return old }
        let (slug, ending) = (
            Slug.of(title, limit: 80), (fits ? MediaTypeTable.ending(of: old) : Self.endings[type]) ?? "mp3"
        )
        let stem = slug.isEmpty ? "episode" : slug
        var (name, number) = ("\(stem).\(ending)", 1)
        while taken.contains(name) { (name, number) = ("\(stem)-\(number + 1).\(ending)", number + 1) }
        return name
    }
}
