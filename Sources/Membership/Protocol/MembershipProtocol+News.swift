internal import Primitives

extension MembershipProtocol {
    /// The source of news, and whether the news is passed on after it is stored.
    struct Forwarding {
        /// The member that sent the news. The news is not sent back to this member. Nil for news that came over HTTP.
        var source: NodeID?
        /// Whether the news arrived as urgent.
        var isHurried = false
        /// Whether to pass the news on; false if the other members already have it.
        var isPassedOn = true

        static let none = Forwarding(isPassedOn: false)
    }

    /// Stores all items that are new here.
    mutating func take(
        _ news: [Verified<MemberNews>], _ forwarding: Forwarding, at now: Instant, _ effects: inout Effects
    ) {
        var urgent: [MemberNews] = []
        // Statuses come before votes, because a vote may be about a status in the same envelope. Departures come last,
        // because votes about a member that has left are ignored.
        for item in news.sorted(by: { $0.value.precedence < $1.value.precedence }) {
            let isUrgent =
                switch item.value {
                // A card of an earlier network may have been verified just before this node moved.
                case .card(let card): card.network == rules.founder && take(card, item, forwarding, at: now, &effects)
                case .status(let status): take(status, item, forwarding, at: now, &effects)
                case .vote(let vote): take(vote, item.part { _ in vote }, forwarding, at: now, &effects)
                case .departure(let departure):
                    take(departure, item.part { _ in departure }, forwarding, at: now, &effects)
                }
            if isUrgent { urgent.append(item.value) }
        }
        if let source = forwarding.source { noteKnown(news, by: source) }
        if areBansStale { updateBans(&effects) }
        judge(at: now, &effects)
        redrawStaleView(at: now)
        if forwarding.isPassedOn {
            for item in urgent where mayHasten(item.author, at: now) {
                passOnAtOnce(item, at: now)
                if case .vote(let vote) = item { askIfEnoughDoubt(vote.subject, at: now) }
            }
        }
        if table.log.needsCompaction { tidyLog() }
    }

    /// Whether this author's news may be passed on at once, according to the author's rate limit. Without a limit, one
    /// member could make all others send continuously.
    private mutating func mayHasten(_ author: ShortID, at now: Instant) -> Bool {
        guard let index = table.index(of: author) else { return author == own.id.short }
        return table[link: index].urgentTraffic.spend(settings.urgentTraffic(pulse), at: now)
    }

    /// Loads persisted news, which the other members already have.
    mutating func restore(_ known: [Verified<MemberNews>]) {
        var nothing = Effects()
        // The cards are sorted like the member table, so that each member is appended at the table's end.
        let cards = known.filter { $0.value.cardholder != nil }.sorted { $0.value.subject < $1.value.subject }
        table.reserve(cards.count)
        take(cards + known.filter { $0.value.cardholder == nil }, .none, at: .zero, &nothing)
    }

    /// Whether the other members probably have this node's card, because the card is the same as before the last
    /// restart.
    var isOwnCardKnown: Bool { ownStatements.persistedCard == own.card.value }

    private mutating func take(
        _ card: ContactCard, _ news: Verified<MemberNews>, _ forwarding: Forwarding, at now: Instant,
        _ effects: inout Effects
    ) -> Bool {
        guard card.nodeID != own.id else {
            if ownStatements.phase == .silent {
                ownStatements.persistedCard = card
            } else if card.version > own.card.value.version {
                ownStatements.duplicateIdentityWatch.heard(card, at: now)
            }
            return false
        }
        if let index = table.index(of: card.nodeID) {
            guard let held = table.members.card(index).value.card else { return false }
            guard isNewer(card, card.version, than: held, held.version) else {
                return remind(forwarding.source, of: card.nodeID.short, unless: card == held)
            }
            // Each new card is written to disk, so the rate of new cards is limited.
            guard table[link: index].urgentTraffic.spend(settings.urgentTraffic(pulse), at: now) else { return false }
            let hasMoved = held.endpoints != card.endpoints || held.url != card.url
            if held.certificate != card.certificate { areBansStale = true }
            table.replace(index, with: news)
            noteInviter(on: card.certificate)
            note(news, forwarding)
            // A node signs a new card at each start. If the member is not a neighbour, the card is the only sign of its
            // restart.
            if ownStatements.isParticipating, !view.contains(card.nodeID) { beganAnew(index, at: now, &effects) }
            effects.records.append(.news(news))
            effects.changed(card.nodeID)
            return hasMoved
        }
        guard makeRoom(&effects), table.insert(news, since: now) != nil else { return false }
        areBansStale = true
        noteInviter(on: card.certificate)
        note(news, forwarding, wholeUntil: isSmallNetwork ? now + settings.quietAge : .zero)
        noteComingOrGoing(of: card.nodeID)
        effects.records.append(.news(news))
        effects.joined(card.nodeID)
        return isSmallNetwork
    }

    /// Whether the network is so small that all members are told of a new member at once.
    var isSmallNetwork: Bool { table.members.count <= settings.smallNetworkLimit }

    private mutating func take(
        _ status: ResourceStatus, _ news: Verified<MemberNews>, _ forwarding: Forwarding, at now: Instant,
        _ effects: inout Effects
    ) -> Bool {
        guard status.node != own.id.short else {
            // This node may receive a status of its own that it does not know. It may have forgotten the status in a
            // restart, or used the same version twice. Or another process may be using this node's key.
            if ownStatements.isParticipating, status.version > ownStatements.lastVersion {
                ownStatements.duplicateIdentityWatch.heard(status, at: now)
            }
            if status.version > own.version || (status.version == own.version && status != own.status?.value) {
                refute(status.version, at: now, &effects)
            }
            return false
        }
        guard let index = table.index(of: status.node) else { return false }
        let held = table.members.status(index)?.value.status
        if let held, !isNewer(status, status.version, than: held, held.version) {
            if status == held, let source = forwarding.source?.short {
                probeDisputedMember(index, by: source, at: now, &effects)
            }
            return remind(forwarding.source, of: status.node, unless: status == held)
        }
        // The first status of a new member is sent with its card. In a small network, it is as urgent as the card.
        let isNewcomer = held == nil && isSmallNetwork && table.members[index].since == now
        let isLess = held.map { status.remaining < $0.remaining } ?? false
        var isUrgent =
            isNewcomer || (held?.isExhausted ?? false) != status.isExhausted || forwarding.isHurried && isLess
        table.replace(index, with: news)
        note(news, forwarding)
        if let coordinate = status.coordinate { vivaldi.heard(coordinate, of: status.node) }
        effects.changed(table.members.id(index))
        let silentSince = table.members.silentSince(index)
        defer { noteSilence(of: index, after: status, since: silentSince, at: now) }
        if refutes(status.version, index) {
            let wasDead = table.members.condition(index) == .dead
            let isReunion = wasDead && isLikelyPartitioned
            acquit(index, at: now, &effects)
            if wasDead, forwarding.source?.short == status.node { reunite(with: index, at: now) }
            if isReunion { reunited = now }
            isUrgent = true
        }
        return isUrgent || isReuniting(at: now)
    }

    /// If a member's status announces a shutdown, the member counts as silent until it sends another status.
    private mutating func noteSilence(
        of index: Int, after status: ResourceStatus, since before: Instant?, at now: Instant
    ) {
        guard table.members.liveness[index] == .alive, status.isFarewell || before != nil else { return }
        table.update(index) { $0.silentSince = status.isFarewell ? before ?? now : nil }
    }

    private mutating func take(
        _ vote: FailureVote, _ verified: Verified<FailureVote>, _ forwarding: Forwarding, at now: Instant,
        _ effects: inout Effects
    ) -> Bool {
        if let issuer = table.index(of: vote.issuer), table.members.isBanned(issuer) { return false }
        guard vote.subject != own.id.short else {
            // A vote names the version of this node's status that it is about. If that version is higher than all that
            // this node remembers, the vote is ignored. This is safe even if a restart made this node forget the
            // version: other members then send back the status with that version, and this node signs a newer one.
            if vote.version <= ownStatements.lastVersion { refute(vote.version, at: now, &effects) }
            return false
        }
        guard let index = table.index(of: vote.subject), vote.issuer != vote.subject, table.isKnown(vote.issuer)
        else { return false }
        let subject = table.members[index]
        // A vote against a dead member is ignored, unless the stored votes are outdated: other nodes then need new
        // ones.
        guard subject.liveness.isPresent || lacksStandingVotes(subject), vote.version >= subject.version else {
            return false
        }
        guard let replaced = replacedIssuers(by: vote, against: subject) else { return false }
        table.update(index) {
            $0.votes.removeAll { replaced.contains($0.value.issuer) }
            let place = $0.votes.partitioningIndex { $0.value.issuer > vote.issuer }
            $0.votes.insert(verified, at: place)
        }
        note(verified.part(MemberNews.vote), forwarding)
        // A vote about a status that this node does not know might never count, so such a vote is not written to disk.
        if isStanding(vote, against: table.members[index]) {
            effects.records.append(.news(verified.part(MemberNews.vote)))
        }
        return true
    }

    /// The issuers of the stored votes that a new vote replaces; nil if the new vote is not accepted. The new vote
    /// replaces the older vote of its own issuer. If there is no room left, the new vote replaces a vote about a status
    /// that this node does not know, or one of two votes from the same branch. Such votes could otherwise fill the list
    /// and keep out all others.
    private func replacedIssuers(by vote: FailureVote, against subject: Member) -> [ShortID]? {
        if let held = subject.votes.first(where: { $0.value.issuer == vote.issuer })?.value {
            let isBetter = isStanding(vote, against: subject) && !isStanding(held, against: subject)
            return isBetter || held.version < vote.version ? [held.issuer] : nil
        }
        guard subject.votes.count >= settings.voteLimit else { return [] }
        guard isStanding(vote, against: subject) else { return nil }
        let unfounded = subject.votes.first { !isStanding($0.value, against: subject) }?.value.issuer
        return (unfounded ?? redundantVoter(beside: vote, against: subject)).map { [$0] }
    }

    private mutating func take(
        _ departure: Departure, _ verified: Verified<Departure>, _ forwarding: Forwarding, at now: Instant,
        _ effects: inout Effects
    ) -> Bool {
        guard departure.node != own.id.short else {
            if ownStatements.isParticipating { refute(departure.version, at: now, &effects) }
            return false
        }
        guard let index = table.index(of: departure.node) else { return false }
        let member = table.members[index]
        guard departure.version >= member.version, departure.version > member.departure?.value.version ?? 0 else {
            return false
        }
        table.update(index) { $0.departure = verified }
        note(verified.part(MemberNews.departure), forwarding)
        effects.records.append(.news(verified.part(MemberNews.departure)))
        become(.left, index, at: now, &effects)
        return true
    }

    /// Whether a statement replaces the stored one. A node that lost its data may use a version twice. All members then
    /// compare the signatures, and so keep the same statement.
    private func isNewer<Kind: Statement>(_ new: Kind, _ version: UInt64, than held: Kind, _ heldVersion: UInt64)
        -> Bool
    {
        guard version == heldVersion else { return version > heldVersion }
        let (left, right) = (new.signature, held.signature)
        return (left.first, left.second) > (right.first, right.second)
    }

    /// If a member sends an outdated statement about itself, this node sends the newer statement back.
    private mutating func remind(_ source: NodeID?, of member: ShortID, unless isSame: Bool) -> Bool {
        if !isSame, let source, source.short == member, let index = table.index(of: source) {
            enqueue(member, on: index)
        }
        return false
    }

    private mutating func note(_ news: Verified<MemberNews>, _ forwarding: Forwarding, wholeUntil: Instant = .zero) {
        if forwarding.isPassedOn { table.log.append(news.value, wholeUntil: wholeUntil) }
    }

    /// Records that `source` knows this news, whether or not the news was new here.
    private mutating func noteKnown(_ news: [Verified<MemberNews>], by source: NodeID) {
        guard let index = table.index(of: source) else { return }
        for item in news {
            let digest = item.value.digest
            table[link: index].told(digest, at: table.log.position(of: digest))
        }
    }

    private mutating func tidyLog() {
        var log = ChangeLog()
        swap(&log, &table.log)
        log.compact { table.holds($0) }
        swap(&log, &table.log)
    }

    /// Drops old entries from the change log once all neighbours have them. Also drops links whose last exchange was
    /// long ago; a link is the state of the exchanges with one member.
    mutating func dropOldChanges(at now: Instant) {
        let links = view.members.compactMap { table.index(of: $0) }
        let acknowledged = links.map { table[link: $0].acknowledged }.min()
        // A pulse may mention news by its digest alone. The neighbour asks for that news only with its own next pulse,
        // which can come much later.
        let age = links.reduce(max(settings.quietAge, pulse * 4)) { max($0, interval(of: $1) * 2) }
        table.log.drop(acknowledged: acknowledged ?? table.log.head, olderThan: age, at: now)
        let neighbours = Set(view.members.map(\.short))
        table.dropLinks { id, link in
            !neighbours.contains(id) && link.isIdle(at: now)
                && (link.exchanged.map { now - $0 > settings.quietAge } ?? true)
        }
    }

    /// Makes room for a new member. If the table is full, forgets the member that has been absent longest. Returns
    /// false if the table is full and all its members are present.
    private mutating func makeRoom(_ effects: inout Effects) -> Bool {
        guard table.members.count >= settings.memberLimit else { return true }
        let absent = table.members.indices.filter { !table.members.isPresent($0) }
        guard let oldest = absent.min(by: { table.members[$0].conditionSince < table.members[$1].conditionSince })
        else { return false }
        forget(oldest, &effects)
        return true
    }

    mutating func forget(_ index: Int, _ effects: inout Effects) {
        let id = table.members.id(index)
        if let certificate = certificate(of: id), formerCertificates.count < settings.memberLimit {
            formerCertificates[id] = certificate
        }
        if formerCertificates[id] == nil { invitations.remove(id) }
        table.remove(at: index)
        effects.records.append(.forget(id))
        effects.changed(id)
    }
}

extension MemberNews {
    /// The order in which the news of one envelope is processed. An item comes after the items that it may refer to.
    fileprivate var precedence: Int {
        switch self {
        case .card: 0
        case .status: 1
        case .vote: 2
        case .departure: 3
        }
    }
}
