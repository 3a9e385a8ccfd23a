internal import Primitives

/// Selects the news for each neighbour. This node sends an item in full to the first few neighbours. To the others, it
/// only "mentions" the item: it sends a short digest. Urgent news is sent at once.
extension MembershipProtocol {
    /// The news in one envelope.
    struct EnvelopeNews {
        var news: [MemberNews] = []
        /// Digests of news that is only mentioned. The member can ask for this news.
        var mentions: [UInt32] = []
        /// The position in the log up to which the envelope covers the changes.
        var through: UInt64 = 0
        /// How many entries of the link's `catchUp` the envelope covers.
        var catchUpCount = 0
        var hasMore = false
        /// The space left in the envelope.
        var space = Envelope.limit - Self.pulseBytes

        /// The size of a pulse and its envelope in wire form, without digests.
        private static let pulseBytes = 72
        fileprivate static let digestBytes = 4
    }

    func hasUnacknowledged(_ index: Int) -> Bool {
        let known = table.known(index)
        return table.log.changes(after: table.acknowledged(index)).contains {
            isForTelling($0, to: index, knowing: known)
        }
    }

    /// Whether the change is current, and the member neither signed it nor knows it already.
    private func isForTelling(_ change: ChangeLog.Change, to index: Int, knowing known: LogPositionSet) -> Bool {
        !known.contains(change.position) && change.news.author != table.members.ids[index] && table.holds(change)
    }

    /// Selects the news that fits into an envelope: first the news that the member asked for, then the changes that the
    /// member has not acknowledged, then the entries of the link's `catchUp`.
    mutating func load(for index: Int, at now: Instant) -> EnvelopeNews {
        var load = EnvelopeNews(through: table.acknowledged(index))
        settleWants(of: index)
        // Leaves space for the digests of the news that this node asks for.
        load.space -= table[link: index].wants.count * EnvelopeNews.digestBytes
        fill(&load, withOrdersOf: index)
        let told = fill(&load, withChangesFor: index, at: now)
        for position in told { table.log.told(position) }
        guard !load.hasMore else { return load }
        for entry in table[link: index].catchUp {
            let news = summary(of: entry)
            // With the cards of all voters, the news may be too large for any envelope. It is then sent without the
            // cards.
            guard
                append(news, to: &load, on: index)
                    || load.news.isEmpty && append(news, to: &load, on: index, alone: true)
            else {
                load.hasMore = true
                return load
            }
            load.catchUpCount += 1
        }
        return load
    }

    /// Stops asking the member for news that has meanwhile arrived from other members.
    mutating func settleWants(of index: Int) {
        for want in table[link: index].wants {
            guard let position = table.log.position(of: want.digest) else { continue }
            table[link: index].told(want.digest, at: position)
        }
    }

    /// Adds the news that the member asked for. If an item does not fit, the member will ask for that item again.
    private mutating func fill(_ load: inout EnvelopeNews, withOrdersOf index: Int) {
        let requested = table[link: index].requested
        guard !requested.isEmpty else { return }
        table[link: index].requested = []
        for digest in requested {
            guard let change = table.log.change(digest), table.holds(change) else { continue }
            guard append([change.news] + absenceNews(beside: change.news), to: &load, on: index) else {
                load.hasMore = true
                return
            }
        }
    }

    /// Adds unacknowledged changes, and returns the positions of those that are sent in full.
    private func fill(_ load: inout EnvelopeNews, withChangesFor index: Int, at now: Instant) -> [UInt64] {
        var told: [UInt64] = []
        let known = table.known(index)
        for change in table.log.changes(after: load.through) {
            if isForTelling(change, to: index, knowing: known) {
                let isWhole = now < change.wholeUntil || change.fullSends < settings.fullSends
                guard isWhole ? tell(change.news, to: &load, on: index) : mention(change, to: &load) else {
                    load.hasMore = true
                    return told
                }
                if isWhole { told.append(change.position) }
            }
            load.through = change.position
        }
        load.through = table.log.head
        return told
    }

    private func mention(_ change: ChangeLog.Change, to load: inout EnvelopeNews) -> Bool {
        guard load.mentions.count < Pulse.digestLimit, load.space >= EnvelopeNews.digestBytes else { return false }
        load.mentions.append(change.digest)
        load.space -= EnvelopeNews.digestBytes
        return true
    }

    /// Adds an item, together with the votes or departure that belong to it. Adds the item alone if they do not all fit
    /// even into an empty envelope.
    private func tell(_ item: MemberNews, to load: inout EnvelopeNews, on index: Int) -> Bool {
        append([item] + absenceNews(beside: item), to: &load, on: index)
            || load.news.isEmpty && append([item], to: &load, on: index)
    }

    /// If the item is the card or status of an absent member, returns the failure votes against that member, or its
    /// departure. Without these, the receiver would consider the member alive for a moment.
    private func absenceNews(beside item: MemberNews) -> [MemberNews] {
        switch item {
        case .vote, .departure: return []
        case .card, .status: break
        }
        guard let index = table.index(of: item.subject), !table.members.liveness[index].isPresent else { return [] }
        let member = table.members[index]
        if member.liveness == .left { return member.departure.map { [.departure($0.value)] } ?? [] }
        let standing = member.votes.filter { isStanding($0.value, against: member) }
        return standing.prefix(settings.quorum).map { .vote($0.value) }
    }

    /// All relevant news about a member. The result fits into one envelope.
    private func summary(of entry: CatchUp) -> [MemberNews] {
        guard let member = table.member(entry.member) else { return [] }
        let votes = member.votes.filter { isStanding($0.value, against: member) }.prefix(settings.quorum)
        return table.news(of: entry.member).map(\.value).filter { item in
            switch item {
            case .card: !entry.hasCard
            case .status, .departure: true
            case .vote: false
            }
        } + votes.map { .vote($0.value) }
    }

    /// Adds all items or none. If the receiver lacks an author's card, adds the card first, unless `alone` is true.
    private func append(_ items: [MemberNews], to load: inout EnvelopeNews, on index: Int, alone: Bool = false) -> Bool
    {
        var added: [MemberNews] = []
        for item in items where !load.news.contains(item) && !added.contains(item) {
            if !alone, lacksCard(item.author, index), let card = table.news(of: item.author).first?.value,
                item != card, !load.news.contains(card), !added.contains(card)
            {
                added.append(card)
            }
            added.append(item)
        }
        let size = added.reduce(0) { $0 + $1.wireCount }
        guard size <= load.space else { return false }
        load.news += added
        load.space -= size
        return true
    }

    private func lacksCard(_ author: ShortID, _ index: Int) -> Bool {
        guard author != table.members.ids[index], author != own.id.short, let position = table.log.card(of: author)
        else { return false }
        return position > table.acknowledged(index) && !table.known(index).contains(position)
    }

    /// Sends the member at `index` all news about `member`, with the next pulses.
    mutating func enqueue(_ member: ShortID, hasCard: Bool = false, on index: Int) {
        guard !table[link: index].catchUp.contains(where: { $0.member == member }) else { return }
        table[link: index].catchUp.append(CatchUp(member: member, hasCard: hasCard))
    }

    // MARK: Urgent news

    /// Sends urgent news to all neighbours, which pass it on once. Several items that become urgent within a moment are
    /// sent together.
    mutating func passOnAtOnce(_ news: MemberNews, at now: Instant) {
        broadcast.pending.append(news.digest)
        broadcast.due = broadcast.due ?? broadcast.last.map { max(now, $0 + settings.urgentSpacing) } ?? now
    }

    mutating func floodIfDue(at now: Instant, _ effects: inout Effects) {
        guard let due = broadcast.due, due <= now else { return }
        let changes = broadcast.pending.compactMap { table.log.change($0) }
        broadcast = UrgentBroadcast(last: now)
        for id in view.members {
            guard let index = table.index(of: id) else { continue }
            var load = EnvelopeNews()
            settleWants(of: index)
            let known = table.known(index)
            for change in changes where isForTelling(change, to: index, knowing: known) {
                if tell(change.news, to: &load, on: index) { continue }
                effects.append(.send(Envelope(.urgentNews, news: load.news), to: id))
                load = EnvelopeNews()
                _ = tell(change.news, to: &load, on: index)
            }
            if !load.news.isEmpty { effects.append(.send(Envelope(.urgentNews, news: load.news), to: id)) }
        }
        // The news now counts as sent in full, so the regular pulses carry only its digest.
        for change in changes { table.log.told(change.position, times: settings.fullSends) }
    }
}

/// Urgent news that waits to be sent to the neighbours.
struct UrgentBroadcast: Equatable, Sendable {
    /// The digests of the news.
    var pending: [UInt32] = []
    var due: Instant?
    var last: Instant?
}

/// An entry of a link's `catchUp`. All news about `member` is sent to the node at the other end of the link.
struct CatchUp: Equatable, Sendable {
    let member: ShortID
    /// Whether the node at the other end already has the member's card, so that the card is not sent.
    let hasCard: Bool
}
