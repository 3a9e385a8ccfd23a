import Foundation
import Library
import Operations
import Primitives
import XMLTree

/// One page of another host's feed, in RSS or Atom. What it gives for publishing has no passwords, and keeps the limits of
/// an upload.
struct ForeignFeed {
    /// With those that have no file.
    static let itemLimit = 4 * Publication.limit

    private static let passedOn: Set = [
        "copyright", "itunes:subtitle", "itunes:keywords", "itunes:block", "itunes:complete", "podcast:locked",
        "podcast:block", "podcast:funding",
        "podcast:person", "podcast:location", "podcast:license", "podcast:value", "podcast:medium", "podcast:podroll",
        "podcast:txt",
    ]
    static let passedOnInItems = passedOn.union([
        "itunes:author", "itunes:explicit", "podcast:transcript", "podcast:chapters", "podcast:soundbite",
        "podcast:season", "podcast:episode", "psc:chapters",
    ])

    private let channel: Element
    /// Without a login.
    let url: URL?
    /// After decompression.
    let length: ByteCount
    private(set) var episodes: [ForeignEpisode] = []
    /// The logins that its notes must not have.
    private(set) var logins: Set<String>
    private(set) var keys: ListenerKeys

    init(_ bytes: [UInt8], at url: URL?, logins: Set<String> = [], keys: ListenerKeys = .init()) throws(AdminError) {
        // Object storage sends a compressed feed as it is.
        let document = try FeedDocument(Gzip.decompress(bytes, limit: Int(ImportRequest.feedLimit.bytes)) ?? bytes)
        var count = 0
        let root = try document.read { _ in count += 1 }
        guard let channel = root.usualName == "atom:feed" ? root : root.name == "rss" ? root["channel"] : nil else {
            throw FeedDocument.notAFeed
        }
        guard count <= Self.itemLimit else { throw Self.tooManyItems }
        let own = channel.links("self").first?.attributes["href"] ?? ""
        (self.channel, length) = (channel, document.length)
        self.url = (url ?? URL(web: own))?.withoutCredentials
        self.logins = logins.union(Credentials.logins(in: own).map(\.text))
        self.keys = keys
        for address in [url, URL(web: own)] { self.keys.add(from: address) }
        var episodes: [ForeignEpisode] = []
        _ = try document.read { episodes.append(ForeignEpisode($0, in: self)) }
        self.episodes = episodes
    }

    static let tooManyItems = AdminError(
        .tooLarge, "This feed has more than \(itemLimit) items; an import takes up to \(Publication.limit) episodes.")

    /// Of elements that a member passes on, those that an import here would have kept.
    static func checked(extras: String) -> String {
        (Element(extras: extras)?.children ?? []).filter {
            passedOnInItems.contains($0.usualName) || $0.usualName == "itunes:category" || $0.isPayment
        }
        .map { $0.xml + "\n" }.joined()
    }

    var title: String { Self.title(of: channel).clipped(to: PublishedText.titleLimit) }
    var nextPage: URL? { address(channel.links("next", "prev-archive").first?.attributes["href"]) }
    var newAddress: URL? { address(channel.line("itunes:new-feed-url"))?.withoutCredentials }
    var isFromWordPress: Bool {
        channel.line("generator", "atom:generator")?.lowercased().contains("wordpress") == true
    }
    var webPage: URL? { address(channel.line("link") ?? channel.links("alternate").first?.attributes["href"]) }

    var cover: URL? {
        image(in: channel) ?? address(channel.line("atom:logo", "atom:icon"))
    }

    /// Whether directories are told not to list the show.
    var isBlocked: Bool {
        (channel.all("itunes:block") + channel.all("podcast:block")).contains {
            $0.attributes["id"] == nil && ["yes", "true"].contains($0.text.trimmed.lowercased())
        }
    }

    func describe(_ own: inout ShowDetails) {
        func line(_ text: String?, limit: Int = PublishedText.titleLimit) -> String? { text?.clipped(to: limit) }
        let (categories, author) = (channel.all("itunes:category"), channel.all("atom:author").first)
        let names = [categories.first, categories.first?.all("itunes:category").first].compactMap {
            line($0?.attributes["text"])
        }
        if !title.isEmpty { own.title = title }
        if !names.isEmpty { own.category = names.joined(separator: "/") }
        own.summary = notes(in: channel).clipped(to: PublishedText.descriptionLimit)
        own.author = line(channel.line("itunes:author") ?? author?.line("atom:name")) ?? ""
        own.email = line(channel.all("itunes:owner").first?.line("itunes:email"), limit: 254) ?? ""
        own.language = line(channel.line("language") ?? channel.attributes["lang"], limit: 20) ?? own.language
        own.isExplicit = ["yes", "true", "explicit"].contains(channel.line("itunes:explicit")?.lowercased())
        own.isSerial = channel.line("itunes:type")?.lowercased() == "serial"
        own.webPage = webPage.map { keys.hidden(in: $0.withoutCredentials.absoluteString) }
        own.guid =
            line(channel.line("podcast:guid")) ?? url.map {
                Channel.guid(ofFeed: $0.absoluteString.trimmingCharacters(in: ["/"]))
            } ?? own.guid
        own.extras =
            extras(
                categories.dropFirst() + channel.children.filter { Self.passedOn.contains($0.usualName) }, of: channel
            ).xml
    }

    var payments: String { extras(channel.all("podcast:funding"), of: channel).xml }

    // MARK: Parts that episodes have too

    /// A relative address gets neither the feed's login nor its query, which may have a token.
    func address(_ text: String?) -> URL? {
        let base = url.flatMap { URL(string: String($0.absoluteString.prefix { $0 != "?" })) }
        let stated = channel.attributes["base"].flatMap { URL(web: $0, relativeTo: base) }
        return text.flatMap { URL(web: $0.trimmed, relativeTo: stated ?? base) }
    }

    func image(in parent: Element) -> URL? {
        let thumbnails = ([parent] + parent.all("media:group")).flatMap { $0.all("media:thumbnail") }
        let largest = parent.all("podcast:images").first?.attributes["srcset"]?.split(separator: " ").first.map(
            String.init)
        let stated = parent.all("itunes:image").first?.attributes["href"] ?? parent.all("image").first?.line("url")
        return address(stated ?? thumbnails.first?.attributes["url"] ?? largest)
    }

    static func title(of parent: Element) -> String {
        let title = parent.line("title", "atom:title", "itunes:title", "media:title") ?? ""
        guard parent.all("atom:title").first?.attributes["type"] == "html" else { return title }
        return Element(html: title).text.trimmed
    }

    /// May be longer than the limit, but not by much.
    func notes(in parent: Element) -> String {
        let names = [
            "content:encoded", "description", "atom:content", "atom:summary", "atom:subtitle", "itunes:summary",
            "media:description",
        ]
        guard let found = names.lazy.flatMap(parent.all).first(where: { !$0.text.trimmed.isEmpty }) else { return "" }
        // Some feeds do not escape their HTML.
        let text = (found.children.isEmpty ? found.text : found.innerHTML).trimmed.unicodeScalars
        let start = String(text.prefix(2 * PublishedText.descriptionLimit)).replacingOccurrences(of: "\r\n", with: "\n")
        return Notes.text(ofFeeds: Credentials.removed(from: keys.hidden(in: start)) { logins.contains($0.text) })
    }

    /// The elements with the parent's links for payments, as far as they keep the limit.
    func extras(_ elements: [Element], of parent: Element) -> (xml: String, isShortened: Bool) {
        let donations = parent.all("rawvoice:donate").compactMap { link in
            link.attributes["href"].map {
                "<podcast:funding url=\"\($0.escapedForHTML)\">\(link.text.escapedForHTML)</podcast:funding>"
            }
        }
        let payments = parent.links("payment").compactMap { link in
            address(link.attributes["href"]).map {
                let title = link.attributes["title"].map { " title=\"\($0.escapedForHTML)\"" } ?? ""
                return "<atom:link href=\"\($0.absoluteString.escapedForHTML)\" rel=\"payment\"\(title)/>"
            }
        }
        var (xml, isShortened) = ("", false)
        for part in elements.map(\.xml) + payments + (parent.all("podcast:funding").isEmpty ? donations : []) {
            guard xml.utf8.count + part.utf8.count < PublishedText.byteLimit else {
                isShortened = true
                continue
            }
            xml += withoutSecrets(part) + "\n"
        }
        return (xml, isShortened)
    }

    func withoutSecrets(_ text: String) -> String {
        Credentials.removed(from: keys.hidden(in: text)) { $0.hasPassword || logins.contains($0.text) }
    }

    /// A public show's ID has to stay, or apps would download all episodes again.
    func publishable(guid: String) -> String {
        Credentials.removed(from: keys.hidden(in: guid, onlyIfSure: true)) {
            $0.hasPassword || logins.contains($0.text)
        }
    }
}

extension Element {
    fileprivate var isPayment: Bool { usualName == "atom:link" && attributes["rel"] == "payment" }
}

extension String {
    /// - Parameter limit: in Unicode scalars.
    func clipped(to limit: Int) -> String {
        utf8.count <= limit || unicodeScalars.count <= limit ? self : String(unicodeScalars.prefix(limit - 1)) + "…"
    }
}
