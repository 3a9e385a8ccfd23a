import Foundation
import Library
import Operations
import Primitives

/// All pages of a show's feed at its old host.
struct OldShow {
    private static let pageLimit = 500
    /// Hosts list only so many episodes unless their customer changes that.
    private static let usualLimits: Set = [10, 20, 25, 30, 50, 100, 150, 200, 250, 300, 500, 1000, 2000]

    let feed: ForeignFeed
    /// Has the logins of the feed and of its files.
    private(set) var host: OldHost
    /// Those with a file, the newest first.
    private(set) var episodes: [ForeignEpisode] = []
    /// Whether it has a password, a key that is named so, or a block for directories.
    private(set) var isSurelyProtected = false
    private(set) var remarks: [String] = []
    /// Why episodes are missing.
    private(set) var problem: String?
    /// The number of items, with those that have no file.
    private var listed = 0
    /// The servers that will probably be closed with the old host.
    private var servers: Set<String> = []

    init(_ source: ImportRequest.Feed, from host: OldHost, at now: WallTime) async throws {
        var (host, room, seen) = (host, ImportRequest.feedLimit, Set<URL>())
        var keys = ListenerKeys()
        func page(at url: URL) async throws -> ForeignFeed {
            seen.insert(url)
            let answer = try await host.fetch(url, limit: ImportRequest.feedLimit)
            host.note(loginOf: answer.urlWithLogin)
            let page = try ForeignFeed(
                await answer.file.prefix(.max), at: answer.url, logins: host.loginTexts, keys: keys)
            room -= page.length
            guard room >= .zero, seen.count <= Self.pageLimit else { throw ImportRequest.tooLarge }
            return page
        }
        switch source {
        case .document(let bytes): feed = try ForeignFeed(bytes, at: nil)
        case .url(let text):
            guard let url = URL(web: text.trimmingCharacters(in: .whitespacesAndNewlines).withoutOuterQuotes) else {
                let shown = text.contains("@") ? "This" : "“\(text.excerpt)”"
                throw AdminError(
                    .unusable, "\(shown) is not the address of a feed; give one that begins with https://.")
            }
            (host.trusted, host.trustsAll) = (url, url.isPrivate)
            host.note(loginOf: url)
            keys.add(from: url)
            feed = try await page(at: url)
            keys = feed.keys
        }
        var (items, next, number) = (feed.episodes, feed.nextPage, 2)
        // A saved feed may name files on this machine.
        host.trusted = host.trusted ?? items.compactMap(\.audio).first.flatMap { $0.isLoopback ? $0 : nil }
        // WordPress has further pages, but does not link to them.
        let guesses = next == nil && feed.isFromWordPress && !seen.isEmpty
        while let url = guesses ? feed.url?.appending(queryItems: [.init(name: "paged", value: "\(number)")]) : next,
            !seen.contains(url)
        {
            do {
                let (page, known) = (try await page(at: url), Set(items.map(\.details.guid)))
                if guesses, page.episodes.allSatisfy({ known.contains($0.details.guid) }) { break }
                (items, next, number) = (items + page.episodes, page.nextPage, number + 1)
            } catch let failure as OldHost.Failure {
                if guesses, failure.pause == nil { break }
                problem =
                    "The feed's further page \(url.withoutCredentials.absoluteString.excerpt) cannot be fetched: \(failure); its episodes are missing."
                break
            } catch let error as AdminError where guesses && error.sentence == FeedDocument.notAFeed.sentence {
                break
            }
            guard items.count <= ForeignFeed.itemLimit else { throw ForeignFeed.tooManyItems }
        }
        for url in items.compactMap(\.audio) { host.note(loginOf: url) }
        self.host = host
        isSurelyProtected = feed.isBlocked || !host.loginTexts.isEmpty || !feed.logins.isEmpty || feed.keys.hasNamedKey
        try take(items, at: now)
        let files = [feed.url, feed.cover] + episodes.flatMap { [$0.audio, $0.image] } + seen.map(\.self)
        servers = Set(files.compactMap { $0?.server })
    }

    /// Gives each episode a date.
    private mutating func take(_ items: [ForeignEpisode], at now: WallTime) throws {
        var (seen, first) = (Set<[String?]>(), items.lazy.compactMap(\.date).first)
        for var item in items
        where seen.insert([item.details.guid, item.details.importedAs, item.audio?.lastPathComponent]).inserted {
            guard item.hasEnclosure else {
                remarks.append("“\(item.title.excerpt)” has no file, and is left out.")
                continue
            }
            if item.date == nil {
                let text = item.dateText.map { " (“\($0.excerpt)”)" } ?? ""
                remarks.append(
                    "“\(item.title.excerpt)” has no date that can be read\(text), and gets that of its neighbour.")
                item.dateText = nil
            }
            item.date = item.date ?? episodes.last?.date.map { $0 + .seconds(-1) } ?? first.take() ?? now
            // The address of a protected file may have a listener's key.
            if isProtected, !item.hasGUID { item.details.guid = item.details.guid.map(Secret.hash) }
            episodes.append(item)
        }
        guard (1...Publication.limit).contains(episodes.count) else {
            throw AdminError(
                .unusable,
                "This feed has \(episodes.count) episodes with a file; an import takes 1 to \(Publication.limit).")
        }
        if episodes.contains(where: { !$0.hasGUID }) {
            remarks.append("Some episodes have no GUID, so a few apps will take them for new.")
        }
        episodes.sort { $0.date ?? .latest > $1.date ?? .latest }
        listed = seen.count
    }

    var isProtected: Bool { isSurelyProtected || !feed.keys.isEmpty }

    func isAtOldHost(_ url: URL) -> Bool { servers.contains(url.server) }

    /// What suggests that the show has more episodes than its feed.
    var cautions: [String] {
        let full = episodes.filter { $0.details.kind == .full }
        let season = full.compactMap(\.details.season).min()
        let numbers = full.filter { $0.details.season ?? season == season }.map {
            $0.details.number ?? $0.numberInTitle
        }
        var sign: String?
        if let season, (2...100).contains(season), !full.contains(where: { $0.details.season == nil }) {
            sign = "it begins with season \(season)"
        }
        if let lowest = numbers.compactMap(\.self).min(), lowest > 1 + numbers.count(where: { $0 == nil }) {
            sign = "it begins with episode \(lowest)"
        } else if sign == nil, Self.usualLimits.contains(listed), !numbers.contains(1) {
            sign = "it has exactly \(listed) items"
        }
        let moved = feed.newAddress.flatMap { $0 == feed.url ? nil : $0 }
        return [
            sign.map {
                "The feed may list only the latest episodes: \($0). If older ones are missing, raise the feed's limit at the old host, and import again."
            },
            moved.map {
                "The feed says that the show has moved to \($0.absoluteString.excerpt), which may have later episodes."
            },
        ].compactMap(\.self)
    }
}

extension ForeignEpisode {
    fileprivate var numberInTitle: Int? {
        title.prefix(40).lowercased().firstMatch(of: #/(?:#|\b(?:episod(?:e|io)|ep\.?|folge) ?)([0-9]{1,4})\b/#)
            .flatMap { Int($0.1) }
    }
}
