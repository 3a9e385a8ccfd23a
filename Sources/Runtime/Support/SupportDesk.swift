import Allowance
import Catalogue
import Edge
import Library
import Membership
import NodeSettings
import Operations
import Overlay
import Primitives
import Routing
import Serving
import Storage
import Synchronization
import Transport
import Website
import Workers

/// Both sides of support, for the public server and for the operator. See Sources/Design/Outside.md#supporters.
struct SupportDesk: Sendable {
    let roster: SupporterRoster
    let publishers: SupportedPublishers
    let copies: SupportedCopies
    let card: OwnContactCard
    let secureAddress: OwnURLs
    let inbox: Inbox
    let routing: Edge.RoutingTable
    let allowance: LockedAllowance
    let library: Library
    let website: Website
    let folder: PieceFolder
    let settings: Settings
    let clock: SystemClock
    let client: PeerClient
    /// For the next copy.
    let fetching = Worker()
    /// For questions to the publishers.
    let asking = Worker()

    /// When this node has joined a publisher's network, its copies stay so long. `Fetcher` reads from them, since the publisher may
    /// not be able to afford sending them again.
    private static let handoverTime = Duration.seconds(3600)

    var address: NodeAddress { NodeAddress(card.url, secureURL: secureAddress.url) }

    func isPartner(_ node: NodeID) -> Bool { isSupporter(node) || publishers[node]?.isPartner == true }

    /// Whether this node may hold a file. One that it knows from its own network is served as that network says.
    func mayHold(_ posting: Posting, at time: WallTime = SystemClock.wallTime) -> Bool {
        posting.isForSupporters && posting.expires ?? .latest > time
            && routing.file(posting.file) == nil
            && !isDenied(posting.file)
    }

    func end(_ publisher: NodeID, as state: SupportedView.State) async throws {
        // A supporter that has become a member goes on helping as that.
        let isMember = await inbox.ask { $0.membership[publisher]?.isPresent == true } == true
        for posting in copies.postings where isMember && posting.publisher == publisher {
            copies.keep(posting.file, until: clock.now + Self.handoverTime)
        }
        try await publishers.change(publisher) { if isMember { $0 = nil } else { $0?.state = state } }
        if !isMember { await copies.drop { $0.publisher == publisher } }
    }

    /// Deletes the copies that this node may no longer hold, and the oldest files for which it has no room.
    func tidy() async {
        guard copies.size > .zero,
            let (held, membership) = await inbox.ask({ ($0.catalogue.heldForOthers, $0.membership) })
        else { return }
        let kept = copies.kept(at: clock.now)
        await copies.drop { posting in
            let isSupported = publishers[posting.publisher] != nil
            guard membership[posting.publisher]?.isPresent == true else {
                return !isSupported || !mayHold(posting, at: library.checkedTimes().known)
            }
            return !isSupported && !kept.contains(posting.file) || routing.file(posting.file)?.own == .complete
                || routing.absence(of: posting.file) != nil
        }
        var (room, excess) = (room(beside: held), Set<FileID>())
        for posting in copies.postings.sorted(by: { $0.postedAt < $1.postedAt }) where room < .zero {
            room += posting.length
            excess.insert(posting.file)
        }
        await copies.drop { [excess] in excess.contains($0.file) }
    }

    var view: SupportView {
        var view = SupportView()
        (view.wantsHelp, view.supporters) = (roster.wantsHelp, roster.views)
        for index in view.supporters.indices {
            view.supporters[index].sent = website.exchange(with: view.supporters[index].node.id).received
        }
        view.supported = publishers.all.map(self.view)
        return view
    }

    func view(of publisher: SupportedPublisher) -> SupportedView {
        let (id, contact) = (publisher.node.id, publishers.contact(with: publisher.node.id))
        var view = SupportedView(
            publisher.node, at: publisher.address.url, account: publisher.account, state: publisher.state)
        if view.state == .serving, !contact.isLeased, .now - contact.waitsSince > .seconds(60) { view.state = .unheard }
        let held = copies.postings.filter { $0.publisher == id }
        (view.files, view.stored) = (held.count, held.reduce(.zero) { $0 + $1.length })
        (view.given, view.problem) = (website.exchange(with: id).given, contact.problem)
        return view
    }

    private func isDenied(_ file: FileID) -> Bool { [.denied, .blocked].contains(routing.absence(of: file)) }
}

extension SupportDesk: SupportBackend {
    func isSupporter(_ node: NodeID) -> Bool { roster[node]?.isExcluded == false }

    func mayCopy(_ file: FileID, to supporter: NodeID) -> Bool {
        isSupporter(supporter)
            && roster.contact(with: supporter)?.holder?.copies.offered.contains { $0.file == file } == true
    }

    func prospect(ofCopying file: RoutingFile) -> CopyProspect {
        let able = roster.holders.values.filter { $0.report?.lendable ?? .zero >= file.length * 2 }
        if able.contains(where: { $0.served.contains(file.id) }) { return .none }
        if able.contains(where: { $0.copies.offered.contains { $0.file == file.id } }) { return .coming }
        return able.isEmpty ? .none : .possible
    }

    func supported(_ file: FileID, isSecure: Bool) -> SupportedFile? {
        guard let id = copies.publisher(of: file), let address = publishers[id]?.address else { return nil }
        let copy = copies.copy(of: file)
        let served = copy.flatMap { publishers.contact(with: id).isLeased && mayHold($0.posting) ? $0 : nil }
        if served != nil { copies.noteRequest(for: file, at: clock.now) }
        // It has to be deleted, and the publisher has to learn that.
        if copy.map({ mayHold($0.posting) }) == false { fetching.wake() }
        return SupportedFile(
            served.map { RoutingFile(supporting: $0.posting, $0.own) },
            home: (isSecure ? address.secureURL : nil) ?? address.url)
    }

    func copy(of file: FileID) -> RoutingFile.OwnCopy { copies.copy(of: file)?.own ?? .none }
    func readerWaits(at offset: Int64, of file: FileID) { copies.readerWaits(at: offset, of: file, clock.now) }

    func answer(_ body: [UInt8], from publisher: NodeID) async throws(HTTPError) -> [UInt8] {
        guard let known = publishers[publisher], known.isPartner else {
            throw HTTPError(.forbidden, "This node does not support your node.")
        }
        guard let order = try? SupportOrder(wireBytes: body) else {
            throw HTTPError(.badRequest, "The order cannot be read; update the older of the two nodes.")
        }
        guard let (kept, held) = await inbox.ask({ ($0.kept, $0.catalogue.heldForOthers) }),
            (try? await note(order, from: known)) != nil
        else { throw HTTPError(.unavailable, "This node cannot answer now; ask again in a moment.") }
        var report = SupportReport(by: card.identity.nodeID, at: address, answering: order)
        let usage = allowance.usage
        (report.place, report.endpoints, report.share) = (card.place, card.endpoints, usage.limits.ceiling(.serving))
        (report.lendable, report.line) = (lendable(beside: kept), routing.withRouter { $0.ownLine } ?? report.line)
        publishers.contacts.withLock { [report] in
            $0[publisher]?.reported = (report.lendable, report.line.speed.expected)
        }
        if !order.take.isEmpty { await copies.renew(order.take.filter { $0.publisher == publisher }) }
        // The latest order is fetched first, since a crowd must not wait for an archive.
        var position = 0
        let deadline = clock.now + .seconds(2)
        for posting in order.take where posting.publisher == publisher && !order.isEnded {
            guard mayHold(posting), posting.length <= report.lendable, copies.posting(of: posting.file) == nil,
                !copies.isWanted(posting),
                let yielding = space(of: publisher, beside: held).yielding(to: posting.length),
                await release(yielding, until: deadline), copies.want(posting, at: position)
            else {
                copies.decline(posting)
                continue
            }
            position += 1
        }
        if !order.take.isEmpty { fetching.wake() }
        report.room = space(of: publisher, beside: held).room
        copies.list(for: publisher, after: order.known, in: &report)
        return card.identity.sign(report).value.wireBytes
    }

    private func lendable(beside kept: ByteCount) -> ByteCount {
        allowance.isSuspended || publishers.isStopping.load(ordering: .relaxed)
            ? .zero : max(.zero, allowance.remaining - kept)
    }

    /// Whether the publisher would send this node too few readers, or more than its line can take.
    func hasNews(for contact: SupportedPublishers.Contact) async -> Bool {
        guard let reported = contact.reported, let kept = await inbox.ask({ $0.kept }) else { return false }
        let (old, new) = (
            reported.speed.bitsPerSecond,
            (routing.withRouter { $0.ownLine }?.speed.expected ?? reported.speed).bitsPerSecond
        )
        return lendable(beside: kept) / 2 > reported.lendable + .mebibytes(1) || min(old, new) < max(old, new) / 2
    }

    /// The first order is also the news that the operator has accepted.
    private func note(_ order: SupportOrder, from publisher: SupportedPublisher) async throws {
        let (id, now, dropped) = (publisher.node.id, SystemClock.wallTime, Set(order.drop))
        guard !order.isEnded else { return try await end(id, as: .declined) }
        let pass = order.pass.map { Base32.encode($0.wireBytes) }
        if publisher.state != .serving || publisher.address != order.address || publisher.pass != pass
            || now - publisher.since > .seconds(86_400)
        {
            try await publishers.change(id) { stored in
                guard var publisher = stored, publisher.isPartner else { return }
                (publisher.state, publisher.address, publisher.since) = (.serving, order.address, now)
                publisher.pass = pass
                stored = publisher
            }
        }
        let isOver: @Sendable (Posting) -> Bool = {
            $0.publisher == id && (dropped.contains($0.file) || $0.expires ?? .latest <= library.checkedTimes().known)
        }
        if !dropped.isEmpty || copies.postings.contains(where: isOver) { await copies.drop(where: isOver) }
        publishers.contacts.withLock { contacts in
            if contacts[id]?.isLeased == false { contacts[id]?.problem = nil }
            contacts[id]?.orderedAt = .now
            contacts[id]?.waitsSince = .now
        }
    }

    /// Deletes copies to make room, and returns whether all are gone. Each publisher is asked first whether it can send the file itself,
    /// since it may have been restored from a backup that lacks it.
    private func release(_ files: [FileID], until deadline: Instant) async -> Bool {
        for posting in files.compactMap(copies.posting) {
            guard clock.now < deadline, let url = publishers[posting.publisher]?.address.url else { return false }
            var request = HTTPClientRequest(
                "HEAD", url + PeerProtocol.path(of: posting.file, name: posting.name) + "?direct")
            request.timeLimit = .milliseconds(1500)
            let answer = try? await client.download(
                fromStranger: request, paying: .replication, accepting: { _ in false }, into: { _ in false })
            guard answer?.status == 200 else {
                copies.keep(posting.file, until: clock.now + .seconds(86_400))
                return false
            }
            await copies.drop { $0.file == posting.file }
        }
        return true
    }

    private func space(of publisher: NodeID, beside held: ByteCount) -> SupportedSpace {
        // A silent publisher may have lost its files.
        let others = publishers.all.map(\.node.id).filter { $0 != publisher && publishers.contact(with: $0).isLeased }
        return copies.space(of: publisher, beside: others, free: room(beside: held), at: clock.now)
    }

    /// Copies for members and for supported publishers share the setting `disk`.
    /// The result is negative if the operator has lowered it below what is here.
    func room(beside heldForMembers: ByteCount) -> ByteCount {
        let (free, held) = ((try? folder.freeDisk()) ?? .zero, heldForMembers + copies.size)
        return min(free, settings.diskBudget(free: free, held: held) - held)
    }
}
