internal import Allowance
internal import Catalogue
internal import Membership
internal import Overlay
internal import Primitives
internal import Routing

/// Encodes all events and actions of nodes as bytes, so that every difference changes the hash.
extension WireWriter {
    /// Writes a value as the text that the log shows for it; meant for values that occur rarely. The log rounds sizes,
    /// so the caller must write any sizes separately.
    mutating func write(told value: Any) { write(raw: "\(value)".utf8) }

    mutating func write(_ pieces: Range<Int>, of file: FileID) {
        write(file)
        write(UInt64(pieces.lowerBound))
        write(UInt64(pieces.upperBound))
    }

    // MARK: Actions

    mutating func write(_ action: OverlayNode.Action) {
        switch action {
        case .persist(let records, let then):
            tag(1, UInt64(records.count))
            for record in records { write(record) }
            for action in then { write(action) }
        case .send(let envelope, let receiver): tag(2, receiver.short.word) { $0.write(envelope) }
        case .call(let id, let request, let receiver):
            tag(3, id.number)
            write(receiver)
            write(request)
        case .answer(let id, let answer): tag(4, id.number) { $0.write(answer) }
        case .prove(let member): tag(5, member.short.word)
        case .askVersion(let member): tag(70, member.short.word)
        case .sign(let draft): tag(6) { $0.write(draft) }
        case .learn(let card): tag(7) { $0.write(card.value) }
        case .ban(let nodes):
            tag(18)
            for banned in nodes { write(banned.node) }
        case .prepare(let manifest): tag(8) { $0.write(manifest) }
        case .readHolderLists: tag(60)
        case .reopen(let file): tag(48) { $0.write(file) }
        case .fetch(let id, let file, let pieces, let holder):
            tag(9, id.number)
            write(pieces, of: file)
            write(holder)
        case .complete(let file): tag(10) { $0.write(file) }
        case .discard(let file): tag(11) { $0.write(file) }
        case .proveBlock(let block, let file): tag(38, UInt64(block)) { $0.write(file) }
        case .sample(let request): tag(60) { $0.write(request.holder) }
        case .audit(let request): tag(39) { $0.write(request) }
        case .extend(let totals): tag(12) { $0.write(totals) }
        case .endPeriod: tag(13)
        case .beginPeriod(let limits, let totals):
            tag(14)
            write(limits)
            write(totals)
        case .changeLimits(let limits): tag(15) { $0.write(limits) }
        case .route(let change): tag(16) { $0.write(change) }
        case .resolved(let file, let outcome):
            tag(17)
            write(file)
            write(told: outcome)
        case .left: tag(19)
        case .commandEnded(_, let isCarriedOut): tag(43, isCarriedOut ? 1 : 0)
        case .notice(let notice):
            tag(20)
            write(told: notice)
            if case .shareTaken(_, _, let size) = notice { write(size) }
        }
    }

    /// Writes the kind of a value, a number that belongs to it, and its other content.
    private mutating func tag(
        _ kind: UInt8, _ number: UInt64 = 0, content: (inout WireWriter) -> Void = { _ in }
    ) {
        write(kind)
        write(number)
        content(&self)
    }

    private mutating func write(_ draft: UnsignedStatement) {
        switch draft {
        case .news(let news): tag(1) { $0.write(news) }
        case .announcement(let announcement): tag(2) { $0.write(announcement) }
        case .withdrawal(let withdrawal): tag(3) { $0.write(withdrawal) }
        }
    }

    // MARK: Records

    private mutating func write(_ record: StoredChange) {
        switch record {
        case .member(.news(let news)): tag(1) { $0.write(news.value) }
        case .member(.forget(let id)): tag(2, id.short.word)
        case .member(.statement(let statement)): tag(15) { $0.write(statement.value) }
        case .member(.statementForgotten(let key)): tag(16, key.issuer.short.word) { $0.write(key.subject) }
        case .member(.ownVersion(let version)): tag(3, version)
        case .holding(let record): write(record)
        case .debts(let debts): tag(66) { $0.write(debts) }
        case .speeds(let speeds): tag(61) { $0.write(speeds) }
        case .ownDemand(let demand): tag(18) { $0.write(demand.taken) }
        case .ledger(let state):
            tag(4)
            write(state.period)
            write(state.leased)
        }
    }

    private mutating func write(_ record: StoredCatalogueChange) {
        switch record {
        case .holding(let holding):
            tag(5, holding.isOwn ? 1 : 0)
            write(holding.manifest.value)
            write(holding.pieces)
            write(holding.sha256)
        case .posting(let posting, let isOwn): tag(19, isOwn ? 1 : 0) { $0.write(posting.value) }
        case .pieces(let file, let pieces):
            tag(6)
            write(file)
            write(pieces)
        case .complete(let file, let sha256):
            tag(7)
            write(file)
            write(sha256)
        case .removed(let file): tag(8) { $0.write(file) }
        case .withdrawal(let withdrawal):
            tag(9, withdrawal.isEffective ? 1 : 0) { $0.write(withdrawal.statement.value) }
        case .withdrawalForgotten(let file, let publisher): tag(10, publisher.short.word) { $0.write(file) }
        case .withdrawalArchived(let withdrawal, _): tag(61) { $0.write(withdrawal.statement.value) }
        case .holders(let file, let list): tag(62, list == nil ? 0 : 1) { $0.write(file) }
        case .withdrawalToSign(let withdrawal): tag(11) { $0.write(withdrawal) }
        case .withdrawalToSignRemoved(let file): tag(12) { $0.write(file) }
        case .denial(let denial, let reason): tag(13, reason == .legal ? 1 : 0) { $0.write(told: denial) }
        case .denialLifted(let denial): tag(14) { $0.write(told: denial) }
        case .misbehaviour(let member, let counts): tag(17, UInt64(counts?.total ?? 0)) { $0.write(member) }
        }
    }

    // MARK: Allowance

    private mutating func write(_ period: Period) {
        write(period.starts)
        write(period.ends)
    }

    private mutating func write(_ totals: ClassTotals) { for kind in TrafficClass.allCases { write(totals[kind]) } }

    private mutating func write(_ limits: AllowanceLimits) {
        write(limits.share)
        for kind in TrafficClass.allCases { write(limits.ceiling(kind)) }
    }

    private mutating func write(_ usage: AllowanceSnapshot) {
        write(usage.limits)
        for totals in [usage.spent, usage.reserved, usage.durable, usage.wanted] { write(totals) }
        write(usage.periodNumber)
        write(usage.cannotLease)
        write(usage.isSuspended)
    }

    private mutating func write(_ digest: Bytes32?) {
        write(digest != nil)
        if let digest { write(digest) }
    }

    // MARK: Routes

    private mutating func write(_ change: RoutingChange) {
        switch change {
        case .node(let node), .mirror(let node): write(node)
        case .nodeGone(let id): tag(2, id.short.word)
        case .supporter: preconditionFailure("simulated nodes have no supporters")
        case .secureURL(let id, let url): tag(6, id.short.word) { $0.write(url ?? "") }
        case .furtherURLs(let id, let urls): tag(9, id.short.word) { $0.write(urls.joined()) }
        case .silentFamily(let id, let family): tag(10, id.short.word) { $0.write(family.rawValue) }
        case .file(let file): write(file)
        case .fileEnded(let file, let absence):
            tag(4)
            write(file)
            write(told: absence)
        case .fileGone(let file): tag(5) { $0.write(file) }
        // The tree of invitations follows from the cards, which are hashed already.
        case .invitations: tag(7)
        case .withheld(let withheld): tag(8, UInt64(withheld.heldBack.count)) { $0.write(withheld.kept) }
        }
    }

    private mutating func write(_ node: RoutingNode) {
        tag(1, node.id.short.word)
        write(node.url)
        write(optional: node.place)
        write(optional: node.coordinate)
        for size in [node.remaining, node.share] { write(size) }
        for flag in [node.isAlive, node.isPassedOver, node.isProven, node.isUnreached, node.isSilent] { write(flag) }
        write(UInt64(bitPattern: node.trustedUntil?.nanoseconds ?? 0))
        for byte in [node.load, node.families.rawValue] { write(byte) }
        write(node.line.report)
        write(node.statusVersion)
    }

    private mutating func write(_ file: RoutingFile) {
        tag(3, file.publisher.short.word)
        write(file.id)
        write(file.length)
        for text in [file.name, file.mediaType] { write(text) }
        write(told: file.permittedServers)
        write(UInt64(file.holders.count))
        for holder in file.holders {
            write(holder.id)
            write(holder.isComplete)
        }
        if case .filling(let size, _, _) = file.own { write(size) }
        write(told: file.own)
        write(file.sha256)
    }

    // MARK: Events

    mutating func write(_ event: OverlayNode.Event) {
        switch event {
        case .start(let time, let isConfirmed): tag(1, isConfirmed ? 1 : 0) { $0.write(time) }
        case .wake: tag(2)
        case .wallClock(let time, let isConfirmed, let lead):
            tag(3, isConfirmed ? (lead == .zero ? 1 : 2) : 0) { $0.write(time) }
        case .period(let period): tag(4) { $0.write(period) }
        // These events do not happen in a simulation.
        case .day, .limitsChanged, .overlap, .periodMoved, .timeWanted: break
        case .leaseLow(let usage): tag(5) { $0.write(usage) }
        case .remaining(let size): tag(6) { $0.write(size) }
        case .canAnswer(let canAnswer): tag(40, canAnswer ? 1 : 0)
        case .borrowed(let traffic): tag(42, UInt64(traffic.count))
        case .stopping: tag(36)
        case .stop(let usage): tag(7) { $0.write(usage) }
        case .measured(let freeDisk): tag(8) { $0.write(freeDisk) }
        case .line(.read(let reading)): tag(62) { $0.write(reading.rate) }
        case .line(.demand(let demand)): tag(63, UInt64(demand.holders.count))
        case .line(.bound), .line(.sampled), .line(.familySilent): tag(64)
        case .redirected(let redirects):
            tag(9)
            for redirected in redirects {
                write(redirected.node)
                write(redirected.size)
                write(redirected.perSecond)
            }
        case .datagram(let envelope, let sender): tag(10, sender.short.word) { $0.write(envelope.value) }
        case .asked(let request, let asker, let id):
            tag(11, id.number)
            write(asker)
            write(request.value)
        case .answered(let call, let answer): tag(12, call.number) { $0.write(answer.value) }
        case .failed(let call, let failure): tag(13, call.number) { $0.write(told: failure) }
        case .connected: preconditionFailure("simulated servers answer as soon as they are reached")
        case .provedWithoutVersion(let member): tag(70, member.short.word)
        case .askedVersion(let member, let failure): tag(71, member.short.word) { $0.write(failure == nil) }
        case .proved(let member, let outcome): tag(14, member.short.word) { $0.write(outcome.rawValue) }
        case .signed(let draft): tag(15) { $0.write(draft.value) }
        case .admitted(let card, let news, let certificates):
            tag(16)
            write(card.value)
            write(list: news.map(\.value))
            for certificate in certificates { write(certificate.value) }
        case .command(_, let id): tag(44, id.number)
        case .rules(let statements): tag(37) { $0.write(list: statements.map(\.value)) }
        case .told(let card): tag(17) { $0.write(card.value) }
        case .renewed(let card): tag(18) { $0.write(card.value) }
        case .file(let event): write(event)
        case .sent(let traffic, let remaining):
            tag(35)
            for part in traffic {
                write(part.file)
                write(part.size)
            }
            write(remaining)
        case .fetchEnded(let fetch, let outcome): tag(28, fetch.number) { $0.write(told: outcome) }
        case .blockProved(let proof): tag(38, proof.map { UInt64($0.block) + 1 } ?? 0)
        case .audited(let outcome): tag(39) { $0.write(told: outcome) }
        case .redirecting(let holders, let size):
            tag(32)
            for holder in holders { write(holder) }
            write(size)
        }
    }

    private mutating func write(_ event: FileCatalogue.FileEvent) {
        switch event {
        case .leave(let moment): tag(19, UInt64(bitPattern: moment.nanoseconds))
        case .posted(let manifest, let sha256):
            tag(20)
            write(manifest.value)
            write(sha256)
        case .withdraw(let file): tag(21) { $0.write(file) }
        case .deny(let denial, let reason): tag(22, reason == .legal ? 1 : 0) { $0.write(told: denial) }
        case .allow(let denial): tag(23) { $0.write(told: denial) }
        case .holderLists(let lists): tag(63, UInt64(lists.count))
        case .archived(let withdrawals): tag(64, UInt64(withdrawals.count))
        case .wasSuspended: tag(65)
        case .awaited(let file, let offset): tag(167, UInt64(offset)) { $0.write(file) }
        case .copiesWanted(let files): tag(165, UInt64(files.count))
        case .broughtAlong(let files, _): tag(166, UInt64(files.count))
        case .circles, .arriving, .moved: preconditionFailure("simulated networks do not move")
        case .wanted(let file): tag(24) { $0.write(file) }
        case .prepared(let file): tag(25) { $0.write(file) }
        case .noRoom(let file): tag(26) { $0.write(file) }
        case .stored(let fetch, let pieces): tag(27, fetch.number) { $0.write(told: pieces) }
        case .completed(let file, let sha256):
            tag(29)
            write(file)
            write(sha256)
        case .damaged(let file): tag(30) { $0.write(file) }
        case .discarded(let file): tag(41) { $0.write(file) }
        case .checked(let file, let pieces, let isSound):
            tag(33, isSound ? 1 : 0)
            write(file)
            write(told: pieces)
        }
    }
}
