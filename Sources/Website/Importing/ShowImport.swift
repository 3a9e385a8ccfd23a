import Catalogue
import Edge
import Foundation
import Library
import Operations
import Primitives
import Synchronization

/// Moves one show to this node. Each episode is saved by itself, so another import continues where this one has ended.
final class ShowImport: Sendable {
    private static let pageLimit = 500
    private static let remarkLimit = 100
    private static let imageLimit = ByteCount.megabytes(20)
    /// A watched import ends when nobody has asked for its progress for this long.
    private static let watchTimeout = Duration.seconds(5)

    private let site: Website
    private let replicas: Int?
    private let account: String
    /// As it was typed.
    private let collectionTitle: String?
    private let collection: String?
    private let state: Mutex<ImportView>
    private let watchedAt: Mutex<ContinuousClock.Instant?>
    /// The publication of each image; nil if it has failed.
    private let images = Mutex<[URL: String?]>([:])

    init(_ request: ImportRequest, to site: Website, at siteURL: (String) -> String) throws(AdminError) {
        let parts = request.target.split(separator: "/", maxSplits: 1).map(String.init)
        let (account, title) = (try StableName.account(typed: parts.first ?? ""), parts.dropFirst().first)
        let existing = site.library.records.collections(of: account).first {
            $0.collection == title || $0.title == title
        }
        (self.site, replicas, self.account, collectionTitle) = (site, request.replicas, account, title)
        collection = existing?.collection ?? title.map(Channel.collectionName)
        state = Mutex(
            ImportView(
                account: account,
                feed: "\(siteURL(account))/\(Channel.key(account: account, collection: collection))/\(StableName.feed)")
        )
        watchedAt = Mutex(request.isWatched ? .now : nil)
    }

    var view: ImportView { state.withLock(\.self) }

    func noteWatcher() { watchedAt.withLock { $0 = $0.map { _ in .now } } }

    func run(_ feed: ImportRequest.Feed, through node: any OldHostAccess) async {
        var problem: String?
        do {
            var host = OldHost(node: node) {
                self.watchedAt.withLock { $0.map { .now - $0 < Self.watchTimeout } ?? true }
            }
            let episodes = try await begin(with: feed, from: &host)
            try await add(episodes, from: host)
        } catch is CancellationError {
            problem = "The import was stopped; start it again to continue."
        } catch let failure as OldHost.Failure {
            problem = "The feed cannot be fetched: \(failure); check its address."
        } catch {
            problem = HTTPError(describing: error).sentence
        }
        state.withLock { ($0.isRunning, $0.problem) = (false, problem ?? $0.problem) }
    }

    private func remark(_ sentence: String) {
        state.withLock { if $0.remarks.count < Self.remarkLimit { $0.remarks.append(sentence) } }
    }

    // MARK: The show

    /// Reads all pages of the feed, and sets up the channel.
    private func begin(with feed: ImportRequest.Feed, from host: inout OldHost) async throws -> [ForeignFeed.Episode] {
        var (room, seen) = (ImportRequest.feedLimit, Set<URL>())
        func page(at url: URL, from host: OldHost) async throws -> ForeignFeed {
            let (file, final) = try await host.fetch(url, limit: ImportRequest.feedLimit)
            room -= file.length
            seen.insert(url)
            guard room >= .zero, seen.count <= Self.pageLimit else { throw ImportRequest.tooLarge }
            return try ForeignFeed(await file.prefix(.max), at: final)
        }
        let first: ForeignFeed
        switch feed {
        case .document(let bytes): first = try ForeignFeed(bytes, at: nil)
        case .url(let text):
            guard let url = URL(web: text.trimmingCharacters(in: .whitespacesAndNewlines).withoutOuterQuotes) else {
                throw AdminError(
                    .unusable, "“\(text.excerpt)” is not the address of a feed; give one that begins with https://.")
            }
            (host.trusted, host.trustsAll) = (url, url.isPrivate)
            first = try await page(at: url, from: host)
        }
        var (items, next) = (first.episodes, first.nextPage)
        // A saved feed may name files on this machine.
        host.trusted = host.trusted ?? items.compactMap(\.audio).first.flatMap { $0.isLoopback ? $0 : nil }
        while let url = next, !seen.contains(url) {
            do {
                let page = try await page(at: url, from: host)
                items += page.episodes
                next = page.nextPage
            } catch let failure as OldHost.Failure {
                state.withLock {
                    $0.problem =
                        "The feed's further page \(url.absoluteString.excerpt) cannot be fetched: \(failure); its episodes are missing."
                }
                break
            }
        }
        let episodes = try episodes(among: items)
        state.withLock { ($0.title, $0.episodes) = (first.title, episodes.count) }
        try await setUpChannel(like: first, from: host)
        return episodes
    }

    /// The newest first, each with a date of its own.
    private func episodes(among items: [ForeignFeed.Episode]) throws -> [ForeignFeed.Episode] {
        var (episodes, seen) = ([ForeignFeed.Episode](), Set<[String?]>())
        for var item in items where seen.insert([item.details.guid, item.details.importedAs]).inserted {
            guard item.hasEnclosure else {
                remark("“\(item.title.excerpt)” has no file, and is left out.")
                continue
            }
            if item.date == nil {
                remark("“\(item.title.excerpt)” has no date that can be read, and gets that of its neighbour.")
            }
            item.date =
                item.date ?? episodes.last?.date.map { $0 + .seconds(-1) } ?? items.lazy.compactMap(\.date).first
                ?? site.now()
            episodes.append(item)
        }
        guard (1...Publication.limit).contains(episodes.count) else {
            throw AdminError(
                .unusable,
                "This feed has \(episodes.count) episodes with a file; an import takes 1 to \(Publication.limit).")
        }
        if episodes.contains(where: { !$0.hasGUID }) {
            remark("Some episodes have no GUID, so a few apps will take them for new.")
        }
        return episodes.sorted { $0.date ?? .latest > $1.date ?? .latest }
    }

    private func setUpChannel(like feed: ForeignFeed, from host: OldHost) async throws {
        let (key, snapshot) = (Channel.key(account: account, collection: collection), try await site.node.current())
        if try await site.addAccountIfMissing(account) {
            remark(
                "The account “\(account)” is new, and has neither a password nor limits; the page Accounts sets both.")
        }
        let channel = try await site.library.change { [self] records in
            if let collectionTitle, records.channels[key] == nil {
                _ = try records.addCollection(collectionTitle, to: account, at: snapshot.siteURL(of: account))
            }
            guard var channel = records.channels[key] else { throw HTTPError.notFound }
            if channel.extras == nil,
                !FeedItem.all(in: records.listing(of: channel, snapshot)).contains(where: \.isEpisode)
            {
                feed.describe(&channel)
                channel.lacksImage = true
            }
            records.channels.save(channel)
            return channel
        }
        if channel.extras == nil {
            remark("The feed here has episodes already, so it keeps its own title and details.")
        }
        guard channel.image == nil, channel.lacksImage == true,
            let image = try await image(at: feed.cover, of: feed.title, replicas: replicas, from: host)
        else { return }
        try await site.library.change {
            $0.channels[key]?.image = image
            $0.channels[key]?.lacksImage = nil
        }
        if let warning = site.library.records.publications[image]?.media?.image?.coverWarning {
            remark("The cover: " + warning)
        }
    }

    // MARK: Episodes

    private func add(_ episodes: [ForeignFeed.Episode], from host: OldHost) async throws {
        let (records, snapshot) = (site.library.records, try await site.node.current())
        let own = (records.index.byAccount[account] ?? []).filter(\.standsAlone)
        let (present, inFeed) = (
            Dictionary(grouping: own, by: \.guid), Dictionary(grouping: episodes, by: \.details.guid)
        )
        let ownLeft = records.accounts[account]?.limits.allowance.map { $0 - site.library.allowances.sent(by: account) }
        var forCopies =
            min(snapshot.estimate(length: .zero, replicas: nil).remainingForReplication, ownLeft ?? .max) / 4
        var withoutCopies = 0
        for (rank, episode) in episodes.enumerated() {
            try Task.checkCancellation()
            let (guid, mark) = (episode.details.guid, episode.details.importedAs)
            var publication = present[guid ?? ""]?.first {
                inFeed[guid]?.count == 1 && (collection == nil || $0.collection == collection)
                    || $0.episode?.importedAs == mark
            }
            // Links that expire differ each time.
            if !episode.hasGUID {
                publication = publication ?? own.first { $0.episode?.importedAs == mark && inFeed[$0.guid] == nil }
            }
            if let publication {
                forCopies -= publication.length
                state.withLock { $0.present += 1 }
            } else if let file = try await audio(of: episode, from: host) {
                forCopies -= file.length
                if replicas == nil, forCopies < .zero { withoutCopies += 1 }
                publication = try await publish(
                    file, as: episode, rank: rank, replicas: replicas ?? (forCopies < .zero ? 0 : nil))
                state.withLock { ($0.imported, $0.received) = ($0.imported + 1, $0.received + file.length) }
            }
            if let publication { try await addImage(of: episode, to: publication, from: host) }
        }
        if withoutCopies > 0 {
            remark(
                "To save allowance, other nodes make no copies of the oldest \(HumanReadable.count(withoutCopies, "episode", "episodes"))."
            )
        }
        if episodes.contains(where: {
            ["<podcast:transcript", "<podcast:chapters"].contains(where: ($0.details.extras ?? "").contains)
        }) {
            remark("The files of transcripts and chapters stay at the old host.")
        }
    }

    private func audio(of episode: ForeignFeed.Episode, from host: OldHost) async throws -> LocalFile? {
        do {
            guard let url = episode.audio else {
                throw OldHost.Failure(description: "its address is not one of the web")
            }
            let file = try await host.fetch(url, limit: PieceGeometry.lengthLimit).file
            // Sound and pictures have control characters among their first bytes.
            let start = try await file.prefix(ByteCount(2000))
            let isText =
                !start.contains { $0 < 9 }
                && (start.contains { "<{ ".utf8.contains($0) } && !start.starts(with: "ID3".utf8))
            guard !start.isEmpty, !isText || PlayerKind(MediaType.of(name: episode.fileName(avoiding: []))) == nil
            else {
                throw OldHost.Failure(description: "its server sends a page or nothing in its place")
            }
            return file
        } catch let failure as OldHost.Failure {
            remark("The file of “\(episode.title.excerpt)” cannot be fetched: \(failure).")
            state.withLock { $0.failed += 1 }
            return nil
        }
    }

    private func publish(_ file: LocalFile, as episode: ForeignFeed.Episode, rank: Int, replicas: Int?) async throws
        -> Publication
    {
        let taken = site.library.read { Set(($0.index.byAccount[account] ?? []).map(\.name)) }
        let options = PublishingOptions(
            name: episode.fileName(avoiding: taken), title: episode.title, summary: episode.notes,
            collection: collection, replicas: replicas, date: episode.date)
        return try await publish(file, with: options) {
            ($0.episode, $0.feedChoice, $0.hold) = (episode.details, .always, nil)
            $0.episode?.lacksImage = episode.image == nil ? nil : true
            // Episodes with the same date keep their order.
            $0.postedAt = max(WallTime(day: 0), min($0.postedAt, $0.shownDate) + .milliseconds(-rank))
        }
    }

    /// Applies the limits of an upload.
    private func publish(
        _ file: LocalFile, with options: PublishingOptions,
        adjust: @escaping @Sendable (inout Publication) -> Void = { _ in }
    ) async throws -> Publication {
        let upload = Upload(
            account: account, options: options, length: file.length, offset: file.length.bytes, expires: site.now())
        try await site.library.records.checkRoom(
            for: upload, sent: site.library.allowances.sent(by: account), site.node.recent())
        return try await site.library.publish(file, for: account, with: options, adjust: adjust)
    }

    // MARK: Images

    private func addImage(of episode: ForeignFeed.Episode, to publication: Publication, from host: OldHost) async throws
    {
        guard publication.episode?.lacksImage == true, publication.image == nil, !publication.isWithdrawn,
            let image = try await image(at: episode.image, of: episode.title, replicas: publication.copies, from: host)
        else { return }
        try await site.library.change {
            $0.publications[publication.id]?.image = image
            $0.publications[publication.id]?.episode?.lacksImage = nil
        }
    }

    private func image(at url: URL?, of title: String, replicas: Int?, from host: OldHost) async throws -> String? {
        guard let url else { return nil }
        if let known = images.withLock({ $0[url] }) { return known }
        var id: String?
        do {
            let file = try await host.fetch(url, limit: Publication.imageLimit).file
            guard let facts = ImageFacts(try await file.prefix(.max)) else {
                throw OldHost.Failure(description: "it is neither PNG nor JPEG")
            }
            id = try await publish(
                file, with: PublishingOptions(name: "image.\(facts.ending)", replicas: replicas, isImage: true)
            ).id
        } catch let failure as OldHost.Failure {
            remark("The image of “\(title.excerpt)” is left out: \(failure).")
        }
        images.withLock { [id] in $0[url] = .some(id) }
        return id
    }
}

extension ForeignFeed.Episode {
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
