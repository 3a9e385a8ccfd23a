import Claims
import Edge
import Operations
import Primitives
import Storage
import Transport

// A source whose site hands files over follows that site. See Sources/Decisions/0073-Old-links.md.
extension SourcePaths {
    /// What is known of one path at the site.
    struct AtSite {
        /// What a stranger has got last.
        var view: SiteView?
        var site: SourceSite?
        var checkedAt: Instant?
        /// The hashes of the fields of readers who have got the same since then.
        var readers: [Int] = []
        /// The network of the last stranger who has passed the site's rules.
        var witness: AddressRange?
        /// Whether one from another network has done so too.
        var isPublic = false
    }

    /// How the node notices that the site's rules have changed.
    struct SiteWatch {
        /// nginx has new processes after each reload.
        var workers: Set<String> = []
        var askedAt: Instant?
        var changedAt: Instant?
        var savedAt: Instant?
        /// When the site last used lines that have to be printed again.
        var outdatedAt: Instant?
    }

    /// How long the site's answers hold for further readers, and for how many different ones.
    private static let memory = (time: Duration.seconds(10), readers: 32)
    private static let watchInterval = Duration.seconds(15)
    private static let checks = (interval: Duration.seconds(3000), atOnce: 500)
    private static let workerLimit = 1000
    private static let hour = Duration.seconds(3600)

    // MARK: Readers at the site

    /// Whether this node can send exactly what the site would. Large files are taken, and any file shows that the source has a site.
    func takes(_ request: SiteRequest, for wish: Wish) async throws -> Bool {
        let (key, asked, sender) = (wish.key, SourceSite(request, at: place), try await senderBySize(for: wish))
        if sender == .site, site == nil, mayAsk {
            watch.askedAt = clock.now()
            await check(key, at: asked)
        }
        guard sender == .node else { return false }
        let (fields, known) = (SourceSite.telling(request.fields), paths[key]?.atSite ?? AtSite())
        let reader = [AnyHashable(request.target), fields].hashValue
        let isFresh = known.site == asked && known.checkedAt.map { clock.now() - $0 < Self.memory.time } == true
        let isKnown = isFresh && known.readers.contains(reader)
        async let answer = isKnown ? nil : asked.ask(for: request.target, with: fields, by: pieces.host)
        if !isFresh { await check(key, at: asked) }
        guard paths[key]?.atSite.site == asked, let view = paths[key]?.atSite.view,
            view.shows(paths[key])
        else { return false }
        if !isKnown {
            guard let own = await answer.flatMap({ SiteView($0, at: clock.second) }), own.shows(paths[key]),
                own.isLike(view)
            else { return false }
            paths[key]?.atSite.readers = (isFresh ? known.readers.suffix(Self.memory.readers) : []) + [reader]
        }
        note(witness: request, at: key)
        if let record = paths[key]?.posted?.record, record.mediaType(named: key) != view.mediaType {
            // Other holders send the type of the posting.
            paths[key]?.atSite.isPublic = true
            await close(key)
        }
        return site != nil
    }

    /// The node's own request may have passed a rule for this machine, and one reader a rule for its office.
    private func note(witness request: SiteRequest, at key: String) {
        guard let network = request.strangersNetwork else { return }
        if let first = paths[key]?.atSite.witness, first != network { paths[key]?.atSite.isPublic = true }
        paths[key]?.atSite.witness = network
    }

    // MARK: Readers elsewhere

    /// Whether the file may be posted, and be sent under other names than the site's.
    func isOpen(_ key: String) -> Bool { site == nil || paths[key]?.isOpen == true }

    nonisolated func isSiteSecret(_ text: String) -> Bool { Secret.isEqual(text, pieces.host.siteSecret) }

    /// Whether this reader may get the file.
    func admits(_ wish: Wish) -> Bool { isOpen(wish.key) || wish.isFromSite && paths[wish.key]?.atSite.view != nil }

    func noteOutdatedLines() { watch.outdatedAt = clock.now() }

    var siteProblem: String? {
        guard let time = watch.outdatedAt, clock.now() - time < Self.hour else { return nil }
        return "The lines that hand old links to the source “\(name)” are outdated; print them again with "
            + "`\(program) web-server nginx --old-links`, and follow the comment at their top."
    }

    // MARK: Asking the site

    private var mayAsk: Bool { watch.askedAt.map { clock.now() - $0 >= Self.watchInterval } ?? true }

    /// Finds out what a stranger gets. Returns false if the site has not told.
    @discardableResult
    private func check(_ key: String, at asked: SourceSite) async -> Bool {
        guard let head = await asked.ask(for: asked.target(of: key), by: pieces.host), head.status < 500,
            head.status != 429
        else { return false }
        let view = SiteView(head, at: clock.second)
        let isGiven = view?.shows(paths[key]) == true
        if isGiven || site == nil && [401, 403].contains(head.status) { await adopt(asked) }
        if isGiven {
            var state = paths[key]?.atSite ?? AtSite()
            (state.view, state.site, state.checkedAt, state.readers) = (view, asked, clock.now(), [])
            paths[key]?.atSite = state
        } else if asked == paths[key]?.atSite.site ?? site {
            // A reader can choose the host, so only the one that has given the file can take it back.
            paths[key]?.atSite = AtSite()
            if paths[key]?.posted != nil { await close(key) }
        }
        return true
    }

    private func adopt(_ asked: SourceSite) async {
        let isDue = site == nil || watch.savedAt.map { clock.now() - $0 > Self.hour } ?? true
        guard asked != site, isDue, !isRetired, await outlet.save(asked, of: name) else { return }
        (site, watch.savedAt) = (asked, clock.now())
    }

    private func close(_ key: String) async {
        end(key)
        paths[key]?.phase.forgetFile()
        await save()
    }

    /// A refused request never reaches the node, so it asks for the open files itself: after each reload, and once an hour.
    func followSite() async {
        guard let site, mayAsk,
            paths.values.contains(where: \.isOpen)
        else { return }
        if watch.workers.count > Self.workerLimit { watch.workers = [] }
        let worker = await site.ask(for: "/.potluck", by: pieces.host)?.fields.value(of: "potluck-worker")
        if let worker, watch.workers.insert(worker).inserted { watch.changedAt = clock.now() }
        // The site may have moved, as to https.
        if worker == nil { watch.savedAt = nil }
        let (now, changedAt) = (clock.now(), watch.changedAt)
        let due = paths.filter { _, path in
            path.isOpen && path.atSite.checkedAt.map { $0 < changedAt ?? $0 || now - $0 > Self.checks.interval } ?? true
        }
        watch.askedAt = now
        for (key, path) in due.sorted(by: { $0.value.usedAt > $1.value.usedAt }).prefix(Self.checks.atOnce) {
            // One file that hangs must not keep the others open, but a site that is down closes nothing.
            guard await check(key, at: path.atSite.site ?? site) || worker != nil else { return }
        }
    }
}

extension SourcePaths.Path {
    fileprivate var isOpen: Bool { posted != nil || atSite.isPublic }
}

extension SourceRecord {
    /// The type with which it is posted.
    func mediaType(named key: String) -> String {
        siteType ?? origin?.mediaType ?? MediaType.of(name: SourcePaths.segments(of: key).last ?? "")
    }
}
