import Claims
import Edge
import Foundation
import Operations
import Primitives
import Storage
import Transport

// A source whose site hands files over follows that site. See Sources/Design/Sources.md#old-links.
extension SourcePaths {
    /// What is known of one path at the site.
    struct AtSite {
        /// What a stranger has got last.
        var view: SiteView?
        var site: SourceSite?
        var checkedAt: Instant?
        /// The hashes of the fields of readers who have got the same since then.
        var readers: [Int] = []
        /// The network of the first stranger who has passed the site's rules.
        var witness: AddressRange?
        /// The networks of strangers on whom an application has yet to decide.
        var asking: [AddressRange] = []
        /// The status that a member gets, if one can ask. It is asked when a reader comes from outside.
        var confirmation: (task: Task<Int?, Never>, until: Instant)?
        var isConfirmed = false
        /// Whether a member has got the file, and a stranger of another network has passed too.
        var isPublic = false
        /// The checks in a row to which the site has given no answer that tells.
        var failures = 0
    }

    /// How the node notices that the site's rules have changed.
    struct SiteWatch {
        /// What the lines have answered. It is new after each reload of the web server.
        var workers: [String] = []
        /// The hosts at which they have answered.
        var confirmed: [SourceSite] = []
        var askedAt: Instant?
        var changedAt: Instant?
        var savedAt: Instant?
        /// When the site last used lines that have to be printed again.
        var outdatedAt: Instant?
        /// When a reader last lost something because no member could ask.
        var unconfirmedAt: Instant?
        /// When a member last asked again for a public file of each folder.
        var folders: [Substring: Instant] = [:]
        var rechecks = TokenBucket()
    }

    /// How long the site's answers hold for further readers, and for how many different ones.
    private static let memory = (time: Duration.seconds(10), readers: 32)
    private static let confirmationLifetime = (answered: Duration.seconds(600), missing: Duration.seconds(60))
    private static let recheckRate = TokenRate(burst: 200, every: .seconds(60))
    /// The site sends the file itself to a reader for whom the member takes longer.
    private static let memberPatience = Duration.milliseconds(1500)
    private static let watchInterval = Duration.seconds(15)
    private static let checks = (interval: Duration.seconds(3000), atOnce: 500)
    /// About the most hosts of a site, and the most processes of its web server.
    private static let hostLimit = 64
    private static let hour = Duration.seconds(3600)
    static let withoutLines =
        "The lines do not get this node's requests for /.potluck. Move a rewrite of all missing files into a “location”, and let the site "
        + "answer 127.0.0.0/8 on IPv4 without a proxy protocol."
    static let withoutMember =
        "No member can confirm that the site's files are public; that needs one of version 0.6, and a site at this node's address. "
        + "If the site has no rules that go by a reader's address, add the source again with --no-outside-check."

    // MARK: Readers at the site

    /// Large files are taken if this node can send exactly what the site would. Any file shows that the source has a site.
    func outcome(of request: SiteRequest, for wish: Wish) async throws -> SiteOutcome {
        let (key, asked, sender) = (wish.key, SourceSite(request), try await senderBySize(for: wish))
        if sender == .site, [nil, .hidden].contains(site), mayAsk {
            watch.askedAt = clock.now()
            if await findsLines(asked) { await check(key, at: asked) }
        }
        guard sender == .node else { return sender == .site ? .small : .missing }
        guard await findsLines(asked) else { return .unreachable }
        let (fields, known) = (SourceSite.telling(request.fields), paths[key]?.atSite ?? AtSite())
        let reader = [AnyHashable(request.target), fields].hashValue
        let isFresh =
            request.checkMark == nil && known.site == asked
            && known.checkedAt.map { clock.now() - $0 < Self.memory.time } == true
        let isKnown = isFresh && known.readers.contains(reader)
        async let answer = isKnown ? nil : asked.ask(for: request.target, with: fields, by: pieces.host)
        if !isFresh, case let outcome = await check(key, at: asked), outcome != .taken { return outcome }
        guard let view = paths[key]?.atSite.view, view.shows(paths[key]) else { return .otherFile }
        guard !view.isNamed(in: request) else { return .personal }
        if !isKnown {
            guard let own = await answer.flatMap({ SiteView($0, at: clock.second) }), own.shows(paths[key]),
                own.isLike(view)
            else { return .personal }
            paths[key]?.atSite.readers = (isFresh ? known.readers.suffix(Self.memory.readers) : []) + [reader]
        }
        guard await admits(outsider: request, to: key, at: asked) else { return .refused }
        if let record = paths[key]?.posted?.record, record.mediaType(named: key) != view.mediaType {
            // Other holders send the type of the posting.
            paths[key]?.atSite.isPublic = true
            await close(key)
        }
        return site == nil ? .unreachable : .taken
    }

    /// The node's own requests may have passed a rule for this machine, also in an application that has not seen the reader. A member is
    /// a true stranger. If none can ask, nothing becomes public, and the reader has to have passed all rules itself.
    private func admits(outsider request: SiteRequest, to key: String, at asked: SourceSite) async -> Bool {
        guard request.checkMark == nil, request.reader?.isLoopback != true, !isOpen(key) else { return true }
        if paths[key]?.atSite.confirmation.map({ $0.until < clock.now() }) ?? true {
            paths[key]?.atSite.confirmation = (
                Task { await statusOutside(of: key, at: asked) }, clock.now() + Self.confirmationLifetime.answered
            )
        }
        guard let answer = await paths[key]?.atSite.confirmation?.task.wait(until: .now + Self.memberPatience),
            let until = paths[key]?.atSite.confirmation?.until, [nil, 200, 206].contains(answer.get())
        else { return false }
        let isConfirmed = answer.get() != nil
        paths[key]?.atSite.isConfirmed = isConfirmed
        if isConfirmed {
            watch.unconfirmedAt = nil
        } else {
            paths[key]?.atSite.confirmation?.until = min(until, clock.now() + Self.confirmationLifetime.missing)
            guard paths[key]?.atSite.view?.hasAllRules(for: request) == true else {
                watch.unconfirmedAt = clock.now()
                return false
            }
        }
        guard let network = request.strangersNetwork, let earlier = paths[key]?.atSite.asking else { return true }
        if request.isFromNginx {
            paths[key]?.atSite.asking = earlier.suffix(Self.memory.readers) + [network]
        } else {
            await note(witness: network, of: key)
        }
        return true
    }

    /// One reader may have passed a rule for its office, and so may a member.
    private func note(witness network: AddressRange, of key: String) async {
        let first = paths[key]?.atSite.witness ?? network
        paths[key]?.atSite.witness = first
        guard network != first else { return }
        if paths[key]?.atSite.isConfirmed == true {
            paths[key]?.atSite.isPublic = true
        } else if await outlet.hasHelpers() {
            watch.unconfirmedAt = clock.now()
        }
    }

    /// Nil if no member can ask.
    private func statusOutside(of key: String, at site: SourceSite) async -> Int? {
        guard pieces.source.outsideCheck != false else { return 200 }
        let length = paths[key]?.atSite.view?.length ?? paths[key]?.posted?.record.length ?? .zero
        return await outlet.askMember(SiteCheck(of: site.host + site.target(of: key), length: length, mark: 0))?.status
    }

    // MARK: Readers elsewhere

    /// Whether the file may be posted, and be sent under other names than the site's.
    func isOpen(_ key: String) -> Bool { site == nil || paths[key]?.isOpen == true }

    /// Whether this reader may get the file.
    func admits(_ wish: Wish, from reader: IPAddress? = nil) async -> Bool {
        guard wish.isFromSite, let state = paths[wish.key]?.atSite, let view = state.view else {
            return isOpen(wish.key)
        }
        guard let seen = wish.seenAtSite else { return true }
        guard view.isSeen(as: seen) else { return false }
        if let reader, let network = state.asking.first(where: { $0.contains(reader) }) {
            await note(witness: network, of: wish.key)
        }
        return true
    }

    func noteOutdatedLines() { watch.outdatedAt = clock.now() }

    var siteProblem: String? {
        func isRecent(_ time: Instant?) -> Bool { time.map { clock.now() - $0 < Self.hour } == true }
        guard site != .hidden else {
            return "The site of the source “\(name)” keeps all its files. " + Self.withoutLines
        }
        guard isRecent(watch.outdatedAt) else {
            guard isRecent(watch.unconfirmedAt), pieces.source.outsideCheck != false else { return nil }
            return "Old links to the source “\(name)” get no help. " + Self.withoutMember
        }
        return "The lines that hand old links to the source “\(name)” are outdated; print them again with "
            + "`\(program) web-server <nginx, apache or caddy> --old-links`, and then run `\(program) source check \(name) <link>`."
    }

    // MARK: Asking the site

    private var mayAsk: Bool { watch.askedAt.map { clock.now() - $0 >= Self.watchInterval } ?? true }

    /// A reader can choose the host and the port, which must not lead the node's requests to another server on this machine.
    func hasLines(_ asked: SourceSite) async -> Bool {
        if watch.confirmed.contains(asked) { return true }
        guard await asked.askLines(by: pieces.host)?.worker != nil else { return false }
        watch.confirmed = watch.confirmed.suffix(Self.hostLimit) + [asked]
        return true
    }

    /// For a site that has handed a request over. Its rules count even if the node cannot ask for them.
    private func findsLines(_ asked: SourceSite) async -> Bool {
        if await hasLines(asked) { return true }
        guard site == nil else { return false }
        await adopt(.hidden)
        for key in paths.keys where paths[key]?.isOpen == true { await withdraw(key) }
        return false
    }

    /// Finds out what a stranger gets.
    @discardableResult
    func check(_ key: String, at asked: SourceSite) async -> SiteOutcome {
        let target = asked.target(of: key)
        async let isForInsiders = asked.refusesOutsider(target, by: pieces.host)
        guard let head = await asked.ask(for: target, by: pieces.host), head.status < 500, head.status != 429 else {
            return .unreachable
        }
        let (view, isRefused) = (SiteView(head, at: clock.second), await isForInsiders || head.status >= 300)
        let outcome: SiteOutcome =
            isRefused ? .refused : view == nil ? .personal : view?.shows(paths[key]) == true ? .taken : .otherFile
        // The lines may name a folder in which the site has other files.
        if outcome != .otherFile, ![404, 410].contains(head.status) { await adopt(asked) }
        if outcome == .taken {
            var state = paths[key]?.atSite ?? AtSite()
            (state.view, state.site, state.checkedAt) = (view, asked, clock.now())
            (state.readers, state.failures) = ([], 0)
            paths[key]?.atSite = state
        } else if asked == paths[key]?.atSite.site ?? site {
            // Only the host that has given the file can take it back.
            await withdraw(key)
        }
        return outcome
    }

    private func adopt(_ asked: SourceSite) async {
        let isDue = [nil, .hidden].contains(site) || watch.savedAt.map { clock.now() - $0 > Self.hour } ?? true
        guard asked != site, isDue, !isRetired, await outlet.save(asked, of: name) else { return }
        (site, watch.savedAt) = (asked, clock.now())
    }

    /// The file is public no longer.
    func withdraw(_ key: String) async {
        paths[key]?.atSite = AtSite()
        if paths[key]?.posted != nil { await close(key) }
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
        let lines = await site.askLines(by: pieces.host)
        // A rule for the whole site may answer in place of the lines.
        if let mark = lines.map({ $0.worker ?? "status \($0.status)" }), !watch.workers.contains(mark) {
            (watch.workers, watch.changedAt) = (watch.workers.suffix(Self.hostLimit) + [mark], clock.now())
        }
        // The site may have moved, as to https.
        if lines?.worker == nil { watch.savedAt = nil }
        let (now, changedAt) = (clock.now(), watch.changedAt)
        let due = paths.filter { _, path in
            path.isOpen && path.atSite.checkedAt.map { $0 < changedAt ?? $0 || now - $0 > Self.checks.interval } ?? true
        }
        watch.askedAt = now
        let chosen = due.sorted { $0.value.usedAt > $1.value.usedAt }.prefix(Self.checks.atOnce)
        for (key, path) in chosen
        where await check(key, at: path.atSite.site ?? site) == .unreachable {
            // A web server that is down closes nothing, but one that runs may refuse a file with an error, or without a word.
            guard lines != nil else { return }
            paths[key]?.atSite.failures += 1
            if path.atSite.failures > 0 { await withdraw(key) }
        }
        await followOutside(chosen.map(\.key), at: site)
    }

    /// A new rule may admit this machine. Members pay for their requests, so one file stands for its folder.
    private func followOutside(_ keys: [String], at site: SourceSite) async {
        func folder(of key: String) -> Substring { key[...(key.lastIndex(of: "/") ?? key.startIndex)] }
        let (now, changedAt) = (clock.now(), watch.changedAt)
        watch.folders = watch.folders.filter { $1 >= changedAt ?? $1 && now - $1 < Self.checks.interval }
        for key in keys where isOpen(key) && watch.folders[folder(of: key)] == nil {
            guard watch.rechecks.spend(Self.recheckRate, at: now),
                let status = await statusOutside(of: key, at: paths[key]?.atSite.site ?? site)
            else { return }
            watch.folders[folder(of: key)] = now
            guard (300..<429).contains(status) else { continue }
            for other in paths.keys where folder(of: other) == folder(of: key) { await withdraw(other) }
        }
    }
}

/// Whether the node takes a request from its site, and why not.
enum SiteOutcome: Sendable {
    case taken, wrongSecret, missing, small, unreachable
    /// A stranger does not get the file, or gets another one.
    case refused, otherFile
    /// The answer depends on the reader.
    case personal
}

extension SiteRequest {
    /// Set if `source check` has caused it.
    var checkMark: UInt64? { fields.value(of: SiteCheck.field).flatMap { UInt64($0) } }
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
