import Allowance
import Catalogue
import Edge
import Geography
import Library
import Operations
import Overlay
import Primitives
import Routing
import Synchronization
import Transport
import Workers

/// Answers the public server's questions about mirrors, and lets readers wait for probes and checks.
final class MirrorDesk: MirrorBackend {
    /// Beyond so many files, the paths of all are forgotten.
    private static let pathLimit = 4_096
    private static let pathLifetime = Duration.seconds(5)

    /// A request for a few bytes counts as so many of a mirror's own download.
    private static let leastCopied: Int64 = 16_384

    /// Whether a probe counts for a reader; nil if the next one has to tell.
    private typealias Confirmation = (result: Bool?, since: Instant, patience: Duration)

    let roster: MirrorRoster
    private let locator: AddressLocator
    /// How much of each file each mirror has fetched as a copy, by a hash of both.
    private let copied = Mutex<[Int: Int64]>([:])
    private let library: Library
    private let budgets: FileBudgets
    private let allowance: LockedAllowance
    /// For the files that were asked for by their own links.
    private let paths = Mutex<[FileID: (found: [String], until: Instant)]>([:])
    /// For the path by which each file was last asked for: its stored form, or nil if such a file never comes from a mirror.
    private let suitable = Mutex<[FileID: (asked: String, name: String, path: String?)]>([:])

    init(
        roster: MirrorRoster, library: Library, budgets: FileBudgets, allowance: LockedAllowance,
        locator: AddressLocator
    ) {
        (self.roster, self.library, self.budgets) = (roster, library, budgets)
        (self.allowance, self.locator) = (allowance, locator)
    }

    func mayHave(_ file: RoutingFile, at path: () -> [UInt8]?) -> Bool {
        guard file.publisher == roster.own else { return path() != nil }
        return roster.hasOwn && (path() != nil || knownPaths(of: file.id)?.isEmpty != true)
    }

    func links(for wish: MirrorWish) async -> [MirrorLink]? {
        guard var read = await read(for: wish), read.length > PathFile.smallLimit || read.isScarce else { return nil }
        let end = roster.now + (wish.size > .zero ? Mirrors.timeout(for: read) : .zero)
        var links: [MirrorLink] = []
        while true {
            let (isWaiting, hasRequest) = roster.state.changeQuietly { state in
                let (offers, hasRequest) = state.machines.note(read, at: roster.now)
                links = state.links(to: offers)
                return (state.machines.isWorthWaiting(read, among: offers, at: roster.now), hasRequest)
            }
            if hasRequest { roster.worker.wake() }
            guard isWaiting, roster.now < end else { break }
            read.size = .zero
            await roster.state.wait(atMost: min(end - roster.now, .seconds(1))) { [read, roster] in
                !$0.machines.isWorthWaiting(read, at: roster.now)
            }
        }
        guard wish.isForList else { return links }
        return await withTaskGroup(of: MirrorLink?.self) { [links] group in
            for link in links {
                let begun = roster.state.changeQuietly { confirm(link.offer, for: wish, in: &$0) }
                group.addTask { await self.finish(begun, of: link.offer, for: wish) ? link : nil }
            }
            return await group.reduce(into: []) { if let link = $1 { $0.append(link) } }
        }
    }

    func admit(_ wish: MirrorWish, to link: MirrorLink) -> (@Sendable () async -> Bool)? {
        let offer = link.offer
        let admit = { @Sendable (holder: inout OutsideHolder) in
            holder.admit(wish.reader, for: wish.size, of: offer.copy)
        }
        let begun = roster.state.changeQuietly { state -> Confirmation? in
            let begun = confirm(offer, for: wish, in: &state)
            // Without an amount, nothing has to be stored, and the router learns nothing.
            let isDone = begun.result == true && state.settings[offer.id]?.amount == nil
            return isDone && state.machines.change(offer.id, admit) == true ? nil : begun
        }
        guard let begun else { return nil }
        return { [self] in
            guard await finish(begun, of: offer, for: wish), roster.change(offer.id, admit) == true else {
                return false
            }
            return await roster.secureAmount(of: offer.id)
        }
    }

    func beginCopy(for wish: MirrorWish) -> (@Sendable (Int64) -> Void)? {
        guard let client = wish.client, wish.file.publisher == roster.own else { return nil }
        let asking = roster.state.changeQuietly { state in
            state.settings.filter {
                $1.key != nil && $1.key == wish.key || state.addresses[$0]?.contains(client) == true
            }
        }
        guard !asking.isEmpty,
            let paths = wish.path.map({ [TreePath.composed(TreePath.segments(of: $0.text))] })
                ?? knownPaths(of: wish.file.id),
            let id = asking.filter({ paths.contains(where: $1.covers) }).keys.min()
        else { return nil }
        guard wish.size > .zero else { return { _ in } }
        let (key, size) = ([id.bytes, wish.file.id.bytes].hashValue, max(wish.size.bytes, Self.leastCopied))
        return copied.withLock { copied in
            if copied.count >= 16 * Self.pathLimit { copied = [:] }
            // A download that broke off may begin again.
            guard copied[key, default: 0] < wish.file.length.bytes else { return nil }
            copied[key, default: 0] += size
            return { [self] sent in self.copied.withLock { $0[key]? -= size - max(sent, Self.leastCopied) } }
        }
    }

    /// True in doubt, and for the mirrors of members.
    func isCurrent(_ copy: MirrorCopy, at mirror: MirrorSettings) async -> Bool {
        guard copy != .root, library.mirrors.contains(mirror) else { return true }
        return (try? await library.isCurrent(copy.file, at: mirror.folder + copy.path)) != false
    }

    /// Without any request to a mirror.
    func links(for read: Mirrors.Read) -> [MirrorLink] {
        roster.state.withLock { $0.links(to: $0.machines.offers(for: read, at: roster.now)) }
    }

    /// Nil if the file has no mirror, or must not come from one.
    func read(for wish: MirrorWish) async -> Mirrors.Read? {
        let file = wish.file
        guard !file.id.isPrivate, file.permittedServers == .network, !budgets.isLimited(file.id),
            let asked = await path(for: wish), let path = suitablePath(asked, of: file)
        else { return nil }
        if file.publisher == roster.own {
            guard library.isMirrored(path), library.mayMirror(file.id, of: file.length, at: path) else { return nil }
        } else {
            let name = String(path.prefix { $0 != "/" })
            let mirrors = await library.mirrors(of: name, whileAway: file.publisher)
            roster.adopt(mirrors, of: name, by: file.publisher)
            guard mirrors.contains(where: { $0.covers(path) }) else { return nil }
        }
        var read = Mirrors.Read(of: file, at: path)
        (read.size, read.reader, read.isForList) = (wish.size, wish.reader, wish.isForList)
        read.since = wish.path?.since ?? (file.postedAt?.milliseconds ?? 0) / 1000
        read.doubtedBefore =
            file.publisher == roster.own ? library.doubtedDate(at: path, length: file.length, since: read.since) : .max
        (read.isSecure, read.hasReferrer) = (wish.isSecure, wish.hasReferrer)
        (read.isBrowser, read.takesAny) = (wish.isBrowser, wish.takesAny)
        if let client = wish.client {
            (read.place, read.country) = (locator.place(of: client), locator.country(of: client)?.uppercased() ?? "")
            read.family = AddressFamilies(client)
        }
        (read.share, read.remaining) = (allowance.usage.limits.share, file.own == .complete ? wish.remaining : .zero)
        return read
    }

    func forgetPaths() { paths.withLock { $0 = [:] } }

    private func suitablePath(_ asked: String, of file: RoutingFile) -> String? {
        suitable.withLock { suitable in
            if let known = suitable[file.id], known.asked == asked, known.name == file.name { return known.path }
            if suitable.count >= Self.pathLimit { suitable = [:] }
            let path = TreePath.composed(TreePath.segments(of: asked))
            let suits = [path, file.name].allSatisfy { Library.suitsMirrors($0, length: file.length) }
            suitable[file.id] = (asked, file.name, suits ? path : nil)
            return suits ? path : nil
        }
    }

    private func confirm(_ offer: Mirrors.Offer, for wish: MirrorWish, in state: inout MirrorRoster.State)
        -> Confirmation
    {
        state.machines.change(offer.id) { holder in
            let since = holder.confirm(offer.copy, at: roster.now)
            let result = holder.isConfirmed(offer.copy, since: since, forBrowser: wish.isBrowser)
            return (result, since, result == nil ? holder.probePatience : .zero)
        } ?? (false, .zero, .zero)
    }

    private func finish(_ begun: Confirmation, of offer: Mirrors.Offer, for wish: MirrorWish) async -> Bool {
        if let result = begun.result { return result }
        roster.worker.wake()
        // The router has chosen it although it is late or slow, so the reader has nowhere else to go.
        let isLast = offer.isReserve && wish.remaining < wish.size
        let result = { @Sendable (state: MirrorRoster.State) -> Bool? in
            guard let holder = state.machines[offer.id] else { return false }
            return holder.isConfirmed(offer.copy, since: begun.since, forBrowser: wish.isBrowser)
        }
        await roster.state.wait(atMost: isLast ? OutsideHolder.longestProbe : begun.patience) { result($0) != nil }
        return roster.state.changeQuietly { result($0) == true }
    }

    private func path(for wish: MirrorWish) async -> String? {
        if let path = wish.path { return path.text }
        guard wish.file.publisher == roster.own, roster.hasOwn else { return nil }
        var found = knownPaths(of: wish.file.id)
        if found == nil {
            found = try? await library.mirroredPaths(of: wish.file.id)
            paths.withLock { [found] paths in
                if paths.count >= Self.pathLimit { paths = [:] }
                paths[wish.file.id] = (Array(found?.prefix(8) ?? []), roster.now + Self.pathLifetime)
            }
        }
        return found?.first { $0.hasSuffix("/" + wish.name) } ?? found?.first
    }

    private func knownPaths(of file: FileID) -> [String]? {
        paths.withLock { $0[file] }.flatMap { roster.now < $0.until ? $0.found : nil }
    }
}

extension MirrorRoster.State {
    fileprivate func links(to offers: [Mirrors.Offer]) -> [MirrorLink] {
        offers.compactMap { offer in
            guard let base = settings[offer.id]?.url, case let path = offer.copy.path else { return nil }
            return MirrorLink(offer, at: base + TreePath.encoded(path))
        }
    }
}
