import Foundation
import Library
import Operations
import Primitives
import XMLTree

/// One page of another host's RSS feed.
struct ForeignFeed {
    struct Episode: Sendable {
        var title: String
        var notes: String
        var date: WallTime?
        var audio: URL?
        var hasEnclosure: Bool
        var hasGUID: Bool
        var type: String
        var image: URL?
        var details: EpisodeDetails
    }

    private static let passedOn: Set = [
        "copyright", "itunes:subtitle", "itunes:keywords", "itunes:block", "itunes:complete", "podcast:locked",
        "podcast:block", "podcast:funding",
        "podcast:person", "podcast:location", "podcast:license", "podcast:value", "podcast:medium", "podcast:podroll",
        "podcast:txt",
    ]
    private static let passedOnInItems = passedOn.union([
        "itunes:author", "itunes:explicit", "podcast:transcript", "podcast:chapters", "podcast:soundbite",
        "podcast:season", "podcast:episode", "psc:chapters",
    ])

    private let channel: Element
    let url: URL?

    init(_ bytes: [UInt8], at url: URL?) throws(AdminError) {
        // Object storage sends a compressed feed as it is.
        let root = try Self.root(of: Gzip.decompress(bytes, limit: Int(ImportRequest.feedLimit.bytes)) ?? bytes)
        guard root.name == "rss", let channel = root["channel"] else { throw Self.notRSS }
        self.channel = channel
        self.url = url ?? Self.link("self", in: channel).flatMap { URL(web: $0) }
    }

    /// Of elements that a member passes on, those that an import here would have kept.
    static func checked(extras: String) -> String {
        let prefixes = Feed.namespaces.map { " xmlns:\($0)=\"\($1)\"" }.joined()
        let root =
            extras.isEmpty ? nil : try? Element(xml: Array("<item\(prefixes)>\(extras)</item>".utf8), isUTF8: true)
        return (root?.children ?? []).filter {
            passedOnInItems.contains($0.usualName) || $0.usualName == "itunes:category"
        }
        .map { $0.xml + "\n" }.joined()
    }

    private static let notRSS = AdminError(
        .unusable, "This is not an RSS feed; give the address that podcast apps use, and not the show's page.")

    /// Editors change the encoding without changing its declaration, and plug-ins put empty lines before that.
    private static func root(of bytes: [UInt8]) throws(AdminError) -> Element {
        let wide: [(start: [UInt8], String.Encoding)] = [
            ([0xFF, 0xFE, 0, 0], .utf32), ([0, 0, 0xFE, 0xFF], .utf32), ([0xFF, 0xFE], .utf16), ([0xFE, 0xFF], .utf16),
        ]
        let text = wide.first { bytes.starts(with: $0.start) }.flatMap { String(data: Data(bytes), encoding: $0.1) }
        let document = Array(
            (text.map { Array($0.utf8) } ?? bytes).drop { [9, 10, 13, 32, 0xEF, 0xBB, 0xBF].contains($0) })
        do {
            return try Element(
                xml: document,
                isUTF8: !document.prefix(4).contains(0) && String(validating: document, as: UTF8.self) != nil)
        } catch {
            guard String(decoding: document.prefix(10_000), as: UTF8.self).contains("<rss") else { throw notRSS }
            throw AdminError(
                .unusable, "The feed cannot be read: \(error); correct a saved copy, keep it in UTF-8, and import that."
            )
        }
    }

    var title: String { channel.line("title") ?? "" }
    var nextPage: URL? { Self.link("next", in: channel).flatMap { URL(web: $0, relativeTo: url) } }
    var cover: URL? {
        image(in: channel) ?? channel.all("image").first?.line("url").flatMap { URL(web: $0, relativeTo: url) }
    }

    func describe(_ own: inout Channel) {
        let categories = channel.all("itunes:category")
        let names = [categories.first, categories.first?.all("itunes:category").first].compactMap {
            $0?.attributes["text"]
        }
        if !title.isEmpty { own.title = title }
        if !names.isEmpty { own.category = names.joined(separator: "/") }
        (own.summary, own.author) = (Self.notes(in: channel), channel.line("itunes:author") ?? "")
        own.email = channel.all("itunes:owner").first?.line("itunes:email") ?? ""
        own.language = channel.line("language") ?? own.language
        own.isExplicit = ["yes", "true", "explicit"].contains(channel.line("itunes:explicit")?.lowercased())
        own.isSerial = channel.line("itunes:type")?.lowercased() == "serial"
        own.webPage = channel.line("link").flatMap { URL(web: $0, relativeTo: url)?.absoluteString }
        own.guid =
            channel.line("podcast:guid") ?? url.map {
                Channel.guid(ofFeed: $0.absoluteString.trimmingCharacters(in: ["/"]))
            } ?? own.guid
        own.extras = (categories.dropFirst() + channel.children.filter { Self.passedOn.contains($0.usualName) }).map {
            $0.xml + "\n"
        }.joined()
    }

    var episodes: [Episode] { channel.all("item").map(episode) }

    private func episode(_ item: Element) -> Episode {
        let enclosures = item.all("enclosure").map(\.attributes)
        let enclosure = enclosures.first { PlayerKind($0["type"] ?? "") != nil } ?? enclosures.first
        let (audio, title) = (enclosure?["url"]?.trimmed, item.line("title") ?? item.line("itunes:title") ?? "")
        func number(_ name: String) -> Int? {
            item.line(name).flatMap { Int($0) }.flatMap { EpisodeDetails.numbers.contains($0) ? $0 : nil }
        }
        var details = EpisodeDetails(season: number("itunes:season"), number: number("itunes:episode"))
        details.kind = item.line("itunes:episodeType").flatMap { .init(rawValue: $0.lowercased()) } ?? .full
        details.webPage =
            item.line("link").map { $0.contains(":") ? $0 : URL(web: $0, relativeTo: url)?.absoluteString ?? $0 } ?? ""
        // Apps know an episode without a GUID by its enclosure.
        details.guid = item.text("guid") ?? audio
        details.isPermalink =
            item.text("guid") != nil && item.all("guid")[0].attributes["isPermaLink"]?.lowercased() != "false"
        details.importedAs = String(Secret.hash("\(title) \(item.line("pubDate") ?? "")").prefix(12))
        details.statedSeconds = item.line("itunes:duration").flatMap(Self.seconds)
        details.shortTitle = item.line("itunes:title")
        details.extras = item.children.filter { Self.passedOnInItems.contains($0.usualName) }.map { $0.xml + "\n" }
            .joined()
        return Episode(
            title: title, notes: Self.notes(in: item),
            date: (item.line("pubDate") ?? item["date"]?.text.trimmed).flatMap { WallTime(written: $0) },
            audio: audio.flatMap { URL(web: $0, relativeTo: url) }, hasEnclosure: audio?.isEmpty == false,
            hasGUID: item.text("guid") != nil,
            type: enclosure?["type"]?.lowercased() ?? "", image: image(in: item), details: details)
    }

    private func image(in parent: Element) -> URL? {
        parent.all("itunes:image").first?.attributes["href"].flatMap { URL(web: $0.trimmed, relativeTo: url) }
    }

    private static func link(_ relation: String, in channel: Element) -> String? {
        channel.all("atom:link").first { $0.attributes["rel"] == relation }?.attributes["href"]
    }

    private static func notes(in parent: Element) -> String {
        let found = ["content:encoded", "description", "itunes:summary"].lazy.flatMap(parent.all).first {
            !$0.text.trimmed.isEmpty
        }
        // Some feeds do not escape their HTML.
        return found.map {
            Notes.text(ofFeeds: ($0.children.isEmpty ? $0.text : $0.innerXML).trimmed.replacing("\r\n", with: "\n"))
        } ?? ""
    }

    private static func seconds(in text: String) -> Int? {
        let parts = text.prefix { $0 != "." }.split(separator: ":").map { UInt32($0) }
        let seconds = parts.count > 3 || parts.contains(nil) ? 0 : parts.reduce(0) { $0 * 60 + Int($1 ?? 0) }
        return seconds > 0 ? seconds : nil
    }
}

extension Element {
    /// Feeds spell the URIs of namespaces in several ways.
    private static let prefixes = [
        ("itunes.com", "itunes"), ("podcastindex", "podcast"), ("2005/atom", "atom"), ("modules/content", "content"),
        ("simple-chapters", "psc"),
    ]

    /// The name with the usual prefix of its namespace, or with `?` for an unknown one.
    fileprivate var usualName: String {
        namespace.isEmpty
            ? name : (Self.prefixes.first { namespace.lowercased().contains($0.0) }?.1 ?? "?") + ":" + name
    }

    fileprivate func all(_ name: String) -> [Element] {
        children.filter { name.hasSuffix($0.name) && $0.usualName == name }
    }
    fileprivate func text(_ name: String) -> String? { all(name).map(\.text.trimmed).first { !$0.isEmpty } }
    fileprivate func line(_ name: String) -> String? {
        text(name)?.split(whereSeparator: \.isNewline).map { String($0).trimmed }.joined(separator: " ")
    }

    /// Leaves out the tags and attributes whose prefix this node's feeds do not declare.
    fileprivate var xml: String {
        let (name, inner) = (usualName, innerXML)
        let parts = name.split(separator: ":", omittingEmptySubsequences: false)
        guard parts.count == 1 || parts.count == 2 && Feed.namespaces.contains(where: { $0.key == parts[0] }) else {
            return inner
        }
        let pairs = attributes.filter { !$0.key.contains(":") && $0.key != "xmlns" }.sorted(by: <).map {
            " \($0)=\"\($1.escapedForHTML)\""
        }
        return "<\(name)\(pairs.joined())" + (inner.isEmpty ? "/>" : ">\(inner)</\(name)>")
    }

    fileprivate var innerXML: String {
        content.map {
            switch $0 {
            case .text(let text): text.escapedForHTML
            case .element(let child): child.xml
            }
        }.joined()
    }
}
